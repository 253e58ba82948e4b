/* Executes one planned action. Every action is idempotent. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_EXECUTE_H
#define TC_SERVICES_AUTOADMIN_SHELL_EXECUTE_H

#include "../observe/shell_observe.h"

enum {
    SHELL_CONTROL_DEADLINE_MS = 3000
};

const char *shell_action_name(enum plan_action_type type);
/* Execute one of the plan's actions. Returns TC_ESTALE if the state has changed since the snapshot,
 * so that a new plan is needed. */
TC_MUST_USE tc_err shell_execute(struct catalog *system, const struct shell_view *v,
                                 const struct plan_out *plan, const struct plan_action *a);

#endif
