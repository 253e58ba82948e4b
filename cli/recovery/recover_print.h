/* Prints the plan of `tercet recover` on standard output. */
#ifndef TC_CLI_RECOVERY_RECOVER_PRINT_H
#define TC_CLI_RECOVERY_RECOVER_PRINT_H

#include "restore/recovery/recover_apply.h"

enum {
    RECOVER_PLAN_ID_BYTES = 20,
};

struct recover_job {
    struct recovery recovery;
    uint64_t *gone; /* groups that no node has */
    size_t gone_count;
    bool json;
    bool may_need_refill; /* an interrupted run may have recovered the system group */
};

const char *recover_plan_id_text(const struct recover_plan *p, char text[RECOVER_PLAN_ID_BYTES]);

void recover_print_text(const struct recover_job *j);
void recover_print_json(const struct recover_job *j);
/* Print only the plan's table, or only the groups that no node has. */
void recover_print_groups(const struct recovery *r);
void recover_print_gone(const struct recover_job *j);

#endif
