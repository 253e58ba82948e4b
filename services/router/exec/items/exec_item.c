/* GetItem, PutItem, UpdateItem and DeleteItem, each of which is one storage call.
 *
 * A request goes through three functions, each of which passes the next as a callback:
 *   exec__*    Compile the expressions and look up the table.
 *   send_*     Check the key against the schema and call the partition that holds it.
 *   respond_*  Write the response from the partition's reply.
 */
#include "router/exec/indexes/exec_index.h"

#include "base/mutant.h"
#include "core/item/item_fits.h"
#include "router/exec/exec_checksum.h"

typedef void done_fn(struct route_call *c, tc_err err, const ProtobufCMessage *message,
                     const Tercet__Pb__Partition *partition);

static void call_partition(struct exec_op *op, bool write, done_fn *done);

/* ---- GetItem */

static void send_get(struct exec_op *op);
static done_fn respond_get;

void exec__get_item(struct exec_op *op) {
    struct api_get_item *in = (struct api_get_item *)(uintptr_t)op->req->input;
    struct exec_expressions x = {.projection = in->projection_expression,
                                 .attributes_to_get = &in->attributes_to_get,
                                 .names = in->names.set ? &in->names.list : NULL};
    if (exec__compile(op, &x))
        exec__find_table(op, in->table_name, send_get);
    else
        exec__invalid(op);
}

static void send_get(struct exec_op *op) {
    const struct api_get_item *in = op->req->input;
    const Tercet__Pb__TableDescriptor *d = op->table->descriptor;
    if (exec__key_of_key(d, in->key, &op->key, &op->diag) != TC_OK ||
        !exec__check_scalar_keys(d, tc_buf_slice(&op->programs.projection), &op->diag)) {
        exec__invalid(op);
        return;
    }
    tercet__pb__item_request__init(&op->call.request.item);
    op->call.request.item.op = TERCET__PB__ITEM_OP__ITEM_GET;
    op->call.request.item.projection = exec__pb(&op->programs.projection);
    bool consistent = in->consistent_read == API_TRUE && !TC_MUTANT("strong-read-any-replica");
    op->call.request.item.consistent = consistent;
    op->call.any_replica = !consistent;
    call_partition(op, /* write= */ false, respond_get);
}

static void respond_get(struct route_call *c, tc_err err, const ProtobufCMessage *message,
                        const Tercet__Pb__Partition *partition) {
    struct exec_op *op = c->user;
    const struct api_get_item *in = op->req->input;
    const Tercet__Pb__ItemReply *reply = (const Tercet__Pb__ItemReply *)message;
    (void)partition;
    op->output.source = message;
    if (err != TC_OK) {
        exec__storage_error(op, err, reply ? reply->message : NULL);
        return;
    }
    struct tc_slice item = proto_slice(reply->new_item);
    if (reply->found && item_check(item) != TC_OK) {
        exec__fail(op, API_INTERNAL_SERVER_ERROR, "The stored item is damaged");
        return;
    }
    uint64_t mu =
        exec__read_mu(reply->old_bytes > reply->new_bytes ? reply->old_bytes : reply->new_bytes,
                      in->consistent_read == API_TRUE);
    exec__charge(op->exec, op->table->descriptor, NULL, /* write= */ false, mu);
    struct exec_result result = {.item = reply->found ? item : TC_SLICE_EMPTY,
                                 .consumed = exec__consumed(op, in->return_capacity, mu)};
    if (op->sink) {
        op->sink->done(op, &result);
        return;
    }
    api_write_get_item(op->req->out, result.item, result.consumed);
    exec__complete(op);
}

/* ---- PutItem, UpdateItem, DeleteItem */

static void start_write(struct exec_op *op, void (*send)(struct exec_op *op));
static bool compile_legacy(struct exec_op *op, const struct api_write_item *in);
static void send_put(struct exec_op *op);
static void send_update(struct exec_op *op);
static void send_delete(struct exec_op *op);
static void init_write(struct exec_op *op, Tercet__Pb__ItemOp kind);
static unsigned wanted_items(const struct api_write_item *in);
static done_fn respond_write;
static void respond_failed_condition(struct exec_op *op, const Tercet__Pb__ItemReply *reply);
static bool find_attributes(struct exec_op *op, const Tercet__Pb__ItemReply *reply,
                            struct tc_buf *scratch, struct tc_slice *ret_item);
static struct api_consumed charge_indexes(struct exec_op *op, const Tercet__Pb__ItemReply *reply,
                                          uint64_t mu, struct api_collection *ret_collection);

void exec__put_item(struct exec_op *op) {
    start_write(op, send_put);
}

void exec__update_item(struct exec_op *op) {
    start_write(op, send_update);
}

void exec__delete_item(struct exec_op *op) {
    start_write(op, send_delete);
}

static void start_write(struct exec_op *op, void (*send)(struct exec_op *op)) {
    struct api_write_item *in = (struct api_write_item *)(uintptr_t)op->req->input;
    struct exec_expressions x = {.condition = in->condition_expression,
                                 .update = in->update_expression,
                                 .names = in->names.set ? &in->names.list : NULL,
                                 .values = in->values.set ? &in->values.list : NULL};
    if (exec__compile(op, &x) && compile_legacy(op, in))
        exec__find_table(op, in->table_name, send);
    else
        exec__invalid_request(op);
}

static bool compile_legacy(struct exec_op *op, const struct api_write_item *in) {
    return exec__compile_conditions(op, EXPR_CONDITION, &in->expected, in->conditional_operator,
                                    &op->programs.condition) &&
           exec__compile_updates(op, &in->attribute_updates);
}

static void send_put(struct exec_op *op) {
    const struct api_write_item *in = op->req->input;
    if (exec__key_of_item(op->table->descriptor, in->item, &op->key, &op->diag) != TC_OK) {
        exec__invalid(op);
        return;
    }
    if (!item_fits(in->item)) {
        exec__fail(op, API_VALIDATION, "Item size has exceeded the maximum allowed size");
        return;
    }
    init_write(op, TERCET__PB__ITEM_OP__ITEM_PUT);
    op->call.request.item.item = proto_bytes(in->item);
    call_partition(op, /* write= */ true, respond_write);
}

static void send_update(struct exec_op *op) {
    const struct api_write_item *in = op->req->input;
    if (exec__key_of_key(op->table->descriptor, in->key, &op->key, &op->diag) != TC_OK ||
        exec__touches_key(op->table->descriptor, tc_buf_slice(&op->programs.update), &op->diag)) {
        exec__invalid(op);
        return;
    }
    init_write(op, TERCET__PB__ITEM_OP__ITEM_UPDATE);
    op->call.request.item.item = proto_bytes(in->key);
    op->call.request.item.update = exec__pb(&op->programs.update);
    call_partition(op, /* write= */ true, respond_write);
}

static void send_delete(struct exec_op *op) {
    const struct api_write_item *in = op->req->input;
    if (exec__key_of_key(op->table->descriptor, in->key, &op->key, &op->diag) != TC_OK) {
        exec__invalid(op);
        return;
    }
    init_write(op, TERCET__PB__ITEM_OP__ITEM_DELETE);
    call_partition(op, /* write= */ true, respond_write);
}

static void init_write(struct exec_op *op, Tercet__Pb__ItemOp kind) {
    Tercet__Pb__ItemRequest *r = &op->call.request.item;
    tercet__pb__item_request__init(r);
    r->op = kind;
    r->condition = exec__pb(&op->programs.condition);
    r->want = wanted_items(op->req->input);
}

static unsigned wanted_items(const struct api_write_item *in) {
    unsigned want = 0;
    if (in->return_values == API_RETURN_ALL_OLD || in->return_values == API_RETURN_UPDATED_OLD)
        want |= TERCET__PB__ITEM_WANT__WANT_OLD;
    if (in->return_values == API_RETURN_ALL_NEW || in->return_values == API_RETURN_UPDATED_NEW)
        want |= TERCET__PB__ITEM_WANT__WANT_NEW;
    if (in->return_on_condition_fail == API_RETURN_ALL_OLD)
        want |= TERCET__PB__ITEM_WANT__WANT_OLD_ON_FAILURE;
    return want;
}

static void respond_write(struct route_call *c, tc_err err, const ProtobufCMessage *message,
                          const Tercet__Pb__Partition *partition) {
    struct exec_op *op = c->user;
    const struct api_write_item *in = op->req->input;
    const Tercet__Pb__ItemReply *reply = (const Tercet__Pb__ItemReply *)message;
    struct tc_buf attributes = {0};
    (void)partition;
    op->output.source = message;
    if (err == TC_ECONDITION) {
        respond_failed_condition(op, reply);
        return;
    }
    if (err == TC_ETYPE && in->attribute_updates.set) {
        exec__fail(op, API_VALIDATION, "Type mismatch for attribute to update");
        return;
    }
    if (err != TC_OK) {
        exec__storage_error(op, err, reply ? reply->message : NULL);
        return;
    }
    struct tc_slice item = TC_SLICE_EMPTY;
    if (!find_attributes(op, reply, &attributes, &item)) {
        exec__fail(op, API_INTERNAL_SERVER_ERROR, "The returned item is damaged");
        tc_buf_deinit(&attributes);
        return;
    }
    uint64_t mu = exec__write_mu(reply->old_bytes, reply->new_bytes);
    exec__charge(op->exec, op->table->descriptor, NULL, /* write= */ true, mu);
    struct api_collection collection = {0};
    struct api_consumed consumed = exec__consumed(op, in->return_capacity, mu);
    if (op->table->descriptor->n_indexes)
        consumed = charge_indexes(op, reply, mu, &collection);
    if (op->sink) {
        op->sink->done(op, &(struct exec_result){.item = item, .consumed = consumed});
    } else {
        api_write_write_item(op->req->out, item, consumed, collection);
        exec__complete(op);
    }
    tc_buf_deinit(&attributes);
}

static void respond_failed_condition(struct exec_op *op, const Tercet__Pb__ItemReply *reply) {
    const struct api_write_item *in = op->req->input;
    struct tc_slice old = reply ? proto_slice(reply->old_item) : TC_SLICE_EMPTY;
    uint64_t mu = exec__write_mu(reply ? reply->old_bytes : 0, 0);
    struct exec_result result = {.condition_failed = true,
                                 .consumed = exec__consumed(op, in->return_capacity, mu)};
    exec__charge(op->exec, op->table->descriptor, NULL, /* write= */ true, mu);
    if (in->return_on_condition_fail == API_RETURN_ALL_OLD && old.len && item_check(old) == TC_OK)
        result.item = old;
    if (op->sink) {
        op->sink->done(op, &result);
        return;
    }
    struct tc_buf more = {0};
    if (result.item.len)
        api_write_condition_item(&more, result.item);
    exec__fail_with(op, API_CONDITIONAL_CHECK_FAILED,
                    TC_SLICE_LIT("The conditional request failed"), tc_buf_slice(&more));
    tc_buf_deinit(&more);
}

/* Set *ret_item to the response's Attributes, if it has any. A complete item is not copied, so that
 * the reply's checksum covers it. */
static bool find_attributes(struct exec_op *op, const Tercet__Pb__ItemReply *reply,
                            struct tc_buf *scratch, struct tc_slice *ret_item) {
    const struct api_write_item *in = op->req->input;
    bool old =
        in->return_values == API_RETURN_ALL_OLD || in->return_values == API_RETURN_UPDATED_OLD;
    struct tc_slice item = proto_slice(old ? reply->old_item : reply->new_item);
    if (in->return_values <= API_RETURN_NONE || item.len == 0)
        return true;
    if (item_check(item) != TC_OK)
        return false;
    if (in->return_values == API_RETURN_UPDATED_OLD ||
        in->return_values == API_RETURN_UPDATED_NEW) {
        expr_update_project(tc_buf_slice(&op->programs.update), item, scratch);
        item = tc_buf_slice(scratch);
    }
    if (item_iter(item).left > 0)
        *ret_item = item;
    return true;
}

/* Charge the indexes for the write, and describe the item collection if the client requested it. */
static struct api_consumed charge_indexes(struct exec_op *op, const Tercet__Pb__ItemReply *reply,
                                          uint64_t mu, struct api_collection *ret_collection) {
    const Tercet__Pb__TableDescriptor *d = op->table->descriptor;
    const struct api_write_item *in = op->req->input;
    uint64_t index_costs[INDEX_DEFS_MAX] = {0};
    exec__indexes_charge(op->exec, d, reply->index_units, reply->n_index_units, index_costs);
    if (in->return_collection_metrics == API_METRICS_SIZE && exec__has_local_index(d))
        *ret_collection =
            exec__collection(op, d, in->key.data ? in->key : in->item, reply->collection_bytes);
    return exec__indexes_consumed(op, d, in->return_capacity, mu, index_costs);
}

/* ---- the call */

void exec__send_item(struct exec_op *op) {
    static void (*const send[])(struct exec_op *op) = {
        [API_OP_GET_ITEM] = send_get,
        [API_OP_PUT_ITEM] = send_put,
        [API_OP_UPDATE_ITEM] = send_update,
        [API_OP_DELETE_ITEM] = send_delete,
    };
    enum api_op kind = op->req->op->op;
    TC_ASSERT(kind < sizeof send / sizeof *send && send[kind] != NULL);
    send[kind](op);
}

static void call_partition(struct exec_op *op, bool write, done_fn *done) {
    const Tercet__Pb__TableDescriptor *d = op->table->descriptor;
    struct exec_throttle refusal = {.write = write};
    if (!exec__admit(op->exec, d, NULL, write) ||
        (write && d->n_indexes && (refusal.index = exec__throttled_index(op->exec, d)) != NULL)) {
        exec__insights_sample_throttled(op->exec, d, NULL, tc_buf_slice(&op->key));
        exec__throttled(op, &refusal);
        return;
    }
    op->call.kind = ROUTE_ITEM;
    op->call.table_id = d->table_id;
    op->call.key = tc_buf_slice(&op->key);
    op->call.request.item.key = exec__pb(&op->key);
    op->call.request.item.promised = exec__reserved_units(d, NULL, write);
    op->call.request.item.insight =
        exec__insights_for_request(op, d, NULL, &op->call.request.item.refused);
    op->call.deadline_ns = op->deadline_ns;
    op->call.done = done;
    op->call.user = op;
    proto_checksum_set(&op->call.request.item.base);
    if (exec__checksum_verify_input(op))
        exec__route_call(op, &op->call);
}
