/* Carry out a recovery plan: make each group continue from its best surviving replica, without the
 * lost ones (docs/internals/protocols/recover.md). Calls block. Threads: one. */
#ifndef TC_RECOVERY_RECOVER_APPLY_H
#define TC_RECOVERY_RECOVER_APPLY_H

#include "recovery/recover_plan.h"

struct recovery {
    struct cluster *cluster;
    struct groups groups;
    struct recover_options options;
    struct recover_plan plan;
    /* Called when plan has been replaced by one for the groups that recovered logs have created. */
    void (*on_children)(const struct recovery *r);
};

/* Recover the groups of r->plan, the system group first, and then the groups that splits and merges
 * in their logs create. Replaces r->groups and r->plan. Failures go to r->options.reporter.
 *
 * Returns false if groups of the second kind are left, or if no node responds any more.
 * *ret_complete is set if all groups of the original plan were recovered and the id counter is
 * safe. */
bool recover_apply(struct recovery *r, bool *ret_complete);

#endif
