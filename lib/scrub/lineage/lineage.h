/* Reconstructs the content of groups at a restore point from the archive, reading each log once.
 *
 * Splits and merges spread a table's history over the logs of many groups. A "family" is a set of
 * groups whose logs continue each other without a snapshot in between. A family is read into one
 * row set, parents before children. A group that starts from its own snapshot is a family of one.
 * The cost therefore depends on the amount of data, not on the number of groups.
 *
 * Reading verifies what a deep scrub run verifies: each object against its checksum in the
 * manifest, each entry against the log's hash chain, each snapshot against its content checksums,
 * and the start of each log against the end of its parents' logs.
 *
 * Calls block and must come from one thread. In memory, a lineage keeps the buffers of one row set
 * (engine/rowset) and the list of objects to read. It has at most LINEAGE_GROUPS_MAX groups,
 * including ancestors. The row set's scratch file is in env->dir and is named after the first
 * group, so only one restore point of a table can be open at a time.
 */
#ifndef TC_SCRUB_LINEAGE_H
#define TC_SCRUB_LINEAGE_H

#include "core/cluster/cluster_limits.h"
#include "core/entry/entry.h"
#include "engine/reference/reference.h"
#include "proto/restore_plan.pb-c.h"
#include "scrub/run/run.h"

enum {
    LINEAGE_GROUPS_MAX = 16 * CLUSTER_TABLE_PARTITIONS_MAX,
};

struct lineage;

struct lineage_config {
    const struct scrub_env *env;     /* must have tails, because many logs end in a bundle */
    const struct scrub_nodes *nodes; /* to request scrub markers; NULL: use the logs as archived */
    uint64_t table_id;
    const uint64_t *group_ids;
    size_t group_count;
    uint64_t at_ms;
    /* Set this if trimming has always retained the restore point, as it does for a backup. Any log
     * entries that were trimmed after the restore point's extent (engine/archive/trim.h) are then
     * known to contain no write that the restore point needs. */
    bool retained;
    /* A required ancestor that the archive lacks is no error, and lineage_find_gap reports it. */
    bool lost_ancestor_is_gap;
};

/* Find the groups that held the data of config->group_ids at the end of millisecond at_ms. These
 * are the groups themselves, their descendants or their ancestors. No items are read yet.
 *
 * The call waits until the archive has every write up to the restore point. Timestamps increase
 * within a log, so a log is known to be complete once the archive has an entry that is later than
 * the restore point or that ends the log. If a log has no such entry, the leaders of the table's
 * groups are asked to log scrub markers until the log has a timestamp later than the restore point.
 * Only the timestamps in the logs decide this, not the local clock.
 *
 * ret_why must be empty, and receives a description of a failure.
 *
 * Errors  TC_ENOTFOUND     the restore point was never archived, or has been trimmed
 *         TC_EUNAVAILABLE  a group has no leader, or may be on an unreachable node
 *         TC_ETIMEOUT      the archive lags, or the restore point is in the future
 *         TC_ECORRUPT, TC_ELIMIT, TC_ECLOSED, and those of the archive
 */
TC_MUST_USE tc_err lineage_open(const struct lineage_config *config, struct lineage **ret_lineage,
                                struct tc_buf *ret_why);
/* Open the groups that a restore plan lists. No manifest is read and no node is contacted: exactly
 * the objects of the plan are read, and a damaged one is an error. The plan is copied.
 *   Errors   TC_ECORRUPT  the plan is malformed */
TC_MUST_USE tc_err lineage_open_plan(const struct scrub_env *env,
                                     const Tercet__Pb__RestorePlan *plan,
                                     struct lineage **ret_lineage);
/* Record in `plan` every group and object that was read. Call this after lineage_next has returned
 * TC_EEND. The added data belongs to `plan` and is freed with it, like the fields of an unpacked
 * message. */
void lineage_describe(const struct lineage *m, Tercet__Pb__RestorePlan *plan);
/* NULL is a no-op. */
void lineage_free(struct lineage *m);
/* Skip each group for which is_asked, given the group's key range, returns false. Call this before
 * lineage_next. */
void lineage_filter(struct lineage *m,
                    bool (*is_asked)(void *user, struct tc_slice start, struct tc_slice end),
                    void *user);
/* Report the rows that lineage_next reads from now on. */
void lineage_observe(struct lineage *m, struct reference_observer observer);
/* Read the next family and return its rows, which are valid until the next call.
 *
 * Errors  TC_EEND  no family is left; those of lineage_open and of the scratch file
 */
TC_MUST_USE tc_err lineage_next(struct lineage *m, struct reference **ret_rows,
                                struct tc_buf *ret_why);
/* Return true if the key is in the key range of the current family. */
bool lineage_covers(const struct lineage *m, struct tc_slice key);
/* Return true if the key is in the current family and its archived log continues after the restore
 * point. Otherwise the key's last writes may be missing, because a table is deleted without waiting
 * for the archive unless it can be restored itself. */
bool lineage_is_complete_for(const struct lineage *m, struct tc_slice key);

/* Why a log may lack writes from before the restore point. */
enum lineage_loss {
    LINEAGE_LOSS_NONE,
    /* No node holds the group, and its log ends without the final schema of a deleted table. Below
     * format level 3, an ordinary deletion may leave such a log too. */
    LINEAGE_LOSS_VANISHED,
    /* The group was recovered or restored from a log that does not reach the restore point. */
    LINEAGE_LOSS_RECOVERED,
    /* The log has a gap between the snapshot and the first entry after the restore point. */
    LINEAGE_LOSS_GAP,
};
/* Do what lineage_find_loss does for the logs as they are archived, without a cluster. A log that
 * has no entry after at_ms then counts as LINEAGE_LOSS_VANISHED.
 *
 * Errors  as lineage_open
 */
TC_MUST_USE tc_err lineage_find_archived_loss(const struct scrub_env *env,
                                              const uint64_t *group_ids, size_t group_count,
                                              uint64_t at_ms, enum lineage_loss *ret_loss);
/* Check whether the groups may have lost writes that a job requested at requested_ms must include.
 * An earlier recovery does not count, because the table already lacked its lost writes then. The
 * highest loss is returned, and *ret_group_id is set if there is one. `m` must come from
 * lineage_open with nodes. Trimming can remove the evidence, so a loss must not be checked again.
 *
 * Errors  as lineage_open
 */
TC_MUST_USE tc_err lineage_find_loss(struct lineage *m, uint64_t requested_ms,
                                     enum lineage_loss *ret_loss, uint64_t *ret_group_id,
                                     struct tc_buf *ret_why);
/* The two parts of lineage_find_loss, which must be called in this order. The first finds the
 * group that has a gap, or 0. */
TC_MUST_USE tc_err lineage_find_gap(struct lineage *m, uint64_t *ret_group_id,
                                    struct tc_buf *ret_why);
TC_MUST_USE tc_err lineage_find_lost_end(struct lineage *m, uint64_t requested_ms,
                                         enum lineage_loss *ret_loss, uint64_t *ret_group_id,
                                         struct tc_buf *ret_why);

/* Raise *from_ms until the archive has every later write of the groups and their ancestors.
 *
 * Errors  TC_ENOTFOUND  a gap has no snapshot yet; those of the archive
 */
TC_MUST_USE tc_err lineage_skip_missing_log(struct lineage *m, uint64_t *from_ms,
                                            struct tc_buf *ret_why);

/* Raise *newest_ms to the time of the newest archived entry of the groups.
 *
 * Errors  those of the archive
 */
TC_MUST_USE tc_err lineage_find_newest(struct lineage *m, uint64_t *newest_ms,
                                       struct tc_buf *ret_why);

/* Visit the table's writes after the restore point, up to until_ms, following later splits and
 * merges. Writes to one key are visited in order. An error from `visit` stops the walk and is
 * returned.
 *
 * Every write up to *ret_complete_ms has been visited. That time is earlier than until_ms if the
 * log has been trimmed.
 *
 * Errors  as lineage_open
 */
typedef tc_err lineage_visit_write(void *user, const struct entry_write *w);
TC_MUST_USE tc_err lineage_follow(struct lineage *m, uint64_t until_ms, lineage_visit_write *visit,
                                  void *user, uint64_t *ret_complete_ms, struct tc_buf *ret_why);

#endif
