/* Applies index changes to a table record, with the conventions of exec_settings.h. */
#ifndef TC_ROUTER_EXEC_TABLE_INDEX_H
#define TC_ROUTER_EXEC_TABLE_INDEX_H

#include "router/exec/tables/exec_table.h"

#include "schema/indexes.h"
#include "schema/schema.h"

#define EXEC_INVALID_VALUES "One or more parameter values were invalid: "

static inline enum api_index_kind exec__index_kind(const Tercet__Pb__IndexDescriptor *x) {
    return x->vector ? API_INDEX_VECTOR : x->global ? API_INDEX_GLOBAL : API_INDEX_LOCAL;
}

/* Return "S", "N" or "B", the type that AttributeDefinitions gives to a key attribute. */
const char *exec__attribute_type(const struct api_list *definitions, struct tc_slice name);
/* Add an index in the CREATING state. The caller has checked that its name is unused and its keys
 * are defined. `global` is also true for a vector index. On error, `d` must not be stored. */
enum api_error exec__index_add(const struct exec_settings *c, const struct api_index *requested,
                               bool global, const struct api_list *definitions,
                               Tercet__Pb__TableDescriptor *d);
/* Add all indexes of a new table. */
enum api_error exec__add_indexes(const struct exec_settings *c, const struct api_create_table *in,
                                 Tercet__Pb__TableDescriptor *d);

/* ---- exec_table_index_change.c */
/* Apply GlobalSecondaryIndexUpdates and VectorIndexUpdates. Call this after any change of the
 * table's billing mode. */
enum api_error exec__change_indexes(const struct exec_settings *c,
                                    const struct api_update_table *in,
                                    Tercet__Pb__TableDescriptor *d);
/* Return true if the request's only index update deletes an index that is still backfilling. That
 * is allowed even while the table is UPDATING. */
bool exec__deletes_new_index(const struct api_update_table *in,
                             const Tercet__Pb__TableDescriptor *d);

/* ---- exec_table_vector.c */
/* Return the allocated definition of a requested vector index, with room for its filters. */
Tercet__Pb__VectorDefinition *exec__new_vector(const struct api_index *requested);
enum api_distance exec__vector_distance(const Tercet__Pb__VectorDefinition *v);
/* Check that an existing table can take this vector index. */
enum api_error exec__check_new_vector(const struct exec_settings *c,
                                      const struct api_index *requested,
                                      const Tercet__Pb__TableDescriptor *d);
/* Check that no key or filter of a new index is the vector attribute of an existing one. */
enum api_error exec__check_scalar_elements(const struct exec_settings *c,
                                           const struct api_index *requested,
                                           const struct api_list *definitions,
                                           const Tercet__Pb__TableDescriptor *d);
/* Reject the creation or deletion of an index during that of another, if either is a vector index.
 */
enum api_error exec__check_vector_overlap(struct tc_buf *diag, const struct api_update_table *in,
                                          const Tercet__Pb__TableDescriptor *d);
/* Call `then`, unless the list has an entry and the format level is too low for vector indexes. */
void exec__require_vectors(struct exec_op *op, const struct api_list *requested,
                           void (*then)(struct exec_op *op));

/* ---- exec_index_throughput.c */
enum api_error exec__index_set_units(const struct exec_settings *c,
                                     const struct api_throughput *requested,
                                     Tercet__Pb__IndexDescriptor *x);
/* Set the index's on-demand maximums and warm throughput. `maxima` and `warm` may each be NULL.
 * `on_demand` is true if the table uses on-demand billing. A maximum of -1 removes the existing
 * maximum, so it is invalid if `creating` is set. */
enum api_error exec__index_set_limits(const struct exec_settings *c,
                                      const struct api_on_demand *maxima,
                                      const struct api_warm *warm, bool on_demand, bool creating,
                                      Tercet__Pb__IndexDescriptor *x);
/* Return the index's warm throughput. */
uint64_t exec__index_warm_read(const Tercet__Pb__IndexDescriptor *x, bool on_demand);
uint64_t exec__index_warm_write(const Tercet__Pb__IndexDescriptor *x, bool on_demand);

/* ---- exec_describe_index.c */
/* Add the indexes and attribute definitions to a description, using the request's arena. `count`
 * may be NULL. */
void exec__describe_indexes(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                            const Tercet__Pb__TableCount *count, struct api_table_description *t);

#endif
