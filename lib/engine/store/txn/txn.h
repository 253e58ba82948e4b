/* A group's role in transactions (docs/internals/protocols/transactions.md).
 *
 * Locks and outcomes are stored as B-tree rows (core/txn), and are written by ordinary log
 * entries. In memory, the leader tracks which keys are locked, which fencing tokens are valid,
 * and which items have changed recently. It rebuilds that state from the rows in each term.
 *
 * An unreadable row is never treated as missing: the request fails with TC_EUNAVAILABLE, and the
 * caller retries. The functions below report a deferred read in the same way, so their callers ask
 * whether the request parks (request/park.h).
 */
#ifndef TC_ENGINE_STORE_TXN_TXN_H
#define TC_ENGINE_STORE_TXN_TXN_H

#include "core/txn/recovery.h"
#include "core/txn/txn.h"
#include "engine/store/request/capture.h"
#include "engine/store/store_private.h"

enum {
    STORE_TXN_BUCKETS = 256,
    STORE_TXN_SHOWN_MAX = 16, /* locks listed in NodeInfo */
};

struct store_txn {
    uint64_t term;
    struct txn_fencing passes;
    struct tc_map locks;      /* item key -> struct txn_recovery_lock; may list resolved locks */
    bool locks_known;         /* false: the rows could not be read, so any key may be locked */
    uint64_t large_before_ns; /* only locks that were noted before this time can be large */
    struct txn_watch {
        bool on;
        uint64_t floor; /* changes up to this index were not tracked */
        uint64_t last[STORE_TXN_BUCKETS];
    } watch;
    struct txn_recovery recovery;
    struct tc_map admitted;      /* txid -> time until which its steps are not throttled */
    uint64_t outcome_index;      /* no applied entry after this one has written an outcome */
    struct txn_closing *closing; /* NULL unless the table is being deleted; see close.h */
};

/* ---- locks.c */

/* Return the leader's transaction state for the current term, creating it if needed. */
struct store_txn *store__txn_state(struct replica *r);
void store__txn_free(struct replica *r);
/* Record that the key is locked, or that a lock on it was proposed. */
void store__txn_lock(struct replica *r, struct tc_slice key);
/* Record that the latest lock may be large: its FINISH may have no room for an old image. */
void store__txn_note_large_lock(struct replica *r);
/* Return false if the leader certainly has no large lock. Reads nothing. */
bool store__txn_may_have_large_lock(const struct replica *r);
/* Return false if the leader certainly has no applied lock from before its current schema. Reads
 * nothing. */
bool store__txn_may_have_lock_of_old_schema(const struct replica *r);
/* Make sure that the leader knows whether it has locks. Errors: TC_EUNAVAILABLE */
TC_MUST_USE tc_err store__txn_load_locks(struct replica *r);
/* Return the time of the oldest applied lock, as global_settled_ns takes it. Reads nothing. */
uint64_t store__txn_oldest_lock_ns(const struct replica *r);
/* Read the latest lock of an item. ret_index is as for store__read_latest.
 *   Errors   TC_ENOTFOUND (not locked), TC_EUNAVAILABLE (the lock cannot be read) */
TC_MUST_USE tc_err store__txn_find(struct replica *r, struct tc_slice key,
                                   struct txn_lock *ret_lock, uint64_t *ret_index);
/* Return false if the group certainly has no locks. Cheap enough for every request. */
static inline bool store__txn_may_have_locks(const struct replica *r) {
    return __builtin_expect(r->txn.leader != NULL || r->data.aux.count > 0, 0);
}
/* Return the index of the last entry that the leader has proposed or queued. */
static inline uint64_t store__txn_last_proposed(const struct replica *r) {
    return r->status.last.index + (r->group.proposals ? r->group.proposals->count : 0);
}
bool store__txn_is_locked(struct replica *r, struct tc_slice key);
/* How an item's lock affects a strongly consistent read. */
enum txn_visibility {
    TXN_ITEM_CLEAR,
    TXN_ITEM_LOCKED,  /* the item may have been written; the primary partition knows */
    TXN_ITEM_PENDING, /* the lock was resolved, by an entry that is not applied yet */
    TXN_ITEM_UNKNOWN, /* the lock cannot be read */
};
enum txn_visibility store__txn_visibility(struct replica *r, struct tc_slice key,
                                          struct txn_lock *ret_lock, uint64_t *ret_index);
/* Update the state after a mutation was applied. r->txn.leader must not be NULL. */
void store__txn_applied(struct replica *r, const struct entry_mutation *m, uint64_t index);

/* ---- steps.c */

/* Forget the admitted attempts that must have ended. */
void store__txn_expire_admitted(struct store_txn *t, uint64_t now_ns);

/* ---- entry.c: one entry with any number of items */

struct store_derivation;

struct txn_entry {
    struct replica *r;
    uint64_t hlc_ns;
    uint64_t seen_index;                       /* latest pending entry that was read from */
    const struct store_derivation *derivation; /* of the last item; NULL: no derived rows */
    struct entry_mutation *m;
    size_t count;
    /* If set, an item that violates an index's key schema is stored instead of failing with
     * TC_EINVAL. The item is left out of that index only (index_write.allow_violations). Set
     * this flag before adding items. */
    bool allow_violations;
    bool omits_changes; /* the items that are added make no stream records */
    /* ENTRY_BY_CLIENT unless the caller changes it. With ENTRY_BY_REPLICATION, the items get no
     * local version. */
    enum entry_change_cause cause;
    uint64_t version_ns; /* the time for local versions; hlc_ns unless the caller changes it */
    struct store_change_list changes;
    size_t item_bytes; /* of the last item's mutations */
    size_t old_bytes;  /* of its old image, wanted or not */
};

/* Reset the store's scratch arena and start an entry in it.
 *   Errors   TC_ENOMEM, those of store__capture_load and store__replication_load */
TC_MUST_USE tc_err store__txn_entry(struct replica *r, struct txn_entry *ret_entry);
/* Call this before each item of a request that has several (request/scratch.h).
 *   Errors   TC_ELIMIT  the request must be divided */
TC_MUST_USE tc_err store__txn_entry_check_room(const struct txn_entry *e);
TC_MUST_USE tc_err store__txn_entry_row(struct txn_entry *e, enum entry_op op, struct tc_buf *key,
                                        struct tc_buf *value);
/* Put an item, or delete it if `item` is empty, together with all its derived rows. Set `forced`
 * when committing a prepared write, to skip the item collection and outbox limits. */
TC_MUST_USE tc_err store__txn_entry_item(struct txn_entry *e, struct tc_slice key,
                                         struct tc_slice item, bool updated, bool forced,
                                         struct tc_buf *message);
/* Add the version row of the last item. The version zero deletes the row. */
TC_MUST_USE tc_err store__txn_entry_version(struct txn_entry *e, struct tc_slice key,
                                            struct global_version version);
/* Propose the entry. Fails with TC_ELIMIT if it is too large. */
TC_MUST_USE tc_err store__txn_entry_propose(struct txn_entry *e, uint64_t *ret_index);
/* Propose a write that must not be rejected. An entry that is too large must have only one item,
 * whose change then goes without the old image. */
TC_MUST_USE tc_err store__txn_entry_propose_forced(struct txn_entry *e, uint64_t *ret_index);

/* ---- reserve.c */

/* Reserve room in the item collection for writes that transactions have prepared. The collection's
 * size limit in `d` is lowered by the number of bytes that those writes will add. Call this after
 * store__derive_read and before reading the item. `e` is the entry being built, whose locks are not
 * proposed yet. It may be NULL.
 *   Errors   those of store__read_latest */
TC_MUST_USE tc_err store__txn_reserve(struct replica *r, const struct txn_entry *e,
                                      struct store_derivation *d);

/* ---- finish.c */

/* Commit or abort one lock. `ret_index` is set to the index of the entry that must be applied
 * before the result is certain, or to 0 if there is no such entry. */
TC_MUST_USE tc_err store__txn_finish(struct replica *r, const uint8_t txid[TXN_ID_BYTES],
                                     const struct txn_part *part, bool commit, uint64_t *ret_index);

/* ---- report.c */

/* Return true if the replica leads and has unresolved locks. */
bool store__txn_has_locks(const struct replica *r);

/* Backing memory for the lock list in a ReplicaInfo. */
struct txn_report {
    Tercet__Pb__TxnLockInfo rows[STORE_TXN_SHOWN_MAX];
    Tercet__Pb__TxnLockInfo *list[STORE_TXN_SHOWN_MAX];
};
void store__txn_fill(const struct replica *r, struct txn_report *report,
                     Tercet__Pb__ReplicaInfo *info);

/* ---- recover.c: the driver of the recovery state machine (core/txn/recovery.h) */

struct txn_query;
/* Visit the outcome rows after the key in `cursor`, or all if it is empty, until `visit` returns
 * false. `o` is NULL if the row is damaged. `visit` may change the cursor.
 *   Errors   TC_EEND (no row is left), TC_EPENDING (a read was deferred), those of the B-tree */
typedef bool txn_visit_outcome(void *user, struct tc_slice key, const struct txn_outcome *o);
TC_MUST_USE tc_err store__txn_visit_outcomes(struct replica *r, const struct tc_buf *cursor,
                                             txn_visit_outcome *visit, void *user);
/* If the replica leads, query the outcome of transactions with old locks, and delete expired
 * outcomes. */
void store__txn_tick(struct replica *r, uint64_t now_ns);
/* Process a response to a recovery query, and free the query after its last response. `r` is NULL
 * if the term that sent the query has ended. */
void store__txn_recovery_response(struct store *s, struct replica *r, struct txn_query *a,
                                  tc_err err, const Tercet__Pb__TxnReply *reply);

/* ---- check.c: each returns the violated invariant, or NULL */

const char *store__txn_check(const struct replica *r);
const char *store__txn_check_queries(const struct store *s);

#endif
