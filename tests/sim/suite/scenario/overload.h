/* overload: a cluster with about a thousand idle groups is killed (in even seeds, drained) and
 * restarts on machines that give each storage node a small share of a CPU (os/cpu.c). A few
 * clients keep using some of the tables.
 *
 * The run fails if:
 *   - a request takes longer than SLOWEST_MAX_MS from its first attempt to success;
 *   - there are more than a few elections per group, which indicates an election storm;
 *   - a store reports its disk as slow;
 *   - a group has no leader LED_MAX_NS after the machines have become idle.
 */
#ifndef TC_SIM_SUITE_OVERLOAD_H
#define TC_SIM_SUITE_OVERLOAD_H

#include "sim/suite/suite.h"

void suite_overload_swarm(struct suite *s);
void suite_overload_run(struct suite *s);

#endif
