/* The state of one request, and the functions shared by the files of exec. */
#ifndef TC_ROUTER_EXEC_PRIVATE_H
#define TC_ROUTER_EXEC_PRIVATE_H

#include "router/exec/exec.h"

#include "base/assert.h"
#include "core/item/capacity.h"
#include "proto/bytes.h"
#include "schema/keys.h"

/* Compiled expressions. A buffer is empty if the request has no such expression. */
struct exec_programs {
    struct tc_buf condition;
    struct tc_buf update;
    struct tc_buf projection;
    struct tc_buf filter;
};

#define EXEC_NO_METADATA_TEXT "The table metadata is temporarily unavailable; retry the request"
#define EXEC_DUPLICATE_TEXT   "Duplicate primary key exists in table"

struct exec_op;

struct exec_result {
    bool condition_failed;
    struct tc_slice item; /* what an item operation returns; may be empty */
    struct api_consumed consumed;
};

/* Receives the outcome of an item operation or a page, in place of the client. Either `done` or
 * `failed` is called, and may free the op. The arguments are valid only during the call. */
struct exec_sink {
    /* Called for each item of a page. Its only effect may be to append to the response, because
     * that is undone if the storage request is repeated. */
    void (*row)(struct exec_op *op, struct tc_slice item);
    void (*done)(struct exec_op *op, const struct exec_result *result);
    void (*failed)(struct exec_op *op, enum api_error error, struct tc_slice text,
                   struct tc_slice more_members);
};

/* What is verified before a response with items is sent; see exec_checksum.h. */
struct exec_output {
    const ProtobufCMessage *source; /* the reply from which it is being written, or NULL */
    size_t len;                     /* of the finished part, which `crc` covers */
    uint32_t crc;
};

struct exec_op {
    const struct exec_sink *sink; /* set if the op runs a PartiQL statement, which owns the op */
    struct exec *exec;
    struct api_request *req;
    uint64_t deadline_ns;
    struct route_find find;
    struct route_table *table;
    struct route_table *authorized; /* found by exec__authorize; saves a second lookup */
    struct exec_programs programs;
    size_t program_bytes; /* compiled so far, over all actions or tables of the request */
    const struct expr_node *key_condition; /* of a Query; not yet checked against the key schema */
    struct tc_buf key;                     /* storage key */
    struct tc_buf item;                    /* key attributes of an update */
    struct tc_buf diag;
    struct route_call call;
    struct exec_output output;
    /* Called when the table lookup has succeeded. */
    void (*found)(struct exec_op *op);
    void *state;   /* the operation's own state, released by free_state */
    void *substep; /* state of the current sub-step, in the request's arena */
    void (*free_state)(void *state);
};

/* exec.c */
struct exec_op *exec__op_new(struct exec *e, struct api_request *req);
/* Free everything that the op holds. Call this before completing the request. */
void exec__op_deinit(struct exec_op *op);
/* Send a storage request, or start op->find, as a part of the request's trace. The callback must be
 * called before the request completes. */
void exec__route_call(const struct exec_op *op, struct route_call *call);
void exec__route_find(struct exec_op *op);
/* Deinitialize the op and respond with an error. */
void exec__fail(struct exec_op *op, enum api_error error, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Like exec__fail, with the arguments of api_fail_with. They must not point into the op. */
void exec__fail_with(struct exec_op *op, enum api_error error, struct tc_slice text,
                     struct tc_slice more_members);
/* Respond with a ValidationException whose message is op->diag. */
void exec__invalid(struct exec_op *op);
/* Like exec__invalid, for errors that do not depend on the table. See api_fail_request. */
void exec__invalid_request(struct exec_op *op);
void exec__complete(struct exec_op *op);
/* Return false for a table that is being created or deleted, which DynamoDB reports as not found. A
 * new table may have no id or partitions yet, so requests to it would only time out. */
bool exec__has_data(const struct route_table *t);
/* Look up the table and call `found`, or respond that it does not exist. */
void exec__find_table(struct exec_op *op, struct tc_slice table_name,
                      void (*found)(struct exec_op *op));
/* Respond with the error of a failed storage call. `message` is the reply's text, or NULL. */
void exec__storage_error(struct exec_op *op, tc_err err, const char *message);
/* Return true if the request was rejected without being applied and the client may retry it. */
bool exec__is_retryable(tc_err err);
const char *exec__pb_text(const char *s); /* returns NULL for an empty string */

static inline ProtobufCBinaryData exec__pb(const struct tc_buf *b) {
    return proto_bytes(tc_buf_slice(b));
}

/* exec_key.c: keys, checked against the table's schema. On failure, diag holds DynamoDB's
 * message. */
/* Append the storage key of a complete item. */
TC_MUST_USE tc_err exec__key_of_item(const Tercet__Pb__TableDescriptor *d, struct tc_slice item,
                                     struct tc_buf *ret_key, struct tc_buf *diag);
/* Append the storage key of a Key parameter, which must have exactly the key attributes. */
TC_MUST_USE tc_err exec__key_of_key(const Tercet__Pb__TableDescriptor *d, struct tc_slice key,
                                    struct tc_buf *ret_key, struct tc_buf *diag);
/* Return true if the item has all key attributes with the right types. The result does not
 * distinguish a missing key attribute from a wrong type, because BatchWriteItem uses the same
 * message for both. */
bool exec__item_has_key(const Tercet__Pb__TableDescriptor *d, struct tc_slice item);
/* Append an item that contains only the key attributes of `item`. */
void exec__project_key(const Tercet__Pb__TableDescriptor *d, struct tc_slice item,
                       struct tc_buf *out);
/* Return false if the program uses a nested path inside a key attribute of the table or an
 * index. */
bool exec__check_scalar_keys(const Tercet__Pb__TableDescriptor *d, struct tc_slice program,
                             struct tc_buf *diag);

/* Return true if the update changes a key attribute or uses a nested path inside one. */
bool exec__touches_key(const Tercet__Pb__TableDescriptor *d, struct tc_slice update,
                       struct tc_buf *diag);

/* exec_range.c: compute the range of storage keys [start, end) that a key condition selects. The
 * range is empty if start >= end. Both buffers are overwritten. */
void exec__key_range(const struct expr_key_range *range, struct tc_buf *ret_start,
                     struct tc_buf *ret_end);

/* exec.c: compile the expressions into op->programs. On error, returns false and sets op->diag. */
struct exec_expressions {
    struct tc_slice condition, update, projection, filter;
    struct tc_slice key_condition; /* parsed only, into op->key_condition */
    const struct api_slices *attributes_to_get;
    struct expr_bindings *names, *values;
};
bool exec__compile(struct exec_op *op, const struct exec_expressions *x);

/* exec_legacy.c: compile the legacy parameters, which the decoder has validated. On error, these
 * functions return false and set op->diag. */
/* Append the compiled conditions to `out`. An empty list appends nothing. */
bool exec__compile_conditions(struct exec_op *op, enum expr_kind kind, const struct api_list *list,
                              unsigned conditional_operator, struct tc_buf *out);
bool exec__compile_key_conditions(struct exec_op *op, const struct api_list *list,
                                  const struct expr_key_schema *schema,
                                  struct expr_key_range *ret_range);
bool exec__compile_updates(struct exec_op *op, const struct api_list *list);
bool exec__compile_names(struct exec_op *op, const struct api_slices *names);

/* exec_capacity.c: capacity in milli-units. `index` is NULL for the table itself. A local index
 * uses the capacity of its table. */
uint64_t exec__write_mu(uint64_t old_bytes, uint64_t new_bytes);
uint64_t exec__read_mu(uint64_t bytes, bool consistent);
struct api_consumed exec__consumed(struct exec_op *op, unsigned detail, uint64_t units_mu);
/* Return true if admission control allows a request now. */
bool exec__admit(struct exec *e, const Tercet__Pb__TableDescriptor *d,
                 const Tercet__Pb__IndexDescriptor *index, bool write);
/* Return one partition's equal share of the provisioned throughput, in units per second. Storage
 * reserves this much for the partition. Returns 0 for an on-demand table. */
uint32_t exec__reserved_units(const Tercet__Pb__TableDescriptor *d,
                              const Tercet__Pb__IndexDescriptor *index, bool write);
/* Charge what a request consumed. */
void exec__charge(struct exec *e, const Tercet__Pb__TableDescriptor *d,
                  const Tercet__Pb__IndexDescriptor *index, bool write, uint64_t mu);
/* The limit that throttled a request. It belongs either to one partition or to the whole table or
 * global index. The limit of a whole table or index is its provisioned throughput, its on-demand
 * maximum or the account's limit. */
struct exec_throttle {
    const Tercet__Pb__IndexDescriptor *index;
    bool write;
    bool partition;
};
void exec__count_throttle(struct exec *e, const Tercet__Pb__TableDescriptor *d,
                          const struct exec_throttle *t);
/* Return the error message for the client. */
const char *exec__throttle_text(const struct exec *e, const Tercet__Pb__TableDescriptor *d,
                                const struct exec_throttle *t);
/* Respond with the throttling exception that matches the billing mode of op->table. */
void exec__respond_throttled(struct exec_op *op, const struct exec_throttle *t);
/* Count the throttled request and respond. */
void exec__throttled(struct exec_op *op, const struct exec_throttle *t);

/* exec_insights_sample.c: return true if Contributor Insights is enabled. */
bool exec__has_insights(const Tercet__Pb__TableDescriptor *d, const Tercet__Pb__IndexDescriptor *x);
/* Return the value of the `insight` field for a storage request to table `d`, or to its index `x`
 * if `x` is not NULL. If a sample of throttled keys is waiting, *ret_refused is set to a copy in
 * the op's arena, for the request's `refused` field. */
uint32_t exec__insights_for_request(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                    const Tercet__Pb__IndexDescriptor *x,
                                    Tercet__Pb__RefusedKey **ret_refused);
/* Record a request that the router throttled. `key` is the item's storage key, or the storage key
 * prefix that is derived from the partition key. */
void exec__insights_sample_throttled(struct exec *e, const Tercet__Pb__TableDescriptor *d,
                                     const Tercet__Pb__IndexDescriptor *x, struct tc_slice key);

/* exec_item.c: run an item operation for which op->programs and op->table are set. */
void exec__send_item(struct exec_op *op);

/* exec_replica_update.c: UpdateTable with ReplicaUpdates. */
void exec__update_replicas(struct exec_op *op);

/* The executors of the operations. Each must complete or fail the op, immediately or later. */
#define OP(name, id, shape, execute, ...) void execute(struct exec_op *op);
#include "schema/operations.inc"

#endif
