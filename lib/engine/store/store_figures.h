/* The store's counters and gauges, for metrics and health checks. Included by store.h. */
#ifndef TC_ENGINE_STORE_FIGURES_H
#define TC_ENGINE_STORE_FIGURES_H

#include "base/buf.h"
#include "core/clocks/clocks.h"
#include "core/disk/disk.h"

#include <stddef.h>
#include <stdint.h>

struct store;

/* ---- counters */

#define STORE_COUNTERS(X)                                                                          \
    X(gets, "item reads served")                                                                   \
    X(writes, "writes proposed")                                                                   \
    X(applied, "log entries applied")                                                              \
    X(expired, "items deleted by TTL expiry")                                                      \
    X(conditions_failed, "writes rejected because their condition failed")                         \
    X(repeats, "retried writes that were answered from the log without running again")             \
    X(ranges, "range requests served")                                                             \
    X(searches, "vector searches served")                                                          \
    X(search_codes, "codes that vector searches compared")                                         \
    X(search_rows_scanned, "rows that vector searches read because they had no code")              \
    X(search_rows_rescored, "rows that vector searches read as candidates")                        \
    X(page_reads, "page reads made by reader threads")                                             \
    X(log_reads, "reads of log entries made by reader threads")                                    \
    X(requests_parked, "requests that waited for a page or paused for other work")                 \
    X(refused_cold, "requests rejected because too many waited for the disk, or for too long")     \
    X(pages_cut_short, "range pages that ended early because the scan could not continue")         \
    X(throttled, "requests throttled by a partition's throughput limit")                           \
    X(throttled_node, "requests throttled because this node or a follower's node is overloaded")   \
    X(refused_full, "writes rejected because the log is full")                                     \
    X(unarchived_dropped, "log entries dropped although they were not archived")                   \
    X(refused_disk, "writes rejected because the disk is full")                                    \
    X(disk_leaders_given, "leaderships transferred because the disk is full, slow or failing")     \
    X(messages_in, "messages accepted from peers")                                                 \
    X(messages_dropped, "messages from peers that failed a check")                                 \
    X(messages_out, "messages sent to peers")                                                      \
    X(beats_in, "heartbeats received from other stores")                                           \
    X(beats_out, "heartbeats sent to other stores")                                                \
    X(batches, "log batches written")                                                              \
    X(compactions, "compactions of sorted runs completed")                                         \
    X(compactions_postponed, "compactions postponed for lack of disk space")                       \
    X(checkpoints, "checkpoints completed")                                                        \
    X(snapshots_sent, "snapshots sent completely")                                                 \
    X(snapshots_installed, "snapshots installed")                                                  \
    X(copy_bytes_out, "snapshot bytes sent")                                                       \
    X(copy_bytes_in, "snapshot bytes received")                                                    \
    X(log_replicas_added, "log replicas added to groups that this node leads")                     \
    X(heals_done, "log replicas promoted to storage replicas in groups that this node leads")      \
    X(replicas_left, "replicas deleted because they no longer belong to their group")              \
    X(restored, "log entries fetched from the archive")                                            \
    X(log_rot, "log entries found unreadable")                                                     \
    X(damage_found, "replicas found damaged")                                                      \
    X(time_regressions, "applied entries whose hybrid time was not above the previous one")        \
    X(index_rows_sent, "global index rows sent to the partitions of their indexes")                \
    X(index_rows_taken, "global index rows written by this node as leader")                        \
    X(index_refused, "batches of global index rows in which at least one row was rejected")        \
    X(outbox_paid, "outbox rows deleted after their index rows were committed")                    \
    X(global_rows_sent, "rows of global tables read for other regions")                            \
    X(global_rows_taken, "rows from other regions written by this node as leader")                 \
    X(global_rows_ignored, "rows from other regions that were not newer than the stored item")     \
    X(global_rows_deferred, "rows from other regions that had to be sent again")                   \
    X(global_versions_deleted, "version rows of global tables deleted as obsolete")                \
    X(global_items_purged, "items deleted before a replica of a global table was filled")          \
    X(elections, "elections started by this node because no leader was heard")                     \
    X(elections_by_choice, "elections started by this node for a leadership transfer or a split")

struct store_counters {
#define X(name, text) uint64_t name;
    STORE_COUNTERS(X)
#undef X
};

const struct store_counters *store_counters(const struct store *s);

/* ---- gauges */

struct store_heal_counts {
    size_t short_groups; /* led here, with fewer than STORE_DURABLE_LOGS reachable members */
    size_t running;      /* led here, with a membership change or heal in progress */
    size_t log_replicas; /* on this node */
};
void store_heal_counts(const struct store *s, struct store_heal_counts *ret);
/* Undelivered outbox rows (changes pending for global indexes) in the groups that this node
 * leads. */
struct store_outbox_counts {
    uint64_t rows;
    uint64_t age_ms; /* of the oldest known row */
};
void store_outbox_counts(const struct store *s, struct store_outbox_counts *ret);
/* Items that are locked by transactions, in the groups that this node leads. */
struct store_txn_counts {
    uint64_t locks;
    uint64_t age_ns; /* of the oldest lock */
};
void store_txn_counts(const struct store *s, struct store_txn_counts *ret);
/* Return the age of the oldest committed entry that is still waiting to be archived, across all
 * groups that this node leads. */
uint64_t store_archive_lag_ns(const struct store *s);
/* Return the wall time in ms up to which every write in this node's logs is archived, or 0 if it
 * is unknown. This covers followers and unacknowledged writes too. Every acknowledged write is
 * in the logs of two of a group's three replicas. */
uint64_t store_archived_until_ms(struct store *s);
/* Count the replicas that lead, and all replicas. */
void store_replica_counts(const struct store *s, size_t *ret_led, size_t *ret_all);
/* Count two kinds of replicas. Replicas of quiet groups rely on node heartbeats and send nothing
 * themselves. Active replicas are visited in every tick. */
void store_quiet_counts(const struct store *s, size_t *ret_quiet, size_t *ret_active);

/* ---- overload control (core/fair) */

struct store_room {
    uint32_t share; /* admitted permille of the demand above provisioned throughput */
    uint32_t kept;  /* admitted permille of provisioned throughput */
    uint32_t busy;  /* utilization over a minute, in permille */
};
struct store_room store_room(const struct store *s);

/* ---- sorted runs */

struct store_run_counts {
    uint64_t runs;
    uint64_t congested;  /* replicas that apply no entries until a compaction has ended */
    uint64_t file_bytes; /* of all B-trees and runs */
};
/* This takes O(replicas) time. */
struct store_run_counts store_run_counts(const struct store *s);

/* ---- memory */

struct store_memory {
    uint64_t budget_bytes;        /* for B-tree pages */
    uint64_t page_bytes;          /* in use */
    uint64_t dirty_bytes;         /* in pages that are not in a checkpoint yet */
    uint64_t log_bytes;           /* of log entries that are cached or queued for the disk */
    uint64_t vector_budget_bytes; /* for the codes of vector indexes */
    uint64_t vector_bytes;
    uint32_t open_trees; /* B-tree files open now */
};
struct store_memory store_memory(const struct store *s);

/* ---- reads from the disk */

struct store_reads {
    size_t running;
    size_t queued;     /* pages that wait for a reader */
    size_t parked;     /* requests that wait for a page or for their next turn */
    uint64_t blocking; /* pages that the owner thread has read itself since the store was opened */
};
struct store_reads store_reads(const struct store *s);

/* ---- the clock */

/* How this node's clock compares with the other nodes' clocks (core/clocks). */
struct store_clock {
    enum clocks_state state;
    int64_t off_ns; /* lower bound of the offset; positive: ahead of the others */
};
struct store_clock store_clock(const struct store *s);
/* Return this store's clock id. Other stores in the same process share the clock, so pass the id to
 * them in store_options.clock_id. */
uint32_t store_clock_id(const struct store *s);

/* ---- leaders */

enum {
    STORE_CHANGE_EXAMPLES = 5,
};

/* The groups that had one kind of event since the last store_change_clear. */
struct store_change {
    size_t count;
    struct tc_buf examples; /* the first few of them: "104 music, 105 songs" */
};

/* Leadership statistics. Every replica contributes, so the statistics are available even when a
 * group has no leader. */
struct store_watch {
    size_t leaderless;         /* replicas without a leader for three leases, or since the start */
    uint64_t leaderless_ms;    /* the longest such duration */
    size_t rolled_back;        /* replicas that are fenced until their leaders replace them */
    size_t diverged;           /* replicas that are fenced until an operator decides */
    size_t behind_archive;     /* replicas whose groups lack entries that the archive has */
    size_t archive_gaps;       /* replicas whose groups cannot be restored because of a gap */
    struct store_change lost;  /* groups that became leaderless */
    struct store_change found; /* groups that have a leader again */
    struct store_change taken; /* groups that this node started to lead */
    struct store_change ended; /* groups that this node stopped leading */
};
/* Scan all replicas, set the gauges in `w`, and add new leadership events to its store_change
 * fields. Zero `w` before the first call. */
void store_watch(struct store *s, struct store_watch *w);
void store_change_clear(struct store_change *c);

/* ---- the disk */

/* The health of the disk (core/disk). */
struct store_disk {
    enum disk_fill fill;
    uint64_t used_permille;
    bool slow;
    uint64_t outstanding_ns; /* age of the log write in flight; 0: none */
    size_t errors;           /* failed writes and syncs within a day */
    const char *drain;       /* why this store should be drained, or NULL */
};
struct store_disk store_disk(const struct store *s);

#endif
