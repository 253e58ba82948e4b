/* Questions to other groups: what became of a transaction whose coordinator is silent, or of one
 * that a strongly consistent read must know about; and whether all locks of an old outcome are
 * resolved, so that it may be forgotten. */
#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "core/key/key.h"
#include "engine/store/group/apply.h"
#include "engine/store/group/group.h"
#include "engine/store/replica/read.h"
#include "engine/store/request/respond.h"
#include "engine/store/txn/txn.h"
#include "proto/bytes.h"

#include <stdlib.h>

enum {
    AGAIN_MS = 1500, /* a home that could not be asked */
    TICK_MS = 500,
    ASKS_MAX = 1024, /* of a store, at a time */
    IGNORED_MAX = 64,
    HASH_BYTES = 8,    /* at the start of every storage key */
    READ_MS = 2000,    /* a read waits for no longer */
    MISSING_MAX = 100, /* each takes seconds: then the home's table is gone */
};

enum ask_kind {
    ASK_LOCK,    /* what became of it */
    ASK_READ,    /* the same, for a read that waits */
    ASK_OUTCOME, /* are its locks resolved? */
};

struct txn_ask {
    struct tc_list link;
    uint64_t id;
    enum ask_kind kind;
    uint64_t group_id;
    uint64_t term;
    uint8_t txid[TXN_ID_BYTES];
    struct tc_buf key; /* of the locked item, or of the outcome's row */
    uint64_t lock;
    size_t left; /* parts of an outcome without an answer */
    bool failed;
    bool gone; /* the table of one of them */
    /* the read */
    uint64_t token;
    bool is_range;
    uint64_t until_ns;
    uint64_t seen_index; /* the newest entry when it came: it must be applied first */
    bool settled;        /* once that is applied, nothing older than the read is locked */
    struct tc_buf request;
    uint8_t ignored[IGNORED_MAX][TXN_ID_BYTES]; /* known not to be committed when it came */
    size_t ignored_count;
};

static void ask_free(struct txn_ask *a) {
    tc_buf_deinit(&a->key);
    tc_buf_deinit(&a->request);
    free(a);
}

void store__txn_read_drop(struct txn_ask *ask_take) {
    if (ask_take)
        ask_free(ask_take);
}

static struct txn_ask *ask_new(struct replica *r, enum ask_kind kind) {
    struct store *s = r->store;
    if (s->txn_ask_count >= ASKS_MAX)
        return NULL;
    struct txn_ask *a = calloc(1, sizeof *a);
    TC_ASSERT(a != NULL);
    a->id = ++s->next_txn_ask;
    a->kind = kind;
    a->group_id = r->group_id;
    a->term = r->term_ballot;
    tc_list_push_back(&s->txn_asks, &a->link);
    s->txn_ask_count++;
    return a;
}

static void take_out(struct store *s, struct txn_ask *a) {
    tc_list_remove(&a->link);
    s->txn_ask_count--;
}

void store__txn_asks_deinit(struct store *s) {
    while (!tc_list_empty(&s->txn_asks)) {
        struct txn_ask *a = TC_CONTAINER(s->txn_asks.next, struct txn_ask, link);
        take_out(s, a);
        ask_free(a);
    }
}

/* ---- locks */

static void ask_home(struct replica *r, struct txn_ask *a, const struct txn_lock *lock,
                     Tercet__Pb__TxnStep step) {
    Tercet__Pb__TxnRequest req = TERCET__PB__TXN_REQUEST__INIT;
    Tercet__Pb__TxnPart part = TERCET__PB__TXN_PART__INIT, *list = &part;
    memcpy(a->txid, lock->txid, TXN_ID_BYTES);
    a->lock = lock->lock;
    req.step = step;
    req.txid = (ProtobufCBinaryData){TXN_ID_BYTES, (uint8_t *)(uintptr_t)lock->txid};
    req.token = (ProtobufCBinaryData){TXN_ID_BYTES, (uint8_t *)(uintptr_t)lock->token};
    req.home_table_id = lock->home_table_id;
    req.home_key = proto_bytes(lock->home_key);
    part.table_id = r->desc->partition->table_id;
    part.key = proto_bytes(tc_buf_slice(&a->key));
    part.lock = lock->lock;
    req.parts = &list;
    req.n_parts = 1;
    store__txn_send(r->store, a->id, lock->home_table_id, &req);
}

static tc_err resolve(struct replica *r, const struct txn_ask *a, bool commit,
                      uint64_t *ret_index) {
    const struct txn_part part = {r->desc->partition->table_id, tc_buf_slice(&a->key), a->lock};
    return store__txn_finish(r, a->txid, &part, commit, ret_index);
}

static void look_at_locks(struct replica *r, uint64_t now_ns) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&r->txn->locks, &at, &key, &value)) {
        struct txn_note *note = value;
        struct txn_lock lock;
        uint64_t index = 0;
        if (note->asked || now_ns < note->ask_ns)
            continue;
        struct txn_ask *a = ask_new(r, ASK_LOCK);
        if (a == NULL)
            return;
        tc_buf_append_slice(&a->key, key); /* the map may forget it */
        if (store__txn_find(r, tc_buf_slice(&a->key), &lock, &index) != TC_OK) {
            take_out(r->store, a);
            ask_free(a);
            continue;
        }
        TC_PROBE("txn: a lock is asked about, its coordinator is silent");
        note->asked = true;
        ask_home(r, a, &lock, TERCET__PB__TXN_STEP__TXN_FENCE);
        if (TC_MUTANT("old-lock-dropped")) /* it has lasted long enough */
            TC_IGNORE(resolve(r, a, /* commit= */ false, &index));
    }
}

/* Committed, and with this very lock of the item. */
static bool is_named(const struct replica *r, const struct txn_ask *a,
                     const Tercet__Pb__TxnReply *reply) {
    if (reply->outcome != TERCET__PB__TXN_OUTCOME__TXN_COMMITTED)
        return false;
    for (size_t i = 0; i < reply->n_parts; i++)
        if ((reply->parts[i]->lock == a->lock || TC_MUTANT("lock-without-identity")) &&
            reply->parts[i]->table_id == r->desc->partition->table_id &&
            tc_slice_eq(proto_slice(reply->parts[i]->key), tc_buf_slice(&a->key)))
            return true;
    return false;
}

static void lock_answered(struct replica *r, const struct txn_ask *a, tc_err err,
                          const Tercet__Pb__TxnReply *reply) {
    struct txn_note *note = tc_map_get(&r->txn->locks, tc_buf_slice(&a->key));
    uint64_t index = 0;
    bool gone = note && err == TC_ENOTFOUND && ++note->missing >= MISSING_MAX;
    if (note && err != TC_ENOTFOUND)
        note->missing = 0;
    if (gone || (err == TC_OK && reply))
        err = resolve(r, a, !gone && is_named(r, a, reply), &index);
    note = tc_map_get(&r->txn->locks, tc_buf_slice(&a->key));
    if (note)
        note->asked = false; /* if it is still there it is asked about again */
    if (note && err != TC_OK)
        note->ask_ns = store__now_ns(r->store) + AGAIN_MS * (uint64_t)STORE_MS_NS;
}

/* ---- reads */

/* A transaction that was not committed when the read came may be told as if it was not there. */
static bool is_ignored(struct replica *r, struct tc_slice key, const struct txn_lock *lock) {
    const struct txn_ask *a = r->store->txn_read;
    const struct txn_note *note = tc_map_get(&r->txn->locks, key);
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
    return r->status.last.index + (r->proposals ? r->proposals->count : 0);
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
    const struct txn_ask *before = s->txn_read;
    struct txn_ask *a = ask_new(r, ASK_READ);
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
        ask_home(r, a, &met->lock, TERCET__PB__TXN_STEP__TXN_STATUS);
        return;
    }
    TC_PROBE("txn: a read waits for a committed item to be applied");
    take_out(r->store, a);
    store__answer_read_again(r, token, a->seen_index, is_range, a);
}

/* While a page waited for one of its items, others may have been put in place by entries that are
 * not applied yet. */
static bool settle(struct replica *r, uint64_t token, const Tercet__Pb__RangeRequest *req) {
    const struct txn_ask *before = r->store->txn_read;
    uint64_t index = newest_proposed(r);
    if (before == NULL || before->settled || index <= r->applied.index ||
        TC_MUTANT("page-waits-for-one-lock"))
        return false;
    struct txn_ask *a = keep_read(r, token, &req->base, /* is_range= */ true);
    if (a == NULL)
        return true;
    a->seen_index = index;
    a->settled = true;
    take_out(r->store, a);
    store__answer_read_again(r, token, index, /* is_range= */ true, a);
    return true;
}

static bool look(struct replica *r, struct tc_slice key, struct sight *met) {
    met->sight = store__txn_look(r, key, &met->lock, &met->index);
    met->key = key;
    return met->sight == TXN_SIGHT_UNKNOWN ||
           (met->sight == TXN_SIGHT_PENDING && r->store->txn_read == NULL) ||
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
        key.len = key.len < HASH_BYTES ? key.len : HASH_BYTES;
        start.len = start.len < HASH_BYTES ? start.len : HASH_BYTES;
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
    s->txn_read = a;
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
    s->txn_read = NULL;
    ask_free(a);
}

static void refuse_read(struct store *s, struct txn_ask *a, struct replica *r, tc_err err) {
    store__answer_moved(s, a->token, err, r, a->is_range);
    ask_free(a);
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
        err = resolve(r, a, /* commit= */ true, &index);
    if (err != TC_OK || store__now_ns(s) > a->until_ns ||
        (!committed && a->ignored_count == IGNORED_MAX)) {
        refuse_read(s, a, r, TC_EBUSY);
        return;
    }
    if (!committed)
        memcpy(a->ignored[a->ignored_count++], a->txid, TXN_ID_BYTES);
    if (index < a->seen_index)
        index = a->seen_index;
    if (index > r->applied.index)
        store__answer_read_again(r, a->token, index, a->is_range, a);
    else
        store__txn_read_again(s, a);
}

/* ---- outcomes */

void store__txn_ask_parts(struct replica *r, struct tc_slice row_key, const struct txn_outcome *o) {
    bool busy = r->store->txn_ask_count >= ASKS_MAX / 2; /* the rest is for who waits */
    struct txn_ask *a = busy ? NULL : ask_new(r, ASK_OUTCOME);
    if (a == NULL)
        return;
    tc_buf_append_slice(&a->key, row_key);
    a->left = o->part_count;
    for (size_t i = 0; i < o->part_count; i++) {
        Tercet__Pb__TxnRequest req = TERCET__PB__TXN_REQUEST__INIT;
        Tercet__Pb__TxnPart part = TERCET__PB__TXN_PART__INIT, *list = &part;
        req.step = TERCET__PB__TXN_STEP__TXN_FINISH;
        req.commit = true;
        req.txid = req.token = (ProtobufCBinaryData){TXN_ID_BYTES, (uint8_t *)(uintptr_t)o->txid};
        req.home_key = proto_bytes(index_key_home(row_key));
        part.table_id = o->parts[i].table_id;
        part.key = proto_bytes(o->parts[i].key);
        part.lock = o->parts[i].lock;
        req.parts = &list;
        req.n_parts = 1;
        store__txn_send(r->store, a->id, part.table_id, &req);
    }
}

static bool outcome_answered(struct replica *r, struct txn_ask *a, tc_err err) {
    a->gone = a->gone || err == TC_ENOTFOUND;
    a->failed = a->failed || (err != TC_OK && err != TC_ENOTFOUND);
    if (--a->left > 0)
        return false;
    if (!a->failed)
        store__txn_confirmed(r, tc_buf_slice(&a->key), a->gone);
    return true;
}

/* ---- when */

/* Locks and outcomes that a new leader inherits; in doubt there are some. */
static bool has_rows(struct replica *r) {
    struct btree_cursor c;
    struct tc_buf from = {0}, to = {0}, unused = {0};
    index_kind_range(INDEX_KIND_LOCK, &from, &unused);
    index_kind_range(INDEX_KIND_OUTCOME, &unused, &to);
    btree_cursor_init(&c, r->tree);
    tc_err err = btree_cursor_seek(&c, BTREE_GE, tc_buf_slice(&from));
    bool found =
        err == TC_OK ? tc_slice_cmp(tc_buf_slice(&c.key), tc_buf_slice(&to)) < 0 : err != TC_EEND;
    btree_cursor_deinit(&c);
    tc_buf_deinit(&from);
    tc_buf_deinit(&to);
    tc_buf_deinit(&unused);
    return found;
}

void store__txn_tick(struct replica *r, uint64_t now_ns) {
    struct store_txn *t = r->txn;
    if (r->aux.count > 0 && r->txn_term != r->term_ballot && store__group_leads(r)) {
        r->txn_term = r->term_ballot;
        if (t || has_rows(r))
            t = store__txn_state(r);
    }
    if (t == NULL || now_ns < t->tick_ns || !store__group_leads(r))
        return;
    t = store__txn_state(r);
    t->tick_ns = now_ns + (uint64_t)TICK_MS * STORE_MS_NS;
    if (!TC_MUTANT("token-never-expires"))
        txn_passes_tick(&t->passes, now_ns);
    if (t->locks.count > 0)
        look_at_locks(r, now_ns);
    store__txn_sweep(r, now_ns);
}

void store_txn_done(struct store *s, uint64_t token, tc_err err,
                    const Tercet__Pb__TxnReply *reply) {
    struct tc_list *at = s->txn_asks.next;
    while (at != &s->txn_asks && TC_CONTAINER(at, struct txn_ask, link)->id != token)
        at = at->next;
    if (at == &s->txn_asks)
        return;
    struct txn_ask *a = TC_CONTAINER(at, struct txn_ask, link);
    struct replica *r = store__find(s, a->group_id);
    bool leads = r && r->txn && store__group_leads(r) && r->term_ballot == a->term;
    if (leads && reply)
        store__apply_hear_time(r, reply->hlc_ns);
    if (a->kind == ASK_READ) {
        take_out(s, a);
        if (leads)
            read_answered(s, r, a, err, reply);
        else
            refuse_read(s, a, r, TC_ENOTLEADER);
        return;
    }
    if (a->kind == ASK_LOCK && leads)
        lock_answered(r, a, err, reply);
    if (a->kind == ASK_OUTCOME && leads && !outcome_answered(r, a, err))
        return;
    if (a->kind == ASK_OUTCOME && !leads && --a->left > 0)
        return;
    take_out(s, a);
    ask_free(a);
}
