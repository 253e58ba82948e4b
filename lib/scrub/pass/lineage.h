/* lineage: what groups held at a moment, from the archive alone, every log read once.
 *
 * A table's groups are split and merged, so that its items lie in the logs of many groups, which
 * continue each other. Groups that do so without a snapshot in between are a family: they are read
 * together, parents before children, into one tree. A group with a snapshot of its own is a family
 * by itself. So what is read, and how long that takes, follows the data and not the number of
 * groups.
 *
 * Checked on the way, as in a deep pass: each object against the manifest's checksum, each entry
 * against the chain of its log, each snapshot against its content sums, each log's beginning
 * against its parents' end.
 *
 * Threads: one; blocks. Memory: the tree's cache, what the manifests name of objects to be read.
 * Limits: LINEAGE_GROUPS_MAX groups, ancestors included. The tree lies in a scratch file in
 * env->dir that is named after the first group: one moment of a table at a time.
 */
#ifndef TC_SCRUB_PASS_LINEAGE_H
#define TC_SCRUB_PASS_LINEAGE_H

#include "core/entry/entry.h"
#include "engine/reference/reference.h"
#include "proto/restore_plan.pb-c.h"
#include "scrub/pass/pass.h"

enum {
    LINEAGE_GROUPS_MAX = 8192,
};

struct lineage;

struct lineage_config {
    const struct pass_env *env;     /* with tails: bundles have the ends of many logs */
    const struct pass_nodes *nodes; /* asked for marks; NULL: logs are taken as they are archived */
    uint64_t table_id;
    const uint64_t *group_ids;
    size_t group_count;
    uint64_t at_ms;
    /* Trimming has always kept this restore point, as it does for a backup. A cut that follows the
     * point's extent (engine/archive/trim.h) then holds none of its writes. */
    bool retained;
};

/* What these groups held at the end of that millisecond, and what those held that they had become
 * by then or were made from later. Finds out which groups these are; no items are read yet.
 *
 * Waits until the archive has all that was written to them by the moment. A log says so itself:
 * times rise in it, so whatever is later than the moment, or ends the log, has everything of the
 * moment before it. If a log says nothing, whoever leads the table's groups logs marks, until the
 * logs' own clock is past the moment. No other clock counts.
 *
 * ret_why: what is missing, for people; empty before.
 *   Errors   TC_ENOTFOUND  not archived, or no longer so far back; TC_ECORRUPT, TC_ELIMIT; those of
 *            the archive; TC_EUNAVAILABLE  a group is not led, or a node is silent that may hold
 * it; TC_ETIMEOUT  the archive lags, or the moment is yet to come; TC_ECLOSED */
TC_MUST_USE tc_err lineage_open(const struct lineage_config *config, struct lineage **ret_lineage,
                                struct tc_buf *ret_why);
/* Open the groups that a restore plan lists. No manifest is read and no node is contacted: exactly
 * the objects of the plan are read, and a damaged one is an error. The plan is copied.
 *   Errors   TC_ECORRUPT  the plan is malformed */
TC_MUST_USE tc_err lineage_open_plan(const struct pass_env *env,
                                     const Tercet__Pb__RestorePlan *plan,
                                     struct lineage **ret_lineage);
/* After lineage_next has returned TC_EEND: list in the plan every group and object that was read.
 * The plan owns what is added, as if it had been unpacked. */
void lineage_describe(const struct lineage *m, Tercet__Pb__RestorePlan *plan);
/* NULL is a no-op. */
void lineage_free(struct lineage *m);
/* Leave out groups of which nobody asks for anything; before the first lineage_next. */
void lineage_narrow(struct lineage *m,
                    bool (*is_asked)(void *user, struct tc_slice start, struct tc_slice end),
                    void *user);
/* The next family's rows, valid until the next call. TC_EEND: that was all.
 *   Errors   as lineage_open; those of scratch files */
TC_MUST_USE tc_err lineage_next(struct lineage *m, struct reference **ret_rows,
                                struct tc_buf *ret_why);
/* The family's rows include what belongs to this key, if there is any. */
bool lineage_covers(const struct lineage *m, struct tc_slice key);

/* Visit the table's writes after the restore point, up to until_ms, through later splits and
 * merges. Writes to one key come in order. An error from visit ends the walk and is returned.
 *   ret_complete_ms  no write up to this time was missed; below until_ms if log has been trimmed
 *   Errors           as lineage_open */
typedef tc_err lineage_visit_write(void *user, const struct entry_write *w);
TC_MUST_USE tc_err lineage_follow(struct lineage *m, uint64_t until_ms, lineage_visit_write *visit,
                                  void *user, uint64_t *ret_complete_ms, struct tc_buf *ret_why);

#endif
