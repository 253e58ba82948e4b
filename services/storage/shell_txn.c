/* Transaction requests from one group's leader to another's: querying a transaction's outcome, and
 * resolving its locks. The response arrives on an RPC thread and is posted to the store thread. */
#include "base/alloc.h"
#include "base/assert.h"
#include "cluster/route/route.h"
#include "proto/bytes.h"
#include "shell.h"

enum {
    TXN_DEADLINE_MS = 2000,
};

struct shell_txn {
    struct route_call call;
    struct shell *shell;
    uint64_t token;
    Tercet__Pb__TxnRequest *request;
    tc_err err;
    bool answered;
    struct tc_buf reply; /* packed */
};

void shell_txn_free(struct shell_txn *t) {
    if (t == NULL)
        return;
    tercet__pb__txn_request__free_unpacked(t->request, NULL);
    tc_buf_deinit(&t->reply);
    free(t);
}

/* A table is deleted only after it has finished the transactions that it committed. */
static bool is_fenced_by_deletion(const struct shell_txn *t, tc_err err) {
    return err == TC_ENOTFOUND && t->request->step == TERCET__PB__TXN_STEP__TXN_FENCE &&
           route_confirm_deleted(t->shell->route, t->call.table_id);
}

static void on_txn_response(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                            const Tercet__Pb__Partition *partition) {
    struct shell_txn *t = call->user;
    Tercet__Pb__TxnReply fenced = TERCET__PB__TXN_REPLY__INIT;
    (void)partition;
    if (is_fenced_by_deletion(t, err)) {
        fenced.outcome = TERCET__PB__TXN_OUTCOME__TXN_FENCED;
        reply = &fenced.base;
        err = TC_OK;
    }
    t->err = err;
    t->answered = reply != NULL;
    if (reply)
        proto_append(&t->reply, reply);
    struct shell_post *post = shell_post_new(SHELL_TXN);
    post->txn = t;
    if (daemon_worker_post_reserved(t->shell->worker, post) != TC_OK)
        shell_post_free(post);
}

/* Return the routing key: the step's own item, or the key of the transaction's primary partition.
 */
static struct tc_slice key_of(const Tercet__Pb__TxnRequest *req) {
    return proto_slice(req->step == TERCET__PB__TXN_STEP__TXN_FINISH ? req->parts[0]->key
                                                                     : req->home_key);
}

void shell_txn_send(struct shell *s, const struct store_effect *e) {
    if (s->quiescing || !shell_ensure_route(s)) {
        store_txn_done(s->store, e->token, TC_EUNAVAILABLE, NULL);
        return;
    }
    struct shell_txn *t = tc_calloc(1, sizeof *t);
    t->shell = s;
    t->token = e->token;
    t->request = tercet__pb__txn_request__unpack(NULL, e->payload.len, e->payload.data);
    TC_ASSERT(t->request != NULL && (t->request->home_key.len > 0 || t->request->n_parts > 0));
    t->call.kind = ROUTE_TXN;
    t->call.request.txn = *t->request; /* route fills in group and epoch */
    t->call.table_id = e->table_id;
    t->call.key = key_of(t->request);
    t->call.deadline_ns = daemon_now_ns() + TXN_DEADLINE_MS * UINT64_C(1000000);
    t->call.done = on_txn_response;
    t->call.user = t;
    s->txns_out++;
    route_call(s->route, &t->call);
}

void shell_handle_txn_response(struct shell *s, struct shell_post *post) {
    const struct shell_txn *t = post->txn;
    Tercet__Pb__TxnReply *reply = NULL;
    const tc_err err = t->err;
    TC_ASSERT(s->txns_out > 0);
    s->txns_out--;
    if (t->answered)
        reply = tercet__pb__txn_reply__unpack(NULL, t->reply.len, t->reply.data);
    store_txn_done(s->store, t->token, err == TC_OK && reply == NULL ? TC_EUNKNOWN : err, reply);
    if (reply)
        tercet__pb__txn_reply__free_unpacked(reply, NULL);
}
