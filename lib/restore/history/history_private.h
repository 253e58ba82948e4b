/* The internal state and private functions of this module. */
#ifndef TC_RESTORE_HISTORY_HISTORY_PRIVATE_H
#define TC_RESTORE_HISTORY_HISTORY_PRIVATE_H

#include "base/map.h"
#include "core/txn/txn.h"
#include "restore/history/history.h"
#include "scrub/lineage/lineage.h"

#define RESTORE_HISTORY__NO_ARCHIVE "no archive is configured: start tercet-backup with --archive"

struct restore_history {
    const struct scrub_env *env;
    const struct scrub_nodes *nodes;
    uint64_t at_ms;
    struct tc_buf tables;      /* Tercet__Pb__TableDescriptor *[] */
    bool lost_ancestor_is_gap; /* as in lineage_config */
    bool has_tables;           /* the system tables have been read */
    bool has_damaged_table;    /* so a table that is not in `tables` may have existed */
    uint64_t format_level;     /* at the restore point, if has_tables is set */
    bool reads_ahead;
    uint64_t requested_ms;            /* see restore_history_require_complete; 0: no check */
    Tercet__Pb__BackupRecord *backup; /* NULL for a point-in-time restore */
    Tercet__Pb__RestorePlan *plan;    /* the plan to follow; NULL: read the manifests */
    Tercet__Pb__RestorePlan *draft;   /* the plan that restore_history_items fills in; NULL: none */
    struct restore_history_totals totals;
    restore_history_visit_lock *locked; /* NULL: not reported */
    void *locked_user;
    restore_history_visit *alternative; /* NULL: not reported */
    void *alternative_user;
};

/* ---- opening tables */
struct restore_history *restore_history__new(const struct scrub_env *env,
                                             const struct scrub_nodes *nodes, uint64_t at_ms);
size_t restore_history__table_count(const struct restore_history *p);
Tercet__Pb__TableDescriptor *restore_history__table_at(const struct restore_history *p, size_t i);
/* Read the table records as of the restore point, unless that has been done. */
TC_MUST_USE tc_err restore_history__read_tables(struct restore_history *p, struct tc_buf *ret_why);
/* Open the table's groups at the restore point, waiting until the archive is complete up to it. */
TC_MUST_USE tc_err restore_history__open_lineage(struct restore_history *p,
                                                 const Tercet__Pb__TableDescriptor *d,
                                                 struct lineage **ret_lineage,
                                                 struct tc_buf *ret_why);

/* An item that was locked at the restore point. The item's own group does not know the outcome of
 * the transaction. The outcome is known only to the primary partition, which holds the
 * transaction's first item. */
struct restore_history_lock {
    struct tc_buf lock;      /* the encoded lock row */
    struct txn_lock decoded; /* the decoded lock row */
    bool decided;            /* the transaction's outcome is known */
    bool orphaned;           /* the archive lacks the history of the primary partition */
    bool primary_deleted;    /* it lacks at most the end, which was deleted with the table */
    bool committed;       /* committed by the restore point, so the lock's item replaces `before` */
    struct tc_buf before; /* the item stored under the lock; empty: none */
};
/* Add the write locks among a family's rows to `locks`, and report them to p->locked. */
TC_MUST_USE tc_err restore_history__collect_locks(const struct restore_history *p,
                                                  struct tc_map *locks, struct reference *rows);
/* `locks` holds locks on items of table_id, and `m` is the lineage of the table home_table_id. For
 * each lock whose primary partition is in the current family of `m`, determine from `rows` whether
 * its transaction committed. Fails if a transaction's outcome cannot be read. */
TC_MUST_USE tc_err restore_history__locks_decide(struct tc_map *locks, uint64_t table_id,
                                                 uint64_t home_table_id, const struct lineage *m,
                                                 struct reference *rows);
/* Determine the transaction outcome for all remaining locks by reading their primary partitions. A
 * lock whose primary partition is missing, incomplete or damaged in the archive is marked as
 * orphaned. */
TC_MUST_USE tc_err restore_history__locks_decide_all(struct restore_history *p,
                                                     struct tc_map *locks, uint64_t table_id,
                                                     struct tc_buf *ret_why);
void restore_history__locks_free(struct tc_map *locks);

/* Determine the transaction outcome for the orphaned locks from the table's own log after the
 * restore point.
 *
 * Errors  TC_ENOTFOUND  that log does not show the outcome; those of lineage_follow
 */
TC_MUST_USE tc_err restore_history__orphans_decide(const struct restore_history *p,
                                                   uint64_t table_id, struct tc_map *locks,
                                                   struct lineage *m, struct tc_buf *ret_why);

/* ---- backups */
/* Take the transaction outcome for every lock from the plan. */
void restore_history__plan_decide(const Tercet__Pb__RestorePlan *plan, struct tc_map *locks);
/* Fill in p->draft, and compare the item count and checksum with those in the backup's record. Call
 * this after a complete walk. */
TC_MUST_USE tc_err restore_history__backup_finish(struct restore_history *p,
                                                  const struct lineage *m,
                                                  const struct tc_map *locks,
                                                  struct tc_buf *ret_why);

#endif
