/* Validates, admits and dispatches the transaction steps that a leader receives. */
#include "base/mutant.h"
#include "core/cluster/format_levels.h"
#include "core/item/item.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/seal.h"
#include "engine/store/replica/read.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/decide.h"
#include "engine/store/request/derive.h"
#include "engine/store/request/park.h"
#include "engine/store/request/respond.h"
#include "engine/store/txn/step.h"
#include "engine/store/txn/txn.h"
#include "proto/bytes.h"

enum {
    /* By this time, recovery has fenced an attempt whose first lock is still held. */
    ADMITTED_MS = 2 * TXN_RECOVERY_LOCK_AGE_MS,
    ACTION_BYTES = 2 << 10, /* counted in the window for a lock and its release */
};

/* ---- responses */

void *store__txn_scratch(const struct txn_op *op, size_t count, size_t size) {
    return tc_arena_calloc(&op->r->store->scratch, count + 1, size);
}

void store__txn_fill_fencing_token(struct txn_op *op) {
    struct txn_fencing_token p = txn_fencing_issue(&store__txn_state(op->r)->passes);
    tercet__pb__txn_pass__init(&op->pass);
    op->pass.group_id = p.group_id;
    op->pass.term = p.term;
    op->pass.number = p.number;
    op->pass.claims_tokens = store__directory_level(op->r->store) >= FORMAT_LEVEL_TOKEN_CLAIMS;
    op->reply.pass = &op->pass;
}

void store__txn_respond(struct txn_op *op, Tercet__Pb__TxnOutcome outcome, uint64_t index) {
    op->reply.outcome = outcome;
    if (op->entry.hlc_ns)
        op->reply.hlc_ns = op->entry.hlc_ns;
    if (index < op->entry.seen_index && !TC_MUTANT("txn-reports-uncommitted"))
        index = op->entry.seen_index;
    bool proposed = op->entry.count > 0 && outcome != TERCET__PB__TXN_OUTCOME__TXN_REFUSED;
    store__respond_when_applied(op->r, op->token,
                                TC_MUTANT("txn-responds-before-apply") ? 0 : index, proposed,
                                &op->reply.base);
}

bool store__txn_parks(const struct txn_op *op) {
    if (op->r->state != REPLICA_OK || !store__request_parks(op->r->store))
        return false;
    for (size_t i = 0; i < op->req->n_actions; i++) {
        const Tercet__Pb__ItemRequest *a = op->req->actions[i];
        if (a->op == TERCET__PB__ITEM_OP__ITEM_GET)
            store__read_prefetch(op->r, proto_slice(a->key));
        else
            store__derive_prefetch(op->r, proto_slice(a->key));
    }
    return true;
}

void store__txn_respond_error(struct txn_op *op, tc_err err) {
    if (store__txn_parks(op))
        return;
    if (err == TC_ECORRUPT || err == TC_EIO || err == TC_EKEY || err == TC_EPENDING)
        err = TC_EUNAVAILABLE; /* local damage: the next leader can serve it */
    store__respond_redirect(op->r->store, op->token, err == TC_OK ? TC_EINTERNAL : err, op->r,
                            /* is_range= */ false);
}

tc_err store__txn_begin_actions(struct txn_op *op) {
    size_t n = op->req->n_actions;
    TC_TRY(store__txn_entry(op->r, &op->entry));
    op->reasons = store__txn_scratch(op, n, sizeof *op->reasons);
    op->sizes = store__txn_scratch(op, n, sizeof *op->sizes);
    op->reply.reasons = store__txn_scratch(op, n, sizeof(void *));
    op->reply.items = store__txn_scratch(op, n, sizeof(void *));
    if (op->reasons == NULL || op->sizes == NULL || op->reply.reasons == NULL ||
        op->reply.items == NULL)
        return TC_ENOMEM;
    for (size_t i = 0; i < n; i++) {
        tercet__pb__txn_reason__init(&op->reasons[i]);
        tercet__pb__item_reply__init(&op->sizes[i]);
        op->reply.reasons[i] = &op->reasons[i];
        op->reply.items[i] = &op->sizes[i];
    }
    return TC_OK;
}

/* ---- FINISH */

static void finish_locks(struct txn_op *op) {
    uint64_t last = 0;
    for (size_t i = 0; i < op->req->n_parts; i++) {
        const Tercet__Pb__TxnPart *p = op->req->parts[i];
        const struct txn_part part = {p->table_id, proto_slice(p->key), p->lock};
        uint64_t index = 0;
        tc_err err = store__txn_finish(op->r, op->req->txid.data, &part, op->req->commit, &index);
        if (err != TC_OK) {
            store__txn_respond_error(op, err);
            return;
        }
        last = index > last ? index : last;
    }
    store__txn_respond(op, TERCET__PB__TXN_OUTCOME__TXN_DONE, last);
}

/* ---- dispatch */

static bool request_is_valid(const Tercet__Pb__TxnRequest *req) {
    struct tc_buf message = {0};
    bool reads =
        req->step == TERCET__PB__TXN_STEP__TXN_READ || req->step == TERCET__PB__TXN_STEP__TXN_SAME;
    bool begins = req->step == TERCET__PB__TXN_STEP__TXN_BEGIN;
    bool hashed = req->step == TERCET__PB__TXN_STEP__TXN_DECIDE ||
                  req->step == TERCET__PB__TXN_STEP__TXN_CLAIM;
    bool sound =
        req->n_actions <= TXN_PARTS_MAX && req->n_parts <= TXN_PARTS_MAX &&
        (reads || req->home_key.len > 8) &&
        (reads || begins || (req->txid.len == TXN_ID_BYTES && req->token.len == TXN_ID_BYTES)) &&
        (!hashed || req->hash.len == TXN_HASH_BYTES);
    for (size_t i = 0; sound && i < req->n_actions; i++)
        sound = store__decide_check(req->actions[i], &message) == TC_OK;
    for (size_t i = 0; sound && i < req->n_parts; i++)
        sound = req->parts[i]->key.len > 8;
    tc_buf_deinit(&message);
    return sound;
}

/* Check that all keys of the step belong to this group. On failure, ret_key is the one that does
 * not. */
static tc_err admit_keys(const struct replica *r, const Tercet__Pb__TxnRequest *req,
                         struct tc_slice *ret_key) {
    bool at_home = req->step != TERCET__PB__TXN_STEP__TXN_PREPARE &&
                   req->step != TERCET__PB__TXN_STEP__TXN_FINISH &&
                   req->step != TERCET__PB__TXN_STEP__TXN_READ &&
                   req->step != TERCET__PB__TXN_STEP__TXN_SAME;
    *ret_key = proto_slice(req->home_key);
    if (r == NULL) /* a step may have no keys */
        return TC_EMOVED;
    if (at_home)
        TC_TRY(store__admit_route(r, req->epoch, *ret_key));
    for (size_t i = 0; i < req->n_actions; i++) {
        *ret_key = proto_slice(req->actions[i]->key);
        TC_TRY(store__admit_route(r, req->epoch, *ret_key));
    }
    for (size_t i = 0; req->step == TERCET__PB__TXN_STEP__TXN_FINISH && i < req->n_parts; i++) {
        *ret_key = proto_slice(req->parts[i]->key);
        TC_TRY(store__admit_route(r, req->epoch, *ret_key));
    }
    return TC_OK;
}

/* An attempt may send its actions separately. The first ones must not get the others throttled,
 * because the same would happen to every retry. */
static tc_err admit_write(struct replica *r, const Tercet__Pb__TxnRequest *req) {
    if (r->txn.leader && tc_map_get(&r->txn.leader->admitted, proto_slice(req->txid)))
        return store__admit_room(r, /* deletes= */ false);
    TC_TRY(store__admit_write(r, /* deletes= */ false));
    if (req->step == TERCET__PB__TXN_STEP__TXN_PREPARE && req->n_actions == 1) {
        const uint64_t until_ns = store__now_ns(r->store) + (uint64_t)ADMITTED_MS * STORE_MS_NS;
        (void)tc_map_put(&store__txn_state(r)->admitted, proto_slice(req->txid),
                         (void *)(uintptr_t)until_ns);
    }
    return TC_OK;
}

void store__txn_expire_admitted(struct store_txn *t, uint64_t now_ns) {
    struct tc_slice txid;
    void *until_ns;
    for (size_t at = 0; tc_map_next(&t->admitted, &at, &txid, &until_ns);)
        if ((uintptr_t)until_ns <= now_ns)
            (void)tc_map_del(&t->admitted, txid);
    if (t->admitted.count == 0)
        tc_map_deinit(&t->admitted);
}

static bool writes_actions(const Tercet__Pb__TxnRequest *req) {
    return req->step == TERCET__PB__TXN_STEP__TXN_PREPARE ||
           req->step == TERCET__PB__TXN_STEP__TXN_DECIDE;
}

static tc_err admit_step(struct replica *r, const Tercet__Pb__TxnRequest *req) {
    const bool writes = writes_actions(req);
    bool reads = req->step == TERCET__PB__TXN_STEP__TXN_READ;
    if (!writes && !reads)
        return req->step == TERCET__PB__TXN_STEP__TXN_SAME
                   ? store__admit_read(r, /* consistent= */ true)
                   : store__group_may_read(r);
    tc_err err = writes ? admit_write(r, req) : store__admit_read(r, /* consistent= */ true);
    for (size_t i = 0; i < req->n_actions; i++)
        store__admit_note(r, req->actions[i], writes, err);
    return err;
}

/* DECIDE checks for itself, because a retry must find the outcome in any phase. */
static tc_err admit_client_step(struct replica *r, Tercet__Pb__TxnStep step) {
    bool reads = step == TERCET__PB__TXN_STEP__TXN_READ || step == TERCET__PB__TXN_STEP__TXN_SAME;
    bool writes = step == TERCET__PB__TXN_STEP__TXN_PREPARE;
    return reads || writes ? store__admit_client(r, writes) : TC_OK;
}

static void run_step(struct txn_op *op) {
    switch (op->req->step) {
    case TERCET__PB__TXN_STEP__TXN_PREPARE:
        store__txn_prepare(op);
        return;
    case TERCET__PB__TXN_STEP__TXN_DECIDE:
        store__txn_fill_fencing_token(op);
        store__txn_decide(op);
        return;
    case TERCET__PB__TXN_STEP__TXN_FENCE:
        store__txn_fence(op);
        return;
    case TERCET__PB__TXN_STEP__TXN_FINISH:
        finish_locks(op);
        return;
    case TERCET__PB__TXN_STEP__TXN_STATUS:
        store__txn_status(op);
        return;
    case TERCET__PB__TXN_STEP__TXN_READ:
        store__txn_read(op);
        return;
    case TERCET__PB__TXN_STEP__TXN_SAME:
        store__txn_validate_read(op);
        return;
    case TERCET__PB__TXN_STEP__TXN_CLAIM:
        store__txn_claim(op);
        return;
    case TERCET__PB__TXN_STEP__TXN_BEGIN:
    case _TERCET__PB__TXN_STEP_IS_INT_SIZE:
        store__txn_fill_fencing_token(op);
        if (op->req->token.len == TXN_ID_BYTES)
            op->reply.unfenced_ms =
                txn_fencing_unfenced_ns(&store__txn_state(op->r)->passes, op->req->token.data,
                                        store__now_ns(op->r->store)) /
                STORE_MS_NS;
        store__txn_respond(op, TERCET__PB__TXN_OUTCOME__TXN_DONE, 0);
        return;
    }
    store__txn_respond_error(op, TC_EINVAL);
}

static void serve_step(struct store *s, uint64_t token, void *request) {
    const Tercet__Pb__TxnRequest *req = request;
    struct replica *r = store__find(s, req->group_id);
    struct tc_slice key = TC_SLICE_EMPTY;
    tc_err err = request_is_valid(req) ? TC_OK : TC_EINVAL;
    if (err == TC_OK && store__directory_level(s) < FORMAT_LEVEL_TRANSACTIONS)
        err = store__directory_known(s) ? TC_EUNSUPPORTED : TC_EUNAVAILABLE;
    if (err == TC_OK && (err = admit_keys(r, req, &key)) != TC_OK)
        r = store__seal_target(r, key, /* before= */ false);
    if (err == TC_OK) {
        s->hooks->step_coming(r);
        err = admit_step(r, req);
    }
    if (err == TC_OK)
        err = admit_client_step(r, req->step);
    if (err != TC_OK) {
        if (!store__request_parks(s))
            store__respond_redirect(s, token, err, r, /* is_range= */ false);
        return;
    }
    struct txn_op op = {.r = r, .token = token, .req = req};
    tercet__pb__txn_reply__init(&op.reply);
    store__hybrid_time_observe(r, req->hlc_ns);
    tc_arena_reset(&s->scratch);
    run_step(&op);
}

void store_txn_request(struct store *s, uint64_t token, const Tercet__Pb__TxnRequest *req) {
    size_t write_bytes = 0;
    if (writes_actions(req))
        write_bytes =
            protobuf_c_message_get_packed_size(&req->base) + req->n_actions * ACTION_BYTES;
    store__request_run_write(s, req->group_id, token, serve_step, &req->base, write_bytes);
}
