/* Reads the content of tables at a restore point, from the archive alone.
 *
 * The system tables, as they were at the restore point, list a table's groups, and lineage.h reads
 * those groups. A backup does not need the system tables, because its groups are listed in its
 * record and later in its restore plan.
 *
 * A transaction is included completely or not at all. A write that was prepared at the restore
 * point is included if and only if the transaction's primary partition had committed it by then.
 * The entries of one transaction have increasing hybrid timestamps (engine/store/txn), so a restore
 * point never includes only part of a decision. If the archive lacks the history of the primary
 * partition, the outcome is taken from the table's own log after the restore point.
 *
 * If the archive does not extend beyond the restore point yet, the cluster is asked to log scrub
 * markers, which prove that the logs are complete up to that point. That is the only request made
 * of the cluster. Nothing is read from live tables.
 *
 * Calls block and must come from one thread. A history keeps in memory one lineage, the records of
 * all tables, and the items that were locked at the restore point. Only one walk at a time may use
 * env->dir.
 */
#ifndef TC_RESTORE_HISTORY_HISTORY_H
#define TC_RESTORE_HISTORY_HISTORY_H

#include "proto/recovery.pb-c.h"
#include "proto/restore_plan.pb-c.h"
#include "scrub/run/run.h"

struct restore_history;

/* Open the tables as they were at the end of millisecond at_ms. env->store and env->tails must be
 * set. `env` and `nodes` must outlive the result. ret_why must be empty, and receives a description
 * of a failure.
 *
 * Errors  TC_EUNAVAILABLE  a node or the archive is unreachable
 *         TC_ETIMEOUT      the archive lags
 *         TC_ECORRUPT, TC_ECLOSED
 */
TC_MUST_USE tc_err restore_history_open(const struct scrub_env *env,
                                        const struct scrub_nodes *nodes, uint64_t at_ms,
                                        struct restore_history **ret_history,
                                        struct tc_buf *ret_why);
/* Open the table of a backup; `b` is copied. If the backup has a restore plan, only the plan's
 * objects are read, and restore_history_items fails unless the items have the recorded count and
 * checksum.
 *   Errors   TC_ECORRUPT  the plan is missing or damaged; those of the object store */
TC_MUST_USE tc_err restore_history_open_backup(const struct scrub_env *env,
                                               const struct scrub_nodes *nodes,
                                               const Tercet__Pb__BackupRecord *b,
                                               struct restore_history **ret_history,
                                               struct tc_buf *ret_why);
/* NULL is a no-op. */
void restore_history_close(struct restore_history *p);

/* Wait until the archive has every write to the table up to the end of millisecond at_ms.
 *
 * Errors  as restore_history_open
 */
TC_MUST_USE tc_err restore_history_wait(const struct scrub_env *env,
                                        const struct scrub_nodes *nodes, uint64_t at_ms,
                                        const Tercet__Pb__TableDescriptor *d,
                                        struct tc_buf *ret_why);

/* Wait as restore_history_wait does for a backup that is being created. Then set *ret_incomplete,
 * and explain it in ret_why, if a group may have lost writes that the backup must include.
 *
 * Errors  as restore_history_open
 */
TC_MUST_USE tc_err restore_history_wait_backup(const struct scrub_env *env,
                                               const struct scrub_nodes *nodes,
                                               const Tercet__Pb__BackupRecord *b,
                                               bool *ret_incomplete, struct tc_buf *ret_why);
/* Check whether a deleted table's incomplete backup can use the restore point later_ms instead.
 * The table has had no writes since, so the snapshot that closes a gap has the same items.
 * *ret_incomplete is set if a recovery may have cost that snapshot some writes too.
 *
 * Errors  TC_ENOTFOUND     it cannot, now or later
 *         TC_EUNAVAILABLE  the groups are waiting for that snapshot; those of restore_history_open
 */
TC_MUST_USE tc_err restore_history_skip_gap(const struct scrub_env *env,
                                            const struct scrub_nodes *nodes,
                                            const Tercet__Pb__BackupRecord *b, uint64_t later_ms,
                                            bool *ret_incomplete, struct tc_buf *ret_why);
/* Make restore_history_items fail with TC_ENOTFOUND if a group may have lost writes from before the
 * restore point, unless it had been recovered by requested_ms. 0 disables the check. */
void restore_history_require_complete(struct restore_history *p, uint64_t requested_ms);
/* Read each partition while the items of the previous one are visited. This keeps a visitor's
 * requests in flight, and needs scratch space for two partitions. The order of visits is the same.
 */
void restore_history_read_ahead(struct restore_history *p);

/* Return the table's record at the restore point (borrowed), or NULL if the table did not exist. */
const Tercet__Pb__TableDescriptor *restore_history_table(const struct restore_history *p,
                                                         uint64_t table_id);

/* Make restore_history_items also report every key that was locked for writing at the restore
 * point, whether or not the transaction had been decided. A key is reported before the items of its
 * group are visited. An error from the callback stops the walk. */
typedef tc_err restore_history_visit_lock(void *user, struct tc_slice key);
void restore_history_watch_locks(struct restore_history *p, restore_history_visit_lock *locked,
                                 void *user);

/* The key and item are borrowed for the call. An error stops the walk, and restore_history_items
 * returns it.
 */
typedef tc_err restore_history_visit(void *user, struct tc_slice key, struct tc_slice item);
/* Make restore_history_items also report each item that a different walk may see in another
 * version, even at the same restore point. The callback receives the alternative version of the
 * item. An empty version means that the item does not exist.
 *
 * Such an item was locked by a transaction whose primary partition is in another table. Once that
 * other table's history is deleted from the archive, the time at which the transaction committed is
 * unknown. A walk then includes the write even if it committed just after the restore point.
 */
void restore_history_watch_alternatives(struct restore_history *p,
                                        restore_history_visit *alternative, void *user);
/* Visit every item of the table once. Within each family of groups (lineage.h), items are visited
 * in key order. Items that were locked at the restore point are an exception and come last.
 *
 * Errors  TC_ENOTFOUND  the table did not exist
 *         TC_EINVAL     it was a replica in the middle of a fill, which is not damage
 *         those of restore_history_open and of `visit`
 */
TC_MUST_USE tc_err restore_history_items(struct restore_history *p, uint64_t table_id,
                                         restore_history_visit *visit, void *user,
                                         struct tc_buf *ret_why);

/* The count and checksum of the items that the last restore_history_items call visited. The
 * checksum does not depend on the order of the items: it is the sum of XXH3-64 of each item, seeded
 * with XXH3-64 of its storage key. */
struct restore_history_totals {
    uint64_t items;
    uint64_t checksum;
};
struct restore_history_totals restore_history_totals(const struct restore_history *p);

/* Create a restore plan by reading the backup's table through the groups' manifests and listing
 * every object that was needed. If `b` already has a plan, the new plan must yield the same items.
 * `visit` may be NULL. Free *ret_plan with restore_plan_free.
 *
 * Errors  as restore_history_items
 */
TC_MUST_USE tc_err restore_history_plan_backup(const struct scrub_env *env,
                                               const struct scrub_nodes *nodes,
                                               const Tercet__Pb__BackupRecord *b,
                                               restore_history_visit *visit, void *user,
                                               Tercet__Pb__RestorePlan **ret_plan,
                                               struct tc_buf *ret_why);

/* Return true if the error means that data needed for the restore point is missing or damaged in
 * the archive. A retry does not help in that case. */
static inline bool restore_history_is_damage(tc_err err) {
    return err == TC_ENOTFOUND || err == TC_ECORRUPT;
}

#endif
