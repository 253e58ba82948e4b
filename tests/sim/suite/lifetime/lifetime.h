/* lifetime: 400 days in the life of a cluster, with default retention.
 *
 * The run alternates between a few random actions (actions.c) and an idle period, which is skipped
 * (time.c). After each idle period the scrubber completes its overdue runs. Each seed enables a
 * random subset of the actions.
 *
 * The checker (check.c) compares what the API returns with a model (model.c):
 *   - every table has the model's items, and every index matches its table;
 *   - every backup and restore point that the API lists restores to the model's items of that time;
 *   - system backups expire.
 * check_archive.c checks that the archive holds nothing that no restore point needs.
 */
#ifndef TC_SIM_SUITE_LIFETIME_H
#define TC_SIM_SUITE_LIFETIME_H

#include "daemon/log.h"
#include "sim/suite/suite.h"

/* Start the cluster and run the whole scenario. A failure is reported through suite_fail. */
void suite_lifetime_run(struct suite *s);
/* Check one log line of a daemon. */
void suite_lifetime_log(struct suite_proc *p, enum daemon_log_level level, const char *text);

#endif
