/* Carry out a recovery plan: make each group continue from the surviving replica that the plan
 * chose, without the lost replicas (docs/internals/protocols/recover.md). Calls block and must come
 * from one thread. */
#ifndef TC_RESTORE_RECOVERY_RECOVER_APPLY_H
#define TC_RESTORE_RECOVERY_RECOVER_APPLY_H

#include "restore/recovery/recover_plan.h"

struct recovery {
    struct cluster *cluster;
    struct groups groups;
    struct recover_options options;
    struct recover_plan plan;
    /* Called after `plan` has been replaced by a plan for the child groups, which are the groups
     * created by splits and merges in the recovered logs. */
    void (*on_children)(const struct recovery *r);
};

/* Recover the groups of r->plan, starting with the system group. Then recover the child groups,
 * which are created by splits and merges in the recovered logs. Replaces r->groups and r->plan.
 * Without the archive, no other group is recovered until recover_refill has succeeded.
 * If the cluster has an archive, a transaction check is recorded before any table is recovered
 * (recover_pending.h). Failures go to r->options.reporter.
 *
 * Returns false if some child groups remain unrecovered, or if no node responds any more.
 * *ret_complete is set if all groups of the original plan were recovered, that check was recorded
 * and, if the plan included the system group, recover_skip_ids succeeded. */
bool recover_apply(struct recovery *r, bool *ret_complete);

#endif
