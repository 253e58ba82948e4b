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

#include "core/txn/recovery.h"
#include "core/txn/txn.h"
#include "engine/store/store_private.h"

enum {
    STORE_TXN_LEVEL = 2,       /* of formats, from which on there are transactions */
    STORE_TXN_CLAIM_LEVEL = 3, /* format level from which tokens are claimed */
    STORE_TXN_BUCKETS = 256,
    STORE_TXN_SHOWN_MAX = 16, /* locks that a leader tells of */
};

struct store_txn {
    uint64_t term;
    struct txn_passes passes;
    struct tc_map locks; /* base key -> struct txn_recovery_lock; a row may be gone already */
    bool locks_known;    /* false: the rows could not be read, so any key may be locked */
    struct txn_watch {
        bool on;
        uint64_t floor; /* what changed up to this index is not known */
        uint64_t last[STORE_TXN_BUCKETS];
    } watch;
    struct txn_recovery recovery;
};

/* ---- locks.c */

/* This leader's memory in the present term, made if need be. */
struct store_txn *store__txn_state(struct replica *r);
void store__txn_free(struct replica *r);
/* A lock was proposed. */
void store__txn_lock(struct replica *r, struct tc_slice key);
/* The newest lock of an item; ret_index as in store__read_latest.
 *   Errors   TC_ENOTFOUND  it has none; TC_EUNAVAILABLE  that is not known */
TC_MUST_USE tc_err store__txn_find(struct replica *r, struct tc_slice key,
                                   struct txn_lock *ret_lock, uint64_t *ret_index);
/* The key is locked by a transaction, or may be: for every write that is none. Cheap. */
static inline bool store__txn_may_have_locks(const struct replica *r) {
    return __builtin_expect(r->txn.leader != NULL || r->data.aux.count > 0, 0);
}
bool store__txn_is_locked(struct replica *r, struct tc_slice key);
/* What a read meets that must see every answered write. */
enum txn_visibility {
    TXN_ITEM_CLEAR,
    TXN_ITEM_LOCKED,  /* the item may have been written: its home knows */
    TXN_ITEM_PENDING, /* the lock was resolved, by an entry that is not applied yet */
    TXN_ITEM_UNKNOWN, /* the lock cannot be read */
};
enum txn_visibility store__txn_visibility(struct replica *r, struct tc_slice key,
                                          struct txn_lock *ret_lock, uint64_t *ret_index);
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
 *   Errors   those of store__read_latest */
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

/* ---- recover.c: the driver of the recovery state machine (core/txn/recovery.h) */

struct txn_query;
/* Query old locks and delete expired outcomes, if the replica leads. */
void store__txn_tick(struct replica *r, uint64_t now_ns);
/* Process a response to a recovery query, and free the query after its last response. `r` is NULL
 * if the term that sent the query has ended. */
void store__txn_recovery_response(struct store *s, struct replica *r, struct txn_query *a,
                                  tc_err err, const Tercet__Pb__TxnReply *reply);

/* ---- check.c: each returns the violated invariant, or NULL */

const char *store__txn_check(const struct replica *r);
const char *store__txn_check_queries(const struct store *s);

#endif
