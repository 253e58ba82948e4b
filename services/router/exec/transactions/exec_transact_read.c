/* TransactGetItems. All items are read concurrently. If they span several partitions, a second
 * round checks that none has changed. In that case the items are a consistent snapshot. */
#include "router/exec/transactions/exec_transact.h"

#include "base/mutant.h"
#include "daemon/worker.h"
#include "router/exec/exec_render.h"

enum {
    MOVED_NS = 5000000,
};

static void on_retry_delay_over(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                                const Tercet__Pb__Partition *partition);

static void record_items(struct transact_part *p, const Tercet__Pb__TxnReply *reply) {
    for (size_t i = 0; i < p->count && i < reply->n_items; i++) {
        struct transact_action *a = p->transact->sorted[p->first + i];
        Tercet__Pb__ItemReply sizes = *reply->items[i];
        if (sizes.found && item_check(proto_slice(sizes.new_item)) != TC_OK)
            p->err = TC_ECORRUPT;
        else if (sizes.new_item.len > a->item.cap &&
                 !http_response_reserve(p->transact->op->req->http, sizes.new_item.len))
            p->err = TC_EBUSY;
        else if (sizes.found)
            tc_buf_append_slice(&a->item, proto_slice(sizes.new_item));
        sizes.new_item = (ProtobufCBinaryData){0};
        proto_append(&a->reply, &sizes.base);
    }
    exec__transact_checksum_items(p, reply);
}

static void on_part_reply(struct route_call *c, tc_err err, const ProtobufCMessage *message,
                          const Tercet__Pb__Partition *partition) {
    struct transact_part *p = c->user;
    const Tercet__Pb__TxnReply *reply = (const Tercet__Pb__TxnReply *)message;
    (void)partition;
    p->err = err == TC_EINVAL ? TC_EUNSUPPORTED : err; /* an older node rejects the request */
    p->rejected = err == TC_OK && reply->outcome == TERCET__PB__TXN_OUTCOME__TXN_REFUSED;
    if (err == TC_OK && c->request.txn.step == TERCET__PB__TXN_STEP__TXN_READ) {
        p->index = reply->index;
        tercet__pb__txn_pass__init(&p->token);
        if (reply->pass) {
            p->token.group_id = reply->pass->group_id;
            p->token.term = reply->pass->term;
        }
        record_items(p, reply);
    }
    exec__transact_call_done(p->transact);
}

static void call_all_parts(struct transact *t, Tercet__Pb__TxnStep step,
                           void (*answered)(struct transact *t)) {
    t->all_done = answered;
    t->pending = t->part_count + 1; /* the extra count keeps t alive during the loop */
    for (size_t i = 0; i < t->part_count; i++) {
        struct transact_part *p = &t->parts[i];
        Tercet__Pb__TxnRequest *req = exec__transact_init_call(p, step, t->op->deadline_ns);
        if (step == TERCET__PB__TXN_STEP__TXN_SAME) {
            req->since = p->index;
            req->pass = &p->token;
        }
        p->call.done = on_part_reply;
        exec__route_call(t->op, &p->call);
    }
    exec__transact_call_done(t);
}

/* ---- completion */

static void fail_read(struct transact *t, struct transact_part *p) {
    struct exec_op *op = t->op;
    if (p->err == TC_ELIMIT) {
        exec__fail(op, API_VALIDATION, "Payload in response is too large.");
        return;
    }
    if (p->err == TC_ETHROTTLED) {
        for (size_t i = p->first; i < p->first + p->count; i++) {
            t->sorted[i]->err = TC_ETHROTTLED;
            t->sorted[i]->throttle = (struct exec_throttle){.partition = true};
            exec__count_throttle(op->exec, t->sorted[i]->table->descriptor,
                                 &t->sorted[i]->throttle);
        }
        exec__transact_cancel(t);
        return;
    }
    exec__transact_fail(t, t->sorted[p->first], p->err);
}

/* Retry after a concurrent write or a lock. If `moved` is set, a partition has changed, and the
 * retry does not back off. */
static void read_again(struct transact *t, bool moved) {
    uint64_t now_ns = daemon_now_ns();
    uint64_t wait_ns =
        moved ? MOVED_NS
              : txn_retry_backoff_ns(&t->read_retry, now_ns, exec__transact_jitter(t, now_ns));
    if (wait_ns == 0) {
        for (size_t i = 0; i < t->part_count; i++)
            for (size_t k = 0; t->parts[i].rejected && k < t->parts[i].count; k++)
                t->sorted[t->parts[i].first + k]->err = TC_ECONFLICT;
        exec__transact_cancel(t);
        return;
    }
    exec__transact_call_primary(t, TERCET__PB__TXN_STEP__TXN_BEGIN, t->op->deadline_ns, wait_ns,
                                on_retry_delay_over);
}

/* Return true if every part succeeded. Otherwise start a retry or fail the request. */
static bool check_parts(struct transact *t) {
    bool changed = false, moved = false;
    for (size_t i = 0; i < t->part_count; i++) {
        struct transact_part *p = &t->parts[i];
        changed = changed || p->rejected;
        moved = moved || p->err == TC_EMOVED;
        if (p->err != TC_OK && p->err != TC_EMOVED) {
            fail_read(t, p);
            return false;
        }
    }
    if (changed || moved)
        read_again(t, moved);
    return !changed && !moved;
}

static void render_items(void *transact) {
    exec__transact_respond_read(transact);
}

static void respond(struct transact *t) {
    size_t bytes = 0;
    for (size_t i = 0; i < t->count; i++)
        bytes += t->actions[i].item.len;
    exec__render(t->op, t->parts[0].call.table_id, bytes, render_items);
}

static void on_all_validated(struct transact *t) {
    if (check_parts(t))
        respond(t);
}

static void on_all_read(struct transact *t) {
    if (!check_parts(t))
        return;
    if (t->part_count > 1 && !TC_MUTANT("multi-get-skips-validation"))
        call_all_parts(t, TERCET__PB__TXN_STEP__TXN_SAME, on_all_validated);
    else
        respond(t);
}

static void on_retry_delay_over(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                                const Tercet__Pb__Partition *partition) {
    (void)err; /* any error will recur in the reads */
    (void)reply;
    (void)partition;
    exec__transact_read(c->user);
}

void exec__transact_read(struct transact *t) {
    t->read_retry.attempts++;
    for (size_t i = 0; i < t->count; i++) {
        tc_buf_clear(&t->actions[i].item);
        tc_buf_clear(&t->actions[i].reply);
    }
    exec__transact_group_actions(t, /* one_per_call= */ false);
    call_all_parts(t, TERCET__PB__TXN_STEP__TXN_READ, on_all_read);
}
