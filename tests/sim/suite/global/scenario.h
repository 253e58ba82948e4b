/* The global scenario: one global table in two or three whole clusters.
 *
 * A run is a series of episodes. In each, clients of all regions write the same keys (clients.c)
 * under random faults (faults.c), while the members change or a region suffers a disaster
 * (events.c). The writes and faults then stop, and the replicas must converge on a state that the
 * clients' history allows (check.c, order.c). */
#ifndef TC_SIM_SUITE_GLOBAL_SCENARIO_H
#define TC_SIM_SUITE_GLOBAL_SCENARIO_H

#include "daemon/log.h"
#include "sim/suite/suite.h"

/* Start the clusters and run the whole scenario. A failure is reported through suite_fail. */
void suite_global_run(struct suite *s);
/* Receive one log line of a daemon. */
void suite_global_log(struct suite_proc *p, enum daemon_log_level level, const char *text);

#endif
