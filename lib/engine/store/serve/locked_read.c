#include "engine/store/serve/locked_read.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "core/key/key.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/request/respond.h"
#include "engine/store/txn/query.h"
#include "engine/store/txn/txn.h"
#include "proto/bytes.h"

enum {
    READ_MS = 2000, /* maximum time that a read waits for locks */
};

/* A transaction that was not committed when the read came may be told as if it was not there. */
static bool is_ignored(struct replica *r, struct tc_slice key, const struct txn_lock *lock) {
    const struct txn_ask *a = r->store->serve.retried_read;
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

static uint64_t newest_proposed(const struct replica *r) {
    return r->status.last.index + (r->group.proposals ? r->group.proposals->count : 0);
}

/* What a read met. */
struct sight {
    enum txn_sight sight;
    struct tc_slice key;
    struct txn_lock lock;
    uint64_t index;
};

/* The read, to be served later. NULL: it was refused. */
static struct txn_ask *keep_read(struct replica *r, uint64_t token, const ProtobufCMessage *req,
                                 bool is_range) {
    struct store *s = r->store;
    const struct txn_ask *before = s->serve.retried_read;
    struct txn_ask *a = store__txn_query_new(r, TXN_QUERY_READ);
    if (a == NULL) {
        store__answer_moved(s, token, TC_EBUSY, r, is_range);
        return NULL;
    }
    a->token = token;
    a->is_range = is_range;
    a->seen_index = before ? before->seen_index : newest_proposed(r);
    a->until_ns = before ? before->until_ns : store__now_ns(s) + READ_MS * (uint64_t)STORE_MS_NS;
    proto_append(&a->request, req);
    if (before) {
        memcpy(a->ignored, before->ignored, sizeof a->ignored);
        a->ignored_count = before->ignored_count;
    }
    return a;
}

static void defer(struct replica *r, const struct sight *met, uint64_t token,
                  const ProtobufCMessage *req, bool is_range) {
    if (met->sight == TXN_SIGHT_UNKNOWN) {
        store__answer_moved(r->store, token, TC_EUNAVAILABLE, r, is_range);
        return;
    }
    struct txn_ask *a = keep_read(r, token, req, is_range);
    if (a == NULL)
        return;
    tc_buf_append_slice(&a->key, met->key);
    if (met->sight == TXN_SIGHT_LOCKED) {
        TC_PROBE("txn: a read waits to hear what became of a transaction");
        store__txn_query_primary(r, a, &met->lock, TERCET__PB__TXN_STEP__TXN_STATUS);
        return;
    }
    TC_PROBE("txn: a read waits for a committed item to be applied");
    store__txn_query_remove(r->store, a);
    store__answer_read_again(r, token, a->seen_index, is_range, a);
}

/* While a page waited for one of its items, others may have been put in place by entries that are
 * not applied yet. */
static bool settle(struct replica *r, uint64_t token, const Tercet__Pb__RangeRequest *req) {
    const struct txn_ask *before = r->store->serve.retried_read;
    uint64_t index = newest_proposed(r);
    if (before == NULL || before->settled || index <= r->data.applied.index ||
        TC_MUTANT("page-waits-for-one-lock"))
        return false;
    struct txn_ask *a = keep_read(r, token, &req->base, /* is_range= */ true);
    if (a == NULL)
        return true;
    a->seen_index = index;
    a->settled = true;
    store__txn_query_remove(r->store, a);
    store__answer_read_again(r, token, index, /* is_range= */ true, a);
    return true;
}

static bool look(struct replica *r, struct tc_slice key, struct sight *met) {
    met->sight = store__txn_look(r, key, &met->lock, &met->index);
    met->key = key;
    return met->sight == TXN_SIGHT_UNKNOWN ||
           (met->sight == TXN_SIGHT_PENDING && r->store->serve.retried_read == NULL) ||
           (met->sight == TXN_SIGHT_LOCKED && !is_ignored(r, key, &met->lock));
}

bool store__txn_defers_item(struct replica *r, uint64_t token, const Tercet__Pb__ItemRequest *req) {
    struct sight met;
    if (!look(r, proto_slice(req->key), &met) || TC_MUTANT("strong-read-ignores-locks"))
        return false;
    defer(r, &met, token, &req->base, /* is_range= */ false);
    return true;
}

/* Return true if writing the item could change the result of the range request. The bounds of a
 * request on a local index are index keys, which share only the partition key's hash with the item.
 * A write may move the item into or out of the bounds, so its whole item collection counts. */
static bool affects_range(struct tc_slice key, const Tercet__Pb__RangeRequest *req) {
    struct tc_slice start = proto_slice(req->start);
    if (req->auxiliary && !TC_MUTANT("local-index-ignores-locks")) {
        key.len = key.len < STORE_KEY_HASH_BYTES ? key.len : STORE_KEY_HASH_BYTES;
        start.len = start.len < STORE_KEY_HASH_BYTES ? start.len : STORE_KEY_HASH_BYTES;
    }
    return key_in_range(key, start, proto_slice(req->end));
}

bool store__txn_defers_range(struct replica *r, uint64_t token,
                             const Tercet__Pb__RangeRequest *req) {
    const struct store_txn *t = store__txn_state(r);
    struct tc_buf own = {0};
    struct sight met = {.sight = TXN_SIGHT_UNKNOWN};
    size_t at = 0;
    struct tc_slice key;
    void *value;
    bool found = !t->locks_known;
    while (!found && tc_map_next(&t->locks, &at, &key, &value)) {
        if (!affects_range(key, req))
            continue;
        tc_buf_clear(&own);
        tc_buf_append_slice(&own, key); /* the map may forget it */
        found = look(r, tc_buf_slice(&own), &met);
    }
    if (found)
        defer(r, &met, token, &req->base, /* is_range= */ true);
    tc_buf_deinit(&own);
    return found || settle(r, token, req);
}

/* The request comes again, as if it had just arrived. */
void store__txn_read_again(struct store *s, struct txn_ask *a) {
    s->serve.retried_read = a;
    if (a->is_range) {
        Tercet__Pb__RangeRequest *m =
            tercet__pb__range_request__unpack(NULL, a->request.len, a->request.data);
        TC_ASSERT(m != NULL);
        store_range_request(s, a->token, m);
        tercet__pb__range_request__free_unpacked(m, NULL);
    } else {
        Tercet__Pb__ItemRequest *m =
            tercet__pb__item_request__unpack(NULL, a->request.len, a->request.data);
        TC_ASSERT(m != NULL);
        store_item_request(s, a->token, m);
        tercet__pb__item_request__free_unpacked(m, NULL);
    }
    s->serve.retried_read = NULL;
    store__txn_query_free(a);
}

static void refuse_read(struct store *s, struct txn_ask *a, struct replica *r, tc_err err) {
    store__answer_moved(s, a->token, err, r, a->is_range);
    store__txn_query_free(a);
}

/* Committed: the item is put in place first. Not: it is as if the lock was not there. */
static void read_answered(struct store *s, struct replica *r, struct txn_ask *a, tc_err err,
                          const Tercet__Pb__TxnReply *reply) {
    uint64_t index = 0;
    if (err != TC_OK || reply == NULL) {
        refuse_read(s, a, r, TC_EUNAVAILABLE);
        return;
    }
    bool committed = reply->outcome == TERCET__PB__TXN_OUTCOME__TXN_COMMITTED;
    if (committed)
        err = store__txn_query_resolve(r, a, /* commit= */ true, &index);
    if (err != TC_OK || store__now_ns(s) > a->until_ns ||
        (!committed && a->ignored_count == TXN_QUERY_IGNORED_MAX)) {
        refuse_read(s, a, r, TC_EBUSY);
        return;
    }
    if (!committed)
        memcpy(a->ignored[a->ignored_count++], a->txid, TXN_ID_BYTES);
    if (index < a->seen_index)
        index = a->seen_index;
    if (index > r->data.applied.index)
        store__answer_read_again(r, a->token, index, a->is_range, a);
    else
        store__txn_read_again(s, a);
}

void store_txn_done(struct store *s, uint64_t token, tc_err err,
                    const Tercet__Pb__TxnReply *reply) {
    struct txn_ask *a = store__txn_query_find(s, token);
    if (a == NULL)
        return;
    struct replica *r = store__find(s, a->group_id);
    bool leads = r && r->txn.leader && store__group_leads(r) && r->group.term_ballot == a->term;
    if (leads && reply)
        store__apply_hear_time(r, reply->hlc_ns);
    if (a->kind != TXN_QUERY_READ) {
        store__txn_recovery_response(s, leads ? r : NULL, a, err, reply);
        return;
    }
    store__txn_query_remove(s, a);
    if (leads)
        read_answered(s, r, a, err, reply);
    else
        refuse_read(s, a, r, TC_ENOTLEADER);
}
