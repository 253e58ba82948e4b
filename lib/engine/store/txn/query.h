/* Tracks the transaction queries that a leader has sent to other groups as STORE_TXN effects and
 * that are still waiting for a response. */
#ifndef TC_ENGINE_STORE_TXN_QUERY_H
#define TC_ENGINE_STORE_TXN_QUERY_H

#include "core/txn/recovery.h"
#include "engine/store/store_private.h"

enum {
    TXN_QUERIES_MAX = 1024, /* outstanding queries per store */
    TXN_QUERY_IGNORED_MAX = 64,
};

enum txn_query_kind {
    TXN_QUERY_LOCK,    /* recovery: fence the transaction of an old lock and get its outcome */
    TXN_QUERY_READ,    /* get the outcome for a strongly consistent read that met a lock */
    TXN_QUERY_OUTCOME, /* recovery: finish all parts of an expired outcome */
    TXN_QUERY_CLOSE,   /* finish one part of an outcome before the table is deleted */
};

struct txn_query {
    struct tc_list link;
    uint64_t id; /* token of the effect */
    enum txn_query_kind kind;
    uint64_t group_id;
    uint64_t term;
    uint8_t txid[TXN_ID_BYTES];
    struct tc_buf key; /* of the locked item, or of the outcome row */
    uint64_t lock;
    struct txn_recovery_parts parts; /* TXN_QUERY_OUTCOME only */
    uint64_t table_id;               /* TXN_QUERY_CLOSE only: the table of the part */

    /* The remaining fields are for TXN_QUERY_READ only. */
    uint64_t token;
    bool is_range;
    uint64_t until_ns;   /* deadline of the read */
    uint64_t seen_index; /* last entry when the read arrived; it must be applied first */
    bool settled;        /* once seen_index is applied, no lock older than the read remains */
    struct tc_buf request;
    uint8_t ignored[TXN_QUERY_IGNORED_MAX]
                   [TXN_ID_BYTES]; /* transactions that were uncommitted on arrival */
    size_t ignored_count;
};

/* Register a query for the replica's current term. Returns NULL if too many are outstanding. */
struct txn_query *store__txn_query_new(struct replica *r, enum txn_query_kind kind);
/* Return the outstanding query with this id, or NULL. */
struct txn_query *store__txn_query_find(const struct store *s, uint64_t id);
/* Unregister a query without freeing it. */
void store__txn_query_remove(struct store *s, struct txn_query *a);
/* Free a query that is not, or no longer, registered. NULL is a no-op. */
void store__txn_query_free(struct txn_query *a);
void store__txn_queries_deinit(struct store *s);

/* Ask the transaction's primary partition about the lock on a->key, by sending it a FENCE or
 * STATUS step. */
void store__txn_query_primary(struct replica *r, struct txn_query *a, const struct txn_lock *lock,
                              Tercet__Pb__TxnStep step);
/* Send FINISH for one part of the outcome that is stored under row_key. */
void store__txn_query_finish(struct replica *r, const struct txn_query *a, struct tc_slice row_key,
                             const struct txn_outcome *o, size_t part_index);
/* Resolve the lock that the query is about; see store__txn_finish. */
TC_MUST_USE tc_err store__txn_query_resolve(struct replica *r, const struct txn_query *a,
                                            bool commit, uint64_t *ret_index);

#endif
