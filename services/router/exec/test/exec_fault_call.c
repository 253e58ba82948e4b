/* Stands between an item operation and its storage calls.
 *
 * The executor's call is not sent. A copy goes out in its place, later or changed if a fault says
 * so, and the executor's callback gets the copy's result or a substitute. All faults except
 * FAULT_ERROR_AFTER_WRITE are decided first, on the caller's thread, so that their order is that of
 * the request's items. */
#include "router/exec/test/exec_faults_private.h"

#include "base/alloc.h"
#include "base/bytes.h"
#include "daemon/worker.h"
#include "engine/system/system.h"
#include "proto/checksum.h"
#include "router/exec/batches/exec_batch.h"
#include "router/exec/partiql/exec_statement.h"
#include "router/exec/queries/exec_page.h"
#include "router/exec/search/exec_search.h"

/* The state of a client's request, in its arena. */
struct faulted_request {
    struct fault_request decisions;
    uint64_t page_delay_ns; /* a page has several calls, of which only the first is delayed */
};

struct proxy {
    struct exec *exec;
    struct route_call *original;
    struct route_call call;
    const Tercet__Pb__TableDescriptor *table;
    struct fault_request *decisions; /* NULL if there were no rules */
    uint64_t delay_ns;
    tc_err rejection;        /* returned without a storage call */
    bool keeps_image;        /* a write */
    uint64_t stale_since_ns; /* a read misses the writes since then; 0: it is current */
    struct tc_buf stale_item;
    struct exec_delay delay;
    struct exec_drain drain;
};

static bool is_write(const struct route_call *c) {
    return c->kind == ROUTE_ITEM && c->request.item.op != TERCET__PB__ITEM_OP__ITEM_GET;
}

/* ---- results */

/* The callback may complete the request, so nothing of the request is used afterwards. */
static void deliver(struct proxy *p, tc_err err, const ProtobufCMessage *reply,
                    const Tercet__Pb__Partition *partition) {
    p->original->done(p->original, err, reply, partition);
    tc_buf_deinit(&p->stale_item);
    free(p);
}

static void deliver_stale_item(struct proxy *p) {
    Tercet__Pb__ItemReply reply = TERCET__PB__ITEM_REPLY__INIT;
    const struct tc_slice item = tc_buf_slice(&p->stale_item);
    struct tc_buf projected = {0};
    reply.found = item.len > 0;
    if (reply.found) {
        expr_project(proto_slice(p->original->request.item.projection), item, &projected);
        reply.new_item = exec__pb(&projected);
        reply.new_bytes = (uint32_t)item_size_bytes(item);
    }
    deliver(p, TC_OK, &reply.base, NULL);
    tc_buf_deinit(&projected);
}

static void deliver_stale_page(struct proxy *p, const Tercet__Pb__RangeReply *current,
                               const Tercet__Pb__Partition *partition) {
    struct fault_page page = {
        .table = p->table, .request = &p->original->request.range, .since_ns = p->stale_since_ns};
    struct exec_faults *f = exec__faults_lock(p->exec);
    page.images = fault_images_in_range(&f->images, p->table->table_id, page.request, partition);
    const tc_err err = fault_page_build(&page, current);
    exec__faults_unlock(f);
    /* A reply with a position has no rows, and cannot have passed over any. */
    const ProtobufCMessage *reply = current->position.len > 0 ? &current->base : &page.reply.base;
    if (err == TC_OK)
        p->original->copy(p->original, reply);
    deliver(p, err, reply, partition);
    fault_page_deinit(&page);
}

static void deliver_write(struct proxy *p, const Tercet__Pb__ItemReply *reply,
                          const Tercet__Pb__Partition *partition) {
    if (p->keeps_image)
        exec__faults_keep_image(p->exec, p->table, p->call.key, proto_slice(reply->old_item));
    if (exec__faults_fire(p->exec, p->decisions, FAULT_ERROR_AFTER_WRITE, p->table))
        deliver(p, TC_EUNKNOWN, NULL, partition);
    else
        deliver(p, TC_OK, &reply->base, partition);
}

static void on_reply(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                     const Tercet__Pb__Partition *partition) {
    struct proxy *p = call->user;
    if (err == TC_OK && is_write(call))
        deliver_write(p, (const Tercet__Pb__ItemReply *)reply, partition);
    else if (err == TC_OK && p->stale_since_ns > 0)
        deliver_stale_page(p, (const Tercet__Pb__RangeReply *)reply, partition);
    else
        deliver(p, err, reply, partition);
}

static void copy_reply(struct route_call *call, const ProtobufCMessage *reply) {
    const struct proxy *p = call->user;
    if (p->original->copy && p->stale_since_ns == 0)
        p->original->copy(p->original, reply);
}

/* ---- sending */

static void on_indexes_current(struct exec_drain *drain, tc_err err) {
    struct proxy *p = drain->user;
    if (err == TC_OK)
        route_call(p->exec->route, &p->call);
    else
        deliver(p, TC_EUNAVAILABLE, NULL, NULL);
}

static void proceed(struct proxy *p) {
    if (p->rejection != TC_OK)
        deliver(p, p->rejection, NULL, NULL);
    else if (p->stale_since_ns > 0 && p->call.kind == ROUTE_ITEM)
        deliver_stale_item(p);
    else if (p->drain.done != NULL)
        exec__drain(&p->drain);
    else
        route_call(p->exec->route, &p->call);
}

static void on_delay_over(struct exec_delay *delay, tc_err err) {
    struct proxy *p = delay->user;
    if (err != TC_OK)
        p->rejection = err;
    proceed(p);
}

/* ---- deciding */

static bool is_unprocessed(const struct proxy *p, const struct part *part) {
    const struct batch *b = part->batch;
    const size_t in_table = b->tables[part->table_index].item_count;
    const struct fault_access access = {
        .table = tc_slice_str(p->table->name),
        .in_batch = {b->part_count - 1 - (size_t)(part - b->parts), b->part_count},
        .in_table = {in_table - 1 - part->item_index, in_table}};
    struct exec_faults *f = exec__faults_lock(p->exec);
    const bool fires =
        fault_rules_fire(&f->rules, p->decisions, FAULT_UNPROCESSED, &access) != NULL;
    exec__faults_unlock(f);
    return fires;
}

static uint64_t stale_since_ns(const struct proxy *p, struct exec_faults *f, uint64_t written_ns) {
    const struct fault_access access = {
        .table = tc_slice_str(p->table->name), .written_ns = written_ns, .now_ns = daemon_now_ns()};
    const struct fault_rule *rule =
        fault_rules_fire(&f->rules, p->decisions, FAULT_STALE_READ, &access);
    return rule ? fault_rule_stale_since_ns(rule, access.now_ns) : 0;
}

static void decide_stale_item(struct proxy *p) {
    struct exec_faults *f = exec__faults_lock(p->exec);
    const struct fault_image *image = fault_images_find(&f->images, p->call.table_id, p->call.key);
    if (image != NULL && (p->stale_since_ns = stale_since_ns(p, f, image->written_ns)) > 0)
        tc_buf_set(&p->stale_item, image->item);
    exec__faults_unlock(f);
}

static void decide_stale_page(struct proxy *p) {
    struct exec_faults *f = exec__faults_lock(p->exec);
    const struct fault_span images =
        fault_images_in_range(&f->images, p->call.table_id, &p->call.request.range, NULL);
    uint64_t written_ns = 0;
    for (size_t i = 0; i < images.count; i++)
        if (images.at[i]->written_ns > written_ns)
            written_ns = images.at[i]->written_ns;
    p->stale_since_ns = stale_since_ns(p, f, written_ns);
    if (p->stale_since_ns > 0) {
        fault_page_widen(&p->call.request.range, images.count);
        proto_checksum_clear(&p->call.request.range.base);
    }
    exec__faults_unlock(f);
}

static void decide_images(struct proxy *p) {
    struct route_call *c = &p->call;
    if (c->kind == ROUTE_RANGE) {
        const bool reads_index = c->request.range.auxiliary || c->table_id != p->table->table_id;
        if (!c->request.range.consistent && !reads_index)
            decide_stale_page(p);
    } else if (!is_write(c)) {
        if (!c->request.item.consistent)
            decide_stale_item(p);
    } else if (exec__faults_need_images(p->exec, p->table)) {
        p->keeps_image = true;
        c->request.item.want |= TERCET__PB__ITEM_WANT__WANT_OLD;
        proto_checksum_clear(&c->request.item.base);
    }
}

/* `part` is NULL unless the call belongs to a BatchGetItem or BatchWriteItem. */
static void decide(struct proxy *p, struct faulted_request *request, const struct part *part) {
    p->decisions = &request->decisions;
    if (request->page_delay_ns == 0)
        p->delay_ns = exec__faults_latency_ns(p->exec, p->decisions, p->table);
    p->call.deadline_ns += p->delay_ns + request->page_delay_ns;
    if (p->call.kind == ROUTE_RANGE)
        request->page_delay_ns += p->delay_ns;
    if (exec__faults_fire(p->exec, p->decisions, FAULT_THROTTLE, p->table) ||
        (part != NULL && is_unprocessed(p, part)))
        p->rejection = TC_ETHROTTLED;
    else if (is_write(&p->call) &&
             exec__faults_fire(p->exec, p->decisions, FAULT_CONFLICT, p->table))
        p->rejection = TC_ECONFLICT;
    else
        decide_images(p);
}

/* Return NULL if no rule has existed during the request. Its statements share one state. */
static struct faulted_request *request_of(const struct exec_op *op,
                                          enum fault_operation operation) {
    struct api_request *req =
        op->sink ? exec__statement_of((struct exec_op *)(uintptr_t)op)->all->op->req : op->req;
    if (req->exec == NULL && exec__faults_have_rules(op->exec)) {
        struct faulted_request *request = tc_arena_calloc(req->arena, 1, sizeof *request);
        TC_ASSERT(request != NULL);
        request->decisions.operation = operation;
        req->exec = request;
    }
    return req->exec;
}

static bool is_first_range_call(const struct exec_op *op) {
    if (op->req->op->op == API_OP_SEARCH)
        return ((const struct exec_search *)op->state)->replies == 0;
    return ((const struct exec_page *)op->state)->partitions == 0;
}

/* A write waits for its index rows only briefly, and a transaction or an expiry not at all. A read
 * of a global index is current because it waits for the rows that are still on their way. */
static bool waits_for_indexes(const struct exec_op *op, const struct route_call *call) {
    if (call->kind != ROUTE_RANGE)
        return false;
    const Tercet__Pb__TableDescriptor *d = op->table->descriptor;
    return call->table_id != d->table_id && is_first_range_call(op) && !exec__indexes_lag(d);
}

static void intercept(const struct exec_op *op, struct route_call *call,
                      struct faulted_request *request) {
    const enum api_op what = op->req->op->op;
    const struct part *part =
        what == API_OP_BATCH_GET_ITEM || what == API_OP_BATCH_WRITE_ITEM ? call->user : NULL;
    const struct route_table *table =
        part ? part->batch->tables[part->table_index].table : op->table;
    struct proxy *p = tc_malloc(sizeof *p);
    *p = (struct proxy){
        .exec = op->exec, .original = call, .call = *call, .table = table->descriptor};
    p->call.done = on_reply;
    p->call.copy = call->copy ? copy_reply : NULL;
    p->call.user = p;
    if (waits_for_indexes(op, call))
        p->drain = (struct exec_drain){.route = op->exec->route,
                                       .table_id = p->table->table_id,
                                       .done = on_indexes_current,
                                       .user = p};
    if (request != NULL)
        decide(p, request, part);
    p->delay = (struct exec_delay){.exec = op->exec, .done = on_delay_over, .user = p};
    if (p->delay_ns > 0)
        exec__delay(&p->delay, p->delay_ns);
    else
        proceed(p);
}

/* These are decided as a whole, and req->exec has another type (exec_fault_transact.c). */
static bool is_transaction(enum fault_operation operation) {
    return operation == FAULT_TRANSACT_GET || operation == FAULT_TRANSACT_WRITE ||
           operation == FAULT_STATEMENT_TRANSACT;
}

void exec__faults_call(const struct exec_op *op, struct route_call *call) {
    const enum fault_operation operation = fault_operation_find(op->req->op->name);
    call->any_replica = false; /* only the leader is always current */
    if (operation == FAULT_NO_OPERATION || is_transaction(operation) ||
        call->table_id == SYSTEM_TABLE_ID ||
        (call->kind != ROUTE_ITEM && call->kind != ROUTE_RANGE)) {
        route_call(op->exec->route, call);
        return;
    }
    struct faulted_request *request = request_of(op, operation);
    if (request != NULL || waits_for_indexes(op, call))
        intercept(op, call, request);
    else
        route_call(op->exec->route, call);
}
