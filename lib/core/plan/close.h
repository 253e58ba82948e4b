/* Decides how long a DELETING table keeps its groups for the transactions that they have committed
 * (docs/internals/protocols/transactions.md). Pure: the caller keeps the state and passes the time.
 *
 * The wait has no limit while another table needs an outcome, or while a group lacks a leader and
 * an unreachable node would keep the table DELETING anyway. Any other wait ends after
 * PLAN_CLOSE_PATIENCE_MS, because a table that is beyond repair must remain deletable.
 */
#ifndef TC_CORE_PLAN_CLOSE_H
#define TC_CORE_PLAN_CLOSE_H

#include "core/plan/plan.h"

enum {
    PLAN_CLOSE_PATIENCE_MS = 30000,
};

/* The state of one table. It starts zeroed, and losing it only prolongs the wait. */
struct plan_close {
    uint64_t report_ns;  /* when the wait is reported to the operator; 0: it has not begun */
    uint64_t give_up_ns; /* when a limited wait ends */
    bool done;           /* stays set, because partly deleted groups have no leaders to ask */
};

/* Set t->closing, t->may_hide and t->stuck_group_id. The snapshot must have all groups of the
 * table, and t->schema must be its final schema. Returns a group that this call has given up on, or
 * 0. */
uint64_t plan_close_step(struct plan_close *c, const struct plan_snapshot *s, struct plan_table *t,
                         uint64_t now_ns);

#endif
