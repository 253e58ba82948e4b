/* Resolves the locks of a transaction: commits the prepared items or discards them. If a call is
 * lost, the group that holds the locks recovers them itself. */
#include "router/exec/transactions/exec_transact.h"

#include "base/alloc.h"
#include "daemon/worker.h"

enum {
    COMMIT_MS = 5000,
    CANCEL_MS = 1000, /* shorter, because the client is waiting */
};

struct lock {
    uint64_t table_id;
    struct tc_buf key;
    uint64_t lock;
    Tercet__Pb__TxnPart pb;
};

/* Allocated on the heap, because it may outlive the request. */
struct finish {
    struct route *route;
    bool commit;
    uint8_t txid[TXN_ID_BYTES];
    struct tc_buf home_key;
    uint64_t hlc_ns;
    uint64_t deadline_ns;
    struct lock *locks;
    Tercet__Pb__TxnPart **list;
    size_t count;
    size_t pending; /* unresolved locks, plus 1 while the first calls are being sent; atomic */
    void (*then)(struct transact *t);
    struct transact *transact;
};

struct finish_call {
    struct finish *finish;
    size_t first;
    size_t count;
    struct route_call call;
};

static void count_resolved(struct finish *f, size_t count) {
    if (__atomic_sub_fetch(&f->pending, count, __ATOMIC_ACQ_REL) > 0)
        return;
    void (*then)(struct transact *t) = f->then;
    struct transact *t = f->transact;
    for (size_t i = 0; i < f->count; i++)
        tc_buf_deinit(&f->locks[i].key);
    tc_buf_deinit(&f->home_key);
    free(f->locks);
    free(f->list);
    free(f);
    if (then)
        then(t);
}

static void send_resolve(struct finish *f, size_t first, size_t count);

static void on_resolve_reply(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                             const Tercet__Pb__Partition *partition) {
    struct finish_call *call = c->user;
    struct finish *f = call->finish;
    size_t first = call->first, count = call->count;
    (void)reply;
    (void)partition;
    free(call);
    if (err == TC_EMOVED && count > 1) { /* the partition has been split since the prepare */
        send_resolve(f, first, count / 2);
        send_resolve(f, first + count / 2, count - count / 2);
        return;
    }
    count_resolved(f, count);
}

static void send_resolve(struct finish *f, size_t first, size_t count) {
    struct finish_call *call = tc_calloc(1, sizeof *call);
    *call = (struct finish_call){.finish = f, .first = first, .count = count};
    call->call = (struct route_call){.kind = ROUTE_TXN,
                                     .table_id = f->locks[first].table_id,
                                     .key = tc_buf_slice(&f->locks[first].key),
                                     .deadline_ns = f->deadline_ns,
                                     .done = on_resolve_reply,
                                     .user = call};
    Tercet__Pb__TxnRequest *req = &call->call.request.txn;
    tercet__pb__txn_request__init(req);
    req->step = TERCET__PB__TXN_STEP__TXN_FINISH;
    req->commit = f->commit;
    req->hlc_ns = f->hlc_ns;
    req->txid = req->token = (ProtobufCBinaryData){sizeof f->txid, f->txid};
    req->home_key = exec__pb(&f->home_key);
    req->parts = f->list + first;
    req->n_parts = count;
    if (f->then) /* otherwise the request may have completed */
        call->call.trace = f->transact->op->req->trace;
    route_call(f->route, &call->call);
}

static void add_lock(struct finish *f, const struct transact_action *a) {
    struct lock *l = &f->locks[f->count];
    l->table_id = a->table->descriptor->table_id;
    tc_buf_append_slice(&l->key, tc_buf_slice(&a->key));
    tercet__pb__txn_part__init(&l->pb);
    l->pb.table_id = l->table_id;
    l->pb.key = exec__pb(&l->key);
    l->pb.lock = a->lock;
    f->list[f->count++] = &l->pb;
}

uint64_t exec__transact_latest_hlc_ns(const struct transact *t) {
    uint64_t newest_ns = t->claim.hlc_ns;
    for (size_t i = 0; i < t->part_count; i++)
        if (t->parts[i].hlc_ns > newest_ns)
            newest_ns = t->parts[i].hlc_ns;
    return newest_ns;
}

void exec__transact_resolve(struct transact *t, bool commit, void (*then)(struct transact *t)) {
    struct finish *f = tc_calloc(1, sizeof *f);
    *f =
        (struct finish){.route = t->op->exec->route, .commit = commit, .then = then, .transact = t};
    f->locks = tc_calloc(t->count, sizeof *f->locks);
    f->list = tc_calloc(t->count, sizeof(void *));
    memcpy(f->txid, t->txid, sizeof f->txid);
    tc_buf_append_slice(&f->home_key, tc_buf_slice(&t->actions[0].key));
    f->hlc_ns = exec__transact_latest_hlc_ns(t);
    f->deadline_ns = daemon_now_ns() + (commit ? COMMIT_MS : CANCEL_MS) * UINT64_C(1000000);
    size_t ends[TXN_PARTS_MAX], calls = 0;
    for (size_t i = 0; i < t->part_count; i++) {
        const struct transact_part *p = &t->parts[i];
        if (!p->may_hold_locks)
            continue;
        for (size_t k = 0; k < p->count; k++)
            add_lock(f, t->sorted[p->first + k]);
        ends[calls++] = f->count;
    }
    size_t count = f->count;
    f->pending = count + 1;
    for (size_t i = 0, first = 0; i < calls; first = ends[i++])
        send_resolve(f, first, ends[i] - first); /* the extra pending count keeps f alive */
    count_resolved(f, 1);
}
