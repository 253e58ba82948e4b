#include "engine/store/serve/deferred_read.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "core/key/key.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/replica/span.h"
#include "engine/store/request/capture.h"
#include "engine/store/request/respond.h"
#include "engine/store/serve/handlers.h"
#include "engine/store/txn/query.h"
#include "engine/store/txn/txn.h"
#include "proto/bytes.h"
#include "proto/checksum.h"

enum {
    READ_MS = 2000,                          /* maximum time that a read waits for locks */
    WAITS_MAX = STORE_WAITING_COUNT_MAX / 2, /* the rest is left to writes */
};

/* A read may ignore a transaction that was not committed when the read arrived. */
static bool is_ignored(struct replica *r, struct tc_slice key, const struct txn_lock *lock) {
    const struct txn_query *a = r->store->serve.retried_read;
    const struct txn_recovery_lock *note = tc_map_get(&r->txn.leader->locks, key);
    if (a == NULL)
        return false;
    if (note && note->since_ns > a->until_ns - READ_MS * (uint64_t)STORE_MS_NS)
        return true;
    for (size_t i = 0; i < a->ignored_count; i++)
        if (memcmp(a->ignored[i], lock->txid, TXN_ID_BYTES) == 0)
            return true;
    return false;
}

/* The lock that a read encountered. */
struct visibility {
    enum txn_visibility visibility;
    struct tc_slice key;
    struct txn_lock lock;
    uint64_t index;
};

/* Save the read so that it can run again. Returns NULL if it had to be rejected. */
static struct txn_query *keep_read(struct replica *r, uint64_t token, const ProtobufCMessage *req,
                                   bool is_range) {
    struct store *s = r->store;
    const struct txn_query *before = s->serve.retried_read;
    struct txn_query *a =
        r->data.waits.count < WAITS_MAX ? store__txn_query_new(r, TXN_QUERY_READ) : NULL;
    if (a == NULL) {
        store__respond_redirect(s, token, TC_EBUSY, r, is_range);
        return NULL;
    }
    a->token = token;
    a->is_range = is_range;
    a->seen_index = before ? before->seen_index : store__txn_last_proposed(r);
    a->until_ns = before ? before->until_ns : store__now_ns(s) + READ_MS * (uint64_t)STORE_MS_NS;
    proto_append(&a->request, req);
    if (before) {
        memcpy(a->ignored, before->ignored, sizeof a->ignored);
        a->ignored_count = before->ignored_count;
    }
    return a;
}

/* If the wait `settles` the read, no other lock holds it up, and it need not wait for entries
 * again. */
static void wait_for_proposed_entries(struct replica *r, uint64_t token,
                                      const ProtobufCMessage *req, bool is_range, bool settles) {
    struct txn_query *a = keep_read(r, token, req, is_range);
    if (a == NULL)
        return;
    a->seen_index = store__txn_last_proposed(r);
    a->settled = settles;
    store__txn_query_remove(r->store, a);
    store__defer_read(r, token, a->seen_index, is_range, a);
}

static void defer_read(struct replica *r, const struct visibility *met, uint64_t token,
                       const ProtobufCMessage *req, bool is_range) {
    if (met->visibility == TXN_ITEM_UNKNOWN) {
        if (!store__request_parks(r->store))
            store__respond_redirect(r->store, token, TC_EUNAVAILABLE, r, is_range);
        return;
    }
    if (met->visibility == TXN_ITEM_PENDING) {
        TC_PROBE("txn: a read waits for a committed item to be applied");
        wait_for_proposed_entries(r, token, req, is_range, /* settles= */ false);
        return;
    }
    struct txn_query *a = keep_read(r, token, req, is_range);
    if (a == NULL)
        return;
    TC_PROBE("txn: a read waits to hear what became of a transaction");
    tc_buf_append_slice(&a->key, met->key);
    store__txn_query_primary(r, a, &met->lock, TERCET__PB__TXN_STEP__TXN_STATUS);
}

/* While a range read waited for one lock, others may have been resolved by entries that are not
 * applied yet. Wait for those too. */
static bool wait_for_pending_entries(struct replica *r, uint64_t token,
                                     const Tercet__Pb__RangeRequest *req) {
    const struct txn_query *before = r->store->serve.retried_read;
    if (before == NULL || before->settled || store__txn_last_proposed(r) <= r->data.applied.index ||
        TC_MUTANT("page-waits-for-one-lock"))
        return false;
    wait_for_proposed_entries(r, token, &req->base, /* is_range= */ true, /* settles= */ true);
    return true;
}

static bool lock_blocks_read(struct replica *r, struct tc_slice key, struct visibility *met) {
    met->visibility = store__txn_visibility(r, key, &met->lock, &met->index);
    met->key = key;
    return met->visibility == TXN_ITEM_UNKNOWN ||
           (met->visibility == TXN_ITEM_PENDING && r->store->serve.retried_read == NULL) ||
           (met->visibility == TXN_ITEM_LOCKED && !is_ignored(r, key, &met->lock));
}

static bool lock_defers_item(struct replica *r, uint64_t token,
                             const Tercet__Pb__ItemRequest *req) {
    struct visibility met;
    if (!lock_blocks_read(r, proto_slice(req->key), &met) || TC_MUTANT("strong-read-ignores-locks"))
        return false;
    defer_read(r, &met, token, &req->base, /* is_range= */ false);
    return true;
}

/* Return true if writing the item could change the result of the range request. */
static bool affects_range(struct tc_slice key, const Tercet__Pb__RangeRequest *req) {
    if (req->auxiliary && !TC_MUTANT("local-index-ignores-locks"))
        return store__span_may_index(proto_slice(req->start), proto_slice(req->end), key);
    return key_in_range(key, proto_slice(req->start), proto_slice(req->end));
}

static bool lock_defers_range(struct replica *r, uint64_t token,
                              const Tercet__Pb__RangeRequest *req) {
    const struct store_txn *t = store__txn_state(r);
    struct tc_buf own = {0};
    struct visibility met = {.visibility = TXN_ITEM_UNKNOWN};
    size_t at = 0;
    struct tc_slice key;
    void *value;
    bool found = !t->locks_known;
    while (!found && tc_map_next(&t->locks, &at, &key, &value)) {
        if (!affects_range(key, req))
            continue;
        tc_buf_clear(&own);
        tc_buf_append_slice(&own, key); /* the lookup may remove the key from the map */
        found = lock_blocks_read(r, tc_buf_slice(&own), &met);
    }
    if (found)
        defer_read(r, &met, token, &req->base, /* is_range= */ true);
    tc_buf_deinit(&own);
    return found || wait_for_pending_entries(r, token, req);
}

/* Followers can apply an entry before the leader does, and streams read their logs. */
static bool may_trail_stream(const struct replica *r) {
    return r->status.commit > r->data.applied.index && r->store->serve.retried_read == NULL &&
           (r->request.capture.row != NULL || store__capture_is_pending(r)) &&
           !TC_MUTANT("strong-read-trails-stream");
}

/* The overlay of a blocked group lacks its pending writes. */
static bool may_have_pending_item(const struct replica *r, struct tc_slice key) {
    struct store_overlay_hit write;
    return r->group.blocked || store_overlay_get(&r->data.overlay, key, &write);
}

static bool may_have_pending_range(const struct replica *r, const Tercet__Pb__RangeRequest *req) {
    struct tc_slice key;
    void *write;
    for (size_t at = 0; tc_map_next(&r->data.overlay.keys, &at, &key, &write);)
        if (affects_range(key, req))
            return true;
    return r->group.blocked;
}

/* Locks come first. The next run ignores those that the leader has noted since this one, which
 * would include old locks that it had yet to load. */
bool store__defers_item_read(struct replica *r, uint64_t token,
                             const Tercet__Pb__ItemRequest *req) {
    if (store__txn_may_have_locks(r) && lock_defers_item(r, token, req))
        return true;
    if (!may_trail_stream(r) || !may_have_pending_item(r, proto_slice(req->key)))
        return false;
    wait_for_proposed_entries(r, token, &req->base, /* is_range= */ false, /* settles= */ true);
    return true;
}

bool store__defers_range_read(struct replica *r, uint64_t token,
                              const Tercet__Pb__RangeRequest *req) {
    if (store__txn_may_have_locks(r) && lock_defers_range(r, token, req))
        return true;
    if (!may_trail_stream(r) || !may_have_pending_range(r, req))
        return false;
    wait_for_proposed_entries(r, token, &req->base, /* is_range= */ true, /* settles= */ true);
    return true;
}

/* What the read has learned about locks is void if it was parked beyond the end of its term. */
static void run_again(struct store *s, uint64_t token, void *query) {
    const struct txn_query *a = query, *outer = s->serve.retried_read;
    const struct replica *r = store__find(s, a->group_id);
    ProtobufCMessage *req = proto_unpack(a->is_range ? &tercet__pb__range_request__descriptor
                                                     : &tercet__pb__item_request__descriptor,
                                         NULL, a->request.len, a->request.data);
    TC_ASSERT(req != NULL);
    s->serve.retried_read = r && r->group.term_ballot == a->term ? a : NULL;
    store__request_mark_resumed(s);
    if (proto_checksum_verify(req))
        (a->is_range ? store__serve_range : store__serve_item)(s, token, req);
    else
        store__respond_redirect(s, token, TC_ECORRUPT, NULL, a->is_range);
    s->serve.retried_read = outer;
    protobuf_c_message_free_unpacked(req, NULL);
}

static void drop_query(void *query) {
    store__txn_query_free(query);
}

void store__run_deferred_read(struct store *s, struct txn_query *a) {
    struct store_continuation again = {.run = run_again, .drop = drop_query, .state = a};
    store__request_run_take(s, a->group_id, a->token, again);
}

static void reject_read(struct store *s, struct txn_query *a, struct replica *r, tc_err err) {
    store__respond_redirect(s, a->token, err, r, a->is_range);
    store__txn_query_free(a);
}

/* If the transaction has committed, write its item before reading. Otherwise ignore the lock. */
static void on_status_response(struct store *s, struct replica *r, struct txn_query *a, tc_err err,
                               const Tercet__Pb__TxnReply *reply) {
    uint64_t index = 0;
    if (err != TC_OK || reply == NULL) {
        reject_read(s, a, r, TC_EUNAVAILABLE);
        return;
    }
    bool committed = reply->outcome == TERCET__PB__TXN_OUTCOME__TXN_COMMITTED;
    if (committed)
        err = store__txn_query_resolve(r, a, /* commit= */ true, &index);
    if (err != TC_OK || store__now_ns(s) > a->until_ns ||
        (!committed && a->ignored_count == TXN_QUERY_IGNORED_MAX)) {
        reject_read(s, a, r, TC_EBUSY);
        return;
    }
    if (!committed)
        memcpy(a->ignored[a->ignored_count++], a->txid, TXN_ID_BYTES);
    if (index < a->seen_index)
        index = a->seen_index;
    if (index > r->data.applied.index)
        store__defer_read(r, a->token, index, a->is_range, a);
    else
        store__run_deferred_read(s, a);
}

void store_txn_done(struct store *s, uint64_t token, tc_err err,
                    const Tercet__Pb__TxnReply *reply) {
    struct txn_query *a = store__txn_query_find(s, token);
    if (a == NULL)
        return;
    struct replica *r = store__find(s, a->group_id);
    bool leads = r && r->txn.leader && store__group_leads(r) && r->group.term_ballot == a->term;
    if (leads && reply)
        store__hybrid_time_observe(r, reply->hlc_ns);
    if (a->kind != TXN_QUERY_READ) {
        store__txn_recovery_response(s, leads ? r : NULL, a, err, reply);
        return;
    }
    store__txn_query_remove(s, a);
    if (leads)
        on_status_response(s, r, a, err, reply);
    else
        reject_read(s, a, r, TC_ENOTLEADER);
}
