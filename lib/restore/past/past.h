/* past: what tables held at a restore point, from the archive alone.
 *
 * The system tables of that time say which groups a table had; scrub/pass/lineage.h reads them. A
 * backup needs no system tables: its record, and later its restore plan, name the groups.
 *
 * Transactions are complete or absent. A write that was prepared at the restore point is included
 * exactly if the group that decides the transaction had committed it by then. Entries of one
 * transaction have rising hybrid times (engine/store/txn), so no restore point divides a decision.
 * If the archive does not have that group's history, the table's own later log decides.
 *
 * The only request to the cluster is to log scrub marks if the archive does not go beyond the
 * restore point yet. Nothing is read from tables.
 *
 * Threads: one; blocks. Memory: that of a lineage, the records of all tables, and the items that
 * were locked at the restore point. One walk at a time in env->dir.
 */
#ifndef TC_RESTORE_PAST_H
#define TC_RESTORE_PAST_H

#include "proto/recovery.pb-c.h"
#include "proto/restore_plan.pb-c.h"
#include "scrub/pass/pass.h"

struct past;

/* at_ms: to the end of that millisecond. env, with store and tails, and nodes must outlive it.
 * ret_why: what is missing, for people; empty before.
 *   Errors   TC_EUNAVAILABLE  a node or the archive does not answer now; TC_ETIMEOUT  it lags;
 *            TC_ECORRUPT, TC_ECLOSED */
TC_MUST_USE tc_err past_open(const struct pass_env *env, const struct pass_nodes *nodes,
                             uint64_t at_ms, struct past **ret_past, struct tc_buf *ret_why);
/* Open the table of a backup; b is copied. With a restore plan, exactly the plan's objects are
 * read, and past_items fails unless the items have the recorded count and checksum.
 *   Errors   TC_ECORRUPT  the plan is missing or damaged; those of the object store */
TC_MUST_USE tc_err past_open_backup(const struct pass_env *env, const struct pass_nodes *nodes,
                                    const Tercet__Pb__BackupRecord *b, struct past **ret_past,
                                    struct tc_buf *ret_why);
/* NULL is a no-op. */
void past_close(struct past *p);

/* Wait until the archive has all that was written to the table to the end of that millisecond.
 *   Errors   as past_open */
TC_MUST_USE tc_err past_reach(const struct pass_env *env, const struct pass_nodes *nodes,
                              uint64_t at_ms, const Tercet__Pb__TableDescriptor *d,
                              struct tc_buf *ret_why);

/* The table's record as it was then, borrowed; NULL: there was no such table. */
const Tercet__Pb__TableDescriptor *past_table(const struct past *p, uint64_t table_id);

/* From now on past_items also tells every key of the table that a transaction had locked to write
 * it at the moment, decided or not, before it visits the items around it. An error ends the walk.
 */
typedef tc_err past_locked_key(void *user, struct tc_slice key);
void past_watch_locks(struct past *p, past_locked_key *locked, void *user);

/* Keys and items are borrowed for the call; an error ends the walk and is what past_items returns.
 */
typedef tc_err past_visit(void *user, struct tc_slice key, struct tc_slice item);
/* From now on past_items also reports the other version (empty: no item) of each item for which
 * another walk of the same point may differ. Such an item was locked by a transaction that another
 * table decided. Once that table's history is gone, the time of the decision is unknown, and a
 * write that was decided just after the point is included. */
void past_watch_alternatives(struct past *p, past_visit *alternative, void *user);
/* Every item of the table, each once; in order of key within groups that are read together, but for
 * those that were locked at the moment, which come last.
 *   Errors   TC_ENOTFOUND  there was no such table; those of past_open and of visit */
TC_MUST_USE tc_err past_items(struct past *p, uint64_t table_id, past_visit *visit, void *user,
                              struct tc_buf *ret_why);

/* The items that the last past_items visited. The checksum does not depend on their order: it is
 * the sum of XXH3-64 of each item, seeded with XXH3-64 of its storage key. */
struct past_totals {
    uint64_t items;
    uint64_t checksum;
};
struct past_totals past_totals(const struct past *p);

/* Read the backup's table through the groups' manifests and list everything that was needed. If b
 * has a plan already, the new one must yield the same items. visit may be NULL.
 *   ret_plan  to be freed with restore_plan_free
 *   Errors    as past_items */
TC_MUST_USE tc_err past_plan_backup(const struct pass_env *env, const struct pass_nodes *nodes,
                                    const Tercet__Pb__BackupRecord *b, past_visit *visit,
                                    void *user, Tercet__Pb__RestorePlan **ret_plan,
                                    struct tc_buf *ret_why);

/* Return true if the error means that the archive lacks or has damaged what the restore point
 * needs, so that a retry does not help. */
static inline bool past_is_damage(tc_err err) {
    return err == TC_ENOTFOUND || err == TC_ECORRUPT;
}

#endif
