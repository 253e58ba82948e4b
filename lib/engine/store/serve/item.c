/* Requests for one item. Reads are served immediately, and writes enter the leader's pipeline. */
#include "core/item/item.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "core/expr/expr.h"
#include "engine/store/group/apply.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/log_fetch.h"
#include "engine/store/group/replication.h"
#include "engine/store/group/seal.h"
#include "engine/store/index/outbox.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/dedup.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/wait.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/capture.h"
#include "engine/store/request/condition.h"
#include "engine/store/request/decide.h"
#include "engine/store/request/derive.h"
#include "engine/store/request/park.h"
#include "engine/store/request/propose.h"
#include "engine/store/request/respond.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/serve/deferred_read.h"
#include "engine/store/serve/handlers.h"
#include "engine/store/txn/txn.h"
#include "engine/wal/fetch.h"
#include "proto/bytes.h"

/* The state of one write, for the duration of the call. */
struct write_op {
    struct store *s;
    struct replica *r;
    uint64_t token;
    const Tercet__Pb__ItemRequest *req;
    struct tc_slice old; /* the current item; empty: none */
    uint64_t seen_index; /* pending entry that `old` comes from; 0: none */
    struct store_decision decision;
    struct store_derivation *derivation; /* in scratch; NULL: no derived rows */
    struct store_versioning versioning;
    uint64_t hlc_ns;
    uint64_t old_bytes, new_bytes; /* the sizes of the items, once the write is decided */
};

static void respond_get(struct store *s, struct replica *r, uint64_t token,
                        const Tercet__Pb__ItemRequest *req) {
    struct tc_slice item;
    if (store__read_applied(r, proto_slice(req->key), &item) != TC_OK) {
        if (!store__request_parks(s))
            store__respond_redirect(s, token, TC_EUNAVAILABLE, r, /* is_range= */ false);
        return;
    }
    Tercet__Pb__ItemReply reply = TERCET__PB__ITEM_REPLY__INIT;
    struct tc_buf projected = {0};
    reply.found = item.len > 0;
    reply.index = r->data.applied.index;
    if (reply.found) {
        reply.new_bytes = (uint32_t)item_size_bytes(item);
        if (req->projection.len) {
            expr_project(proto_slice(req->projection), item, &projected);
            item = tc_buf_slice(&projected);
        }
        reply.new_item = proto_bytes(item);
    }
    store__admit_charge_read(r, reply.new_bytes, req->consistent);
    s->counters.gets++;
    store__reply(s, token, TC_OK, &reply.base);
    tc_buf_deinit(&projected);
}

static void get_item(struct store *s, struct replica *r, uint64_t token,
                     const Tercet__Pb__ItemRequest *req) {
    tc_err err = store__admit_read(r, req->consistent);
    store__admit_note(r, req, /* write= */ false, err);
    if (err == TC_OK)
        err = store__admit_client(r, /* writes= */ false);
    if (err != TC_OK) {
        if (!store__request_parks(s))
            store__respond_redirect(s, token, err, r, /* is_range= */ false);
        return;
    }
    if (req->consistent && store__defers_item_read(r, token, req))
        return;
    respond_get(s, r, token, req);
}

/* If the request id is known, respond from its entry, or wait for that entry if it is pending. */
static bool handle_retry(struct write_op *op) {
    const struct store_wait *pending =
        store_waits_find(&op->r->data.waits, op->req->request_id.data);
    if (pending) {
        store__defer_write_response(op->r, op->token, op->req, pending->index, pending->body);
        op->s->counters.repeats++;
        return true;
    }
    uint64_t group_id = 0,
             index = store_dedup_find(&op->r->data.dedup, op->req->request_id.data, &group_id);
    if (index == 0)
        return false;
    struct tc_blob *body = NULL;
    op->s->counters.repeats++;
    group_id = group_id ? group_id : op->r->group_id;
    if (op->s->options.readers > 0 && wal_read_blocks(op->s->wal, group_id, index))
        store__log_fetch_response(op->s, group_id, index, op->token, op->req->want,
                                  store__respond_write);
    else if (wal_read(op->s->wal, group_id, index, &body) != TC_OK)
        store__reply(op->s, op->token, TC_EUNKNOWN, NULL);
    else
        store__respond_write(op->s, op->token, index, tc_blob_slice(body), op->req->want);
    tc_blob_unref(body);
    return true;
}

/* Read the current item. Auxiliary rows are read first, because the item is borrowed from the
 * B-tree. */
static tc_err find_old(struct write_op *op) {
    struct tc_slice key = proto_slice(op->req->key);
    TC_TRY(store__capture_load(op->r));
    TC_TRY(store__admit_client(op->r, /* writes= */ true));
    TC_TRY(store__versioning_read(op->r, key, &op->versioning));
    if (store__derives(op->r))
        TC_TRY(store__derive_read(op->r, key, &op->derivation));
    if (op->derivation) {
        TC_TRY(store__txn_reserve(op->r, NULL, op->derivation));
        op->seen_index = op->derivation->seen_index;
    }
    return store__read_latest(op->r, key, &op->old, &op->seen_index);
}

/* Reject the write. If the reason depends on a pending entry, wait until that entry is applied. */
static void reject_write(struct write_op *op, tc_err err) {
    Tercet__Pb__ItemReply reply = TERCET__PB__ITEM_REPLY__INIT;
    reply.found = op->old.len > 0;
    if (reply.found)
        reply.old_bytes = (uint32_t)item_size_bytes(op->old);
    if (err == TC_ECONDITION && (op->req->want & TERCET__PB__ITEM_WANT__WANT_OLD_ON_FAILURE))
        reply.old_item = proto_bytes(op->old);
    if (err == TC_ELIMIT && op->derivation)
        reply.collection_bytes = op->derivation->write.collection_bytes;
    tc_buf_append_u8(&op->decision.message, 0);
    reply.message = (char *)op->decision.message.data;
    op->s->counters.conditions_failed += err == TC_ECONDITION;
    if (op->seen_index > op->r->data.applied.index)
        store__defer_rejection(op->r, op->token, op->seen_index, err, &reply);
    else
        store__reply(op->s, op->token, err, &reply.base);
}

/* Encode the item's own mutation followed by the derived ones and the version row. */
static struct store_encoded_write encode_derived(const struct write_op *op, struct entry_write *w,
                                                 const struct entry_mutation *own) {
    const struct index_derived *d = &op->derivation->derived;
    struct entry_mutation m[2 + INDEX_MUTATIONS_MAX];
    struct tc_buf answer = {0};
    m[0] = *own;
    memcpy(&m[1], d->mutations, d->count * sizeof m[0]);
    m[1 + d->count] = op->versioning.mutation;
    if (d->unit_count > 0 || index_schema_has_local(op->r->data.schema))
        index_write_result_encode(d, &answer);
    w->answer = tc_buf_slice(&answer);
    const struct store_encoded_write write =
        store__write_encode(&op->s->serve.body, w, m, 1 + d->count + op->versioning.count);
    tc_buf_deinit(&answer);
    return write;
}

static void add_change(const struct write_op *op, const struct entry_mutation *own,
                       struct entry_write *w) {
    const struct store_change_list changes = store__capture_begin(op->r);
    struct entry_change change = {.cause = ENTRY_BY_CLIENT,
                                  .old_image = op->old,
                                  .shares_old_item = w->has_old,
                                  .mutation = *own};
    if (TC_MUTANT("stream-old-image-ignores-pending") && !w->has_old)
        TC_IGNORE(store__read_applied(op->r, own->key, &change.old_image));
    store__capture_change(&changes, change);
    store__capture_finish(&changes, w);
}

static struct entry_mutation own_mutation(const struct write_op *op) {
    return (struct entry_mutation){op->decision.op, proto_slice(op->req->key),
                                   op->decision.new_item};
}

static struct store_encoded_write encode_write(const struct write_op *op) {
    struct entry_write w = {.hlc_ns = op->hlc_ns};
    memcpy(w.request_id, op->req->request_id.data, sizeof w.request_id);
    w.old_bytes = op->old_bytes;
    w.has_old = op->old.len > 0 && (op->req->want & TERCET__PB__ITEM_WANT__WANT_OLD);
    w.old_item = op->old;
    const struct entry_mutation m[2] = {own_mutation(op), op->versioning.mutation};
    add_change(op, m, &w);
    return op->derivation
               ? encode_derived(op, &w, m)
               : store__write_encode(&op->s->serve.body, &w, m, 1 + op->versioning.count);
}

static void charge_local(const struct write_op *op) {
    uint64_t bytes = store__derive_local_bytes(op->r, op->derivation);
    if (bytes > 0)
        store__admit_charge_write(op->r, bytes);
}

static void propose_write(struct write_op *op) {
    const struct store_encoded_write write = encode_write(op);
    struct tc_blob *body = write.body;
    uint64_t index = 0;
    tc_err err = store__write_propose(op->r, write, &index);
    if (err == TC_ELIMIT) { /* the item and its derived rows exceed one entry */
        store__respond_error(op->s, op->token, err,
                             TC_SLICE_LIT("Item size has exceeded the maximum allowed size"));
    } else if (err != TC_OK) {
        store__respond_redirect(op->s, op->token, err, op->r, /* is_range= */ false);
    } else {
        op->s->counters.writes++;
        store__admit_charge_write(op->r, max_u64(op->old_bytes, op->new_bytes));
        if (op->derivation)
            charge_local(op);
        store__defer_write_response(op->r, op->token, op->req, index, body);
        store__apply_add_pending(op->r, index, body);
    }
    tc_blob_unref(body);
}

static tc_err derive_rows(struct write_op *op) {
    const struct entry_mutation own = own_mutation(op);
    op->old_bytes = op->old.len ? item_size_bytes(op->old) : 0;
    op->new_bytes = own.op == ENTRY_PUT ? item_size_bytes(own.item) : 0;
    op->hlc_ns = store__hybrid_time_next(op->r);
    TC_TRY(store__versioning_decide(op->r, &own, op->old, op->hlc_ns, &op->versioning));
    if (op->derivation == NULL)
        return TC_OK;
    op->derivation->write.old_bytes = op->old_bytes;
    op->derivation->write.new_bytes = op->new_bytes;
    bool updated = op->req->op == TERCET__PB__ITEM_OP__ITEM_UPDATE;
    return store__derive(op->r, op->derivation, updated, op->old, op->decision.new_item, op->hlc_ns,
                         &op->decision.message);
}

/* Returns false if the write was rejected. */
static bool admit_write(const struct write_op *op) {
    tc_err err = store__admit_write(op->r, op->req->op == TERCET__PB__ITEM_OP__ITEM_DELETE);
    store__admit_note(op->r, op->req, /* write= */ true, err);
    if (err != TC_OK) {
        store__respond_redirect(op->s, op->token, err, op->r, /* is_range= */ false);
        return false;
    }
    if (store__aux_is_global(op->r)) { /* an index is written only by IndexRequest */
        store__respond_error(op->s, op->token, TC_EINVAL, TC_SLICE_EMPTY);
        return false;
    }
    return true;
}

static void write_op_run(struct write_op *op) {
    store__outbox_settle(op->r);
    if (!admit_write(op) || handle_retry(op))
        return;
    if (store__txn_may_have_locks(op->r) &&
        store__txn_is_locked(op->r, proto_slice(op->req->key))) {
        if (!store__request_parks(op->s))
            store__respond_redirect(op->s, op->token, TC_ECONFLICT, op->r, /* is_range= */ false);
        return;
    }
    tc_arena_reset(&op->s->scratch);
    tc_err err = find_old(op);
    if (err != TC_OK && store__request_parks(op->s)) {
        store__derive_prefetch(op->r, proto_slice(op->req->key));
        return;
    }
    if (err != TC_OK) {
        tc_err why = err == TC_EINVAL || err == TC_ENOMEM || err == TC_EEND ? err : TC_EUNAVAILABLE;
        store__respond_redirect(op->s, op->token, why, op->r, /* is_range= */ false);
        return;
    }
    err = store__condition_check(op->s, op->req, op->old);
    if (err == TC_EPENDING)
        return;
    if (err == TC_OK)
        err = store__decide(op->req, op->old, &op->s->scratch, &op->decision);
    if (err == TC_OK)
        err = derive_rows(op);
    if (err != TC_OK)
        reject_write(op, err);
    else
        propose_write(op);
}

void store__serve_item(struct store *s, uint64_t token, void *request) {
    const Tercet__Pb__ItemRequest *req = request;
    struct tc_buf message = {0};
    tc_err err = store__decide_check(req, &message);
    if (err != TC_OK) {
        store__respond_error(s, token, err, tc_buf_slice(&message));
        tc_buf_deinit(&message);
        return;
    }
    struct replica *r = store__find(s, req->group_id);
    err = store__admit_route(r, req->epoch, proto_slice(req->key));
    if (err != TC_OK) {
        r = store__seal_target(r, proto_slice(req->key), /* before= */ false);
        store__respond_redirect(s, token, err, r, /* is_range= */ false);
    } else if (req->op == TERCET__PB__ITEM_OP__ITEM_GET) {
        get_item(s, r, token, req);
    } else {
        struct write_op op = {.s = s, .r = r, .token = token, .req = req};
        write_op_run(&op);
        store__decision_deinit(&op.decision);
    }
}

void store_item_request_take(struct store *s, uint64_t token, Tercet__Pb__ItemRequest *req) {
    store__request_run_message_take(s, req->group_id, token, store__serve_item, &req->base,
                                    req->item.len + req->update.len);
}
