/* store__txn: a group's part in transactions (docs/internals/protocols/transactions.md).
 *
 * Locks and outcomes are rows of the B-tree (core/txn), written by ordinary entries. What stands
 * here is a leader's memory of them: which keys are locked, who may still decide, and which items
 * changed of late. It begins anew with each term, from the rows.
 *
 * A row that cannot be read is never taken for one that is not there: the answer is
 * TC_EUNAVAILABLE, and whoever asked does so again.
 */
#ifndef TC_ENGINE_STORE_TXN_TXN_H
#define TC_ENGINE_STORE_TXN_TXN_H

#include "core/txn/txn.h"
#include "engine/store/store_private.h"

enum {
    STORE_TXN_LEVEL = 2,       /* of formats, from which on there are transactions */
    STORE_TXN_CLAIM_LEVEL = 3, /* format level from which tokens are claimed */
    STORE_TXN_BUCKETS = 256,
    STORE_TXN_SHOWN_MAX = 16,       /* locks that a leader tells of */
    STORE_TXN_OUTCOME_MINUTES = 10, /* minimum retention of an outcome */
    STORE_TXN_CLAIM_MINUTES = 11,   /* longer, because a claim is written before the commit */
    STORE_TXN_MARKS = STORE_TXN_CLAIM_MINUTES + 1,
};

/* A lock as its leader knows it. */
struct txn_note {
    uint64_t since_ns;
    uint64_t ask_ns;  /* its home is asked from then on */
    bool asked;       /* its home is being asked what became of it */
    uint32_t missing; /* how often in a row there was no home */
};

struct store_txn {
    uint64_t term;
    struct txn_passes passes;
    struct tc_map locks; /* base key -> struct txn_note; a row may be gone already */
    bool locks_known;    /* false: the rows could not be read, so any key may be locked */
    struct txn_watch {
        bool on;
        uint64_t floor; /* what changed up to this index is not known */
        uint64_t last[STORE_TXN_BUCKETS];
    } watch;
    uint64_t tick_ns;
    uint64_t mark_ns;
    uint64_t swept_ns;
    struct tc_buf swept_to;          /* the next outcome row; empty: from the beginning */
    uint64_t marks[STORE_TXN_MARKS]; /* hybrid time at each minute of the term, the newest first */
    struct tc_buf confirmed;         /* rows to be forgotten: u32 length and key of each */
    size_t confirmed_count;
    struct tc_map gone; /* outcome row -> how often in a row a table of its locks was gone */
};

/* ---- locks.c */

/* This leader's memory in the present term, made if need be. */
struct store_txn *store__txn_state(struct replica *r);
void store__txn_free(struct replica *r);
/* A lock was proposed. */
void store__txn_lock(struct replica *r, struct tc_slice key);
/* The newest lock of an item; ret_index as in store__newest.
 *   Errors   TC_ENOTFOUND  it has none; TC_EUNAVAILABLE  that is not known */
TC_MUST_USE tc_err store__txn_find(struct replica *r, struct tc_slice key,
                                   struct txn_lock *ret_lock, uint64_t *ret_index);
/* The key is locked by a transaction, or may be: for every write that is none. Cheap. */
static inline bool store__txn_may_lock(const struct replica *r) {
    return __builtin_expect(r->txn != NULL || r->aux.count > 0, 0);
}
bool store__txn_is_locked(struct replica *r, struct tc_slice key);
/* What a read meets that must see every answered write. */
enum txn_sight {
    TXN_SIGHT_CLEAR,
    TXN_SIGHT_LOCKED,  /* the item may have been written: its home knows */
    TXN_SIGHT_PENDING, /* the lock was resolved, by an entry that is not applied yet */
    TXN_SIGHT_UNKNOWN, /* the lock cannot be read */
};
enum txn_sight store__txn_look(struct replica *r, struct tc_slice key, struct txn_lock *ret_lock,
                               uint64_t *ret_index);
/* A mutation was applied; r->txn is not NULL. */
void store__txn_applied(struct replica *r, const struct entry_mutation *m, uint64_t index);

/* ---- entry.c: one entry with any number of items */

struct store_derivation;

struct txn_entry {
    struct replica *r;
    uint64_t hlc_ns;
    uint64_t seen_index; /* newest pending entry that something was read from */
    const struct store_derivation *derivation; /* of the last item; NULL: nothing follows from it */
    struct entry_mutation *m;
    size_t count;
    /* Set before adding items to store those that violate an index's key schema, instead of failing
     * with TC_EINVAL. They are left out of that index only (index_write.allow_violations). */
    bool allow_violations;
};

/* In the store's scratch memory, which is reset. TC_ENOMEM. */
TC_MUST_USE tc_err store__txn_entry(struct replica *r, struct txn_entry *ret_entry);
TC_MUST_USE tc_err store__txn_entry_row(struct txn_entry *e, enum entry_op op, struct tc_buf *key,
                                        struct tc_buf *value);
/* Put or delete (empty) an item, with all its derived rows. Set `forced` when committing a prepared
 * write: it skips the item collection and outbox limits. */
TC_MUST_USE tc_err store__txn_entry_item(struct txn_entry *e, struct tc_slice key,
                                         struct tc_slice item, bool updated, bool forced,
                                         struct tc_buf *message);
/* TC_ELIMIT: too much for one entry. */
TC_MUST_USE tc_err store__txn_entry_propose(struct txn_entry *e, uint64_t *ret_index);

/* ---- reserve.c */

/* Lower the bound of d's item collection by what its prepared items will grow by. After
 * store__derive_read, before the item is read. e: locks that are not proposed yet; may be NULL.
 *   Errors   those of store__newest */
TC_MUST_USE tc_err store__txn_reserve(struct replica *r, const struct txn_entry *e,
                                      struct store_derivation *d);

/* ---- finish.c */

/* Resolve one lock. ret_index: of the entry, pending or not; 0: there was no such lock. */
TC_MUST_USE tc_err store__txn_finish(struct replica *r, const uint8_t txid[TXN_ID_BYTES],
                                     const struct txn_part *part, bool commit, uint64_t *ret_index);

/* ---- report.c */

/* It leads, and locks wait for their transactions. */
bool store__txn_has_locks(const struct replica *r);

/* What a replica's info points to. */
struct txn_report {
    Tercet__Pb__TxnLockInfo rows[STORE_TXN_SHOWN_MAX];
    Tercet__Pb__TxnLockInfo *list[STORE_TXN_SHOWN_MAX];
};
void store__txn_fill(const struct replica *r, struct txn_report *report,
                     Tercet__Pb__ReplicaInfo *info);

/* ---- sweep.c: old outcomes are forgotten */

void store__txn_sweep(struct replica *r, uint64_t now_ns);
/* All locks of the outcome in this row are resolved. gone: ... of those whose table is there. */
void store__txn_confirmed(struct replica *r, struct tc_slice row_key, bool gone);

/* ---- recover.c: what a dead coordinator left */

/* Then store__txn_confirmed; not now if too much is being asked. */
void store__txn_ask_parts(struct replica *r, struct tc_slice row_key, const struct txn_outcome *o);
void store__txn_tick(struct replica *r, uint64_t now_ns);
/* A strongly consistent read meets items that a transaction may have written: true: it is served
 * when that is known. */
bool store__txn_defers_item(struct replica *r, uint64_t token, const Tercet__Pb__ItemRequest *req);
bool store__txn_defers_range(struct replica *r, uint64_t token,
                             const Tercet__Pb__RangeRequest *req);
struct txn_ask;
/* Takes what store__answer_read_again was given. */
void store__txn_read_again(struct store *s, struct txn_ask *ask_take);
/* It was answered otherwise; NULL is a no-op. */
void store__txn_read_drop(struct txn_ask *ask_take);
void store__txn_asks_deinit(struct store *s);

#endif
