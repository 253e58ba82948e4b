/* Secondary indexes on the request path: finding the index to read, building its keys and ranges,
 * and charging for reads and writes. These functions are only needed for tables with indexes. */
#ifndef TC_ROUTER_EXEC_INDEX_H
#define TC_ROUTER_EXEC_INDEX_H

#include "router/exec/exec_private.h"

#include "core/index/index.h"

/* The index that a Query or Scan reads. Allocated in the request's arena. */
struct exec_index {
    const Tercet__Pb__IndexDescriptor *descriptor;
    struct index_schema schema;  /* the table's key and this index only */
    const struct index_def *def; /* points into schema */
    bool fetch;                  /* local index: fetch complete items from the table */
};

/* ---- exec_index.c */

/* Return true if the index named in the request exists in op->table and has finished
 * backfilling. */
bool exec__index_is_readable(const struct exec_op *op);
/* Find the index named in the request, and check that it is readable and projects the requested
 * attributes. If `query` is set, the filter's attributes must be projected too. op->programs must
 * be compiled. On error, returns false and sets op->diag. */
bool exec__index_find(struct exec_op *op, bool query, struct exec_index **ret_index);
/* Compute the range of storage keys [start, end) for a key condition. Both buffers must be
 * empty. */
void exec__index_range(const struct exec_index *x, const struct expr_key_range *range,
                       struct tc_buf *start, struct tc_buf *end);
/* Append the storage key prefix shared by all index rows with the range's partition key. */
void exec__index_prefix(const struct exec_index *x, const struct expr_key_range *range,
                        struct tc_buf *out);
/* Return true if an ExclusiveStartKey has exactly the key attributes of the table and the index. */
bool exec__index_names_fit(const struct exec_index *x, struct tc_slice key);
/* Replace `out` with the storage key of an ExclusiveStartKey that passed exec__index_names_fit.
 * Returns false if a value is not valid for its key attribute. */
bool exec__index_start_key(const struct exec_index *x, struct tc_slice key, struct tc_buf *out);
/* Append an item that contains only the key attributes of the table and the index. */
void exec__index_project_key(const struct exec_index *x, struct tc_slice item, struct tc_buf *out);
/* Check the types and lengths of an item's index keys, and set `diag` on failure. Storage checks
 * every write too, but a batch must check all of its items before it writes any. */
bool exec__check_indexes(const Tercet__Pb__TableDescriptor *d, struct tc_slice item,
                         struct tc_slice base_key, struct tc_buf *diag);
/* Direct a range request to the index instead of the table. */
void exec__index_address_call(const struct exec_index *x, struct route_call *call);

/* ---- exec_index_cost.c */

/* Charge for one page read from an index, and return its ConsumedCapacity. `mu` is the cost of the
 * index rows. */
struct api_consumed exec__index_consumed(struct exec_op *op, const struct exec_index *x,
                                         const struct api_read_page *in, uint64_t mu,
                                         uint64_t fetch_units);
/* Return a global index that is out of write capacity, or NULL. Such an index throttles writes to
 * its table. */
const Tercet__Pb__IndexDescriptor *exec__throttled_index(struct exec *e,
                                                         const Tercet__Pb__TableDescriptor *d);
/* Charge the index costs of a write. A global index pays its own cost, and the table pays for a
 * local index. Adds the cost of d->indexes[i] to index_costs[i]. That cost is in milli-units,
 * except for a vector index, whose bytes are only reported. */
void exec__indexes_charge(struct exec *e, const Tercet__Pb__TableDescriptor *d,
                          Tercet__Pb__IndexUnits *const *units, size_t count,
                          uint64_t index_costs[INDEX_DEFS_MAX]);
/* Build the ConsumedCapacity of a table and its indexes, in the request's arena. Its total is
 * table_mu plus the units in index_costs. */
struct api_consumed exec__indexes_consumed(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                           unsigned detail, uint64_t table_mu,
                                           const uint64_t index_costs[INDEX_DEFS_MAX]);
bool exec__has_local_index(const Tercet__Pb__TableDescriptor *d);
/* Describe the item collection of an item or key, for ReturnItemCollectionMetrics. */
struct api_collection exec__collection(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                       struct tc_slice item, uint64_t bytes);

#endif
