/* Transaction recovery: how a group's leader cleans up after coordinators that have failed.
 *
 * This state machine has two jobs (docs/internals/protocols/transactions.md):
 * - Old locks. When a lock is a few seconds old, the leader asks the transaction's primary
 *   partition to fence the transaction and report its outcome. The leader then commits or aborts
 *   the lock.
 * - Expired outcomes. The primary partition deletes an outcome row once the row's retention has
 *   passed and every partition named in the row has confirmed that its lock is resolved.
 *
 * The state machine does no I/O. Time and the results of all I/O arrive as events, and each step
 * returns one action for the driver. The driver owns the small per-lock and per-outcome structs and
 * passes them in events.
 *
 * Invariants: a lock is committed only if the outcome lists that exact lock. An outcome is queued
 * for deletion only if, for every lock that it lists, the FINISH request has succeeded or the
 * lock's table has been missing for a long time.
 */
#ifndef TC_CORE_TXN_RECOVERY_H
#define TC_CORE_TXN_RECOVERY_H

#include "core/txn/txn.h"

enum {
    TXN_RECOVERY_TICK_MS = 500,
    TXN_RECOVERY_LOCK_AGE_MS = 3000, /* age at which a lock is first queried */
    TXN_RECOVERY_RETRY_MS = 1500,    /* delay after a failed query or resolution */
    /* abort a lock after this many consecutive queries fail to find the primary's table */
    TXN_RECOVERY_MISSING_MAX = 100,
    TXN_RECOVERY_MINUTE_MS = 60000,
    TXN_RECOVERY_OUTCOME_MINUTES = 10, /* minimum retention of an outcome */
    TXN_RECOVERY_CLAIM_MINUTES = 11,   /* longer, because a claim is written before the commit */
    TXN_RECOVERY_SCAN_ROWS = 1000,     /* outcome rows scanned per tick */
    TXN_RECOVERY_DELETE_ROWS = 1000,   /* rows and key bytes deleted by one log entry */
    TXN_RECOVERY_DELETE_BYTES = 256 << 10,
    /* a part's table counts as deleted after this many scans fail to find it */
    TXN_RECOVERY_GONE_SCANS = 30,
};

/* Recovery state of one lock. */
struct txn_recovery_lock {
    uint64_t since_ns; /* when this leader first saw the lock */
    uint64_t query_ns; /* earliest time for the next query */
    bool querying;     /* a query is in flight */
    uint32_t missing;  /* consecutive queries that did not find the primary partition's table */
};

/* The FINISH requests that are in flight for one outcome. */
struct txn_recovery_parts {
    size_t left; /* responses still expected */
    bool failed;
    bool gone; /* the table of a part was not found */
};

/* Recovery state of one leader. A zeroed struct is a valid initial state. */
struct txn_recovery {
    uint64_t tick_ns;   /* time of the next tick that does any work */
    uint64_t minute_ns; /* when `minutes` is next shifted */
    uint64_t scan_ns;   /* when the next scan of the outcome rows starts */
    /* The hybrid time at each minute of the term, newest first. An element is 0 if the term is not
     * that old yet. Ages are measured this way so that a wrong wall clock cannot shorten the
     * retention. */
    uint64_t minutes[TXN_RECOVERY_CLAIM_MINUTES + 1];
    struct tc_buf cursor;    /* key of the last row scanned; empty: start at the first row */
    struct tc_buf deletable; /* keys of the rows to delete, each as u32 length and bytes */
    size_t deletable_count;
    struct tc_map gone; /* row key -> consecutive scans that did not find the table of a part */
};

enum txn_recovery_event_type {
    TXN_RECOVERY_EV_TERM,          /* a new term begins */
    TXN_RECOVERY_EV_TICK,          /* time has passed: applied_hlc_ns */
    TXN_RECOVERY_EV_LOCK,          /* the driver visits a lock: lock */
    TXN_RECOVERY_EV_LOCK_QUERIED,  /* the query was sent: lock */
    TXN_RECOVERY_EV_LOCK_RESPONSE, /* the query ended: lock, err, responded, held, committed */
    TXN_RECOVERY_EV_LOCK_RESOLVED, /* the commit or abort was proposed or failed: lock, err */
    TXN_RECOVERY_EV_LOCKS_END,     /* all locks were visited */
    TXN_RECOVERY_EV_ROW,           /* the scan read an outcome row: key, outcome */
    TXN_RECOVERY_EV_SCAN_END,      /* this tick's part of the scan is over: row_count */
    TXN_RECOVERY_EV_PART_RESPONSE, /* a FINISH request ended: key, parts, err */
    TXN_RECOVERY_EV_DELETED,       /* the deletion was proposed or failed */
};

struct txn_recovery_event {
    enum txn_recovery_event_type type;
    uint64_t now_ns;
    uint64_t applied_hlc_ns;        /* hybrid time of the last applied write */
    struct txn_recovery_lock *lock; /* NULL in a response or result if the lock is gone */
    tc_err err;
    bool responded;                   /* the primary partition sent a response */
    struct txn_part held;             /* the lock that the query was about */
    const struct txn_part *committed; /* the parts of the outcome; none if it is not a commit */
    size_t committed_count;
    struct tc_slice key;
    const struct txn_outcome *outcome; /* NULL if the row cannot be read */
    size_t row_count;
    struct txn_recovery_parts *parts;
};

/* What the driver must do next, and the event with which it reports the result. */
enum txn_recovery_action {
    TXN_RECOVERY_NOTHING,
    TXN_RECOVERY_VISIT_LOCKS,  /* EV_LOCK for each lock, then EV_LOCKS_END */
    TXN_RECOVERY_QUERY_LOCK,   /* send FENCE: EV_LOCK_QUERIED, and later EV_LOCK_RESPONSE */
    TXN_RECOVERY_COMMIT_LOCK,  /* write the prepared item and unlock it: EV_LOCK_RESOLVED */
    TXN_RECOVERY_ABORT_LOCK,   /* unlock the item: EV_LOCK_RESOLVED */
    TXN_RECOVERY_SCAN,         /* EV_ROW for the rows after `cursor`, then EV_SCAN_END */
    TXN_RECOVERY_FINISH_PARTS, /* send FINISH to each part: one EV_PART_RESPONSE for each */
    TXN_RECOVERY_DELETE,       /* delete the `deletable` rows that are still expired: EV_DELETED */
};

void txn_recovery_deinit(struct txn_recovery *m);
/* Return the state of a lock that the leader first sees at now_ns. */
struct txn_recovery_lock txn_recovery_new_lock(uint64_t now_ns);
/* Process one event. The driver may skip the actions QUERY_LOCK and FINISH_PARTS, because a later
 * step returns them again. */
enum txn_recovery_action txn_recovery_step(struct txn_recovery *m,
                                           const struct txn_recovery_event *ev);
/* Return true if the retention period of an outcome row or client token claim has passed. */
bool txn_recovery_expired(const struct txn_recovery *m, const struct txn_outcome *outcome);
/* Return a description of the first violated invariant, or NULL if all hold. */
const char *txn_recovery_check(const struct txn_recovery *m);

#endif
