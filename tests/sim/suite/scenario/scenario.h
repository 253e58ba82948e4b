/* scenario: the named scenarios, and the four that repeat a single kind of fault.
 *
 * one-way: one direction of a link between a storage node and another storage node, an autoadmin
 * or a memds is cut for seconds, one link at a time. No group should need an election.
 *
 * rolling: each storage node in turn is drained with SIGTERM and restarted. Every leadership
 * must be transferred to a replica that can take it.
 *
 * hanging-disk: for some seconds, each write to one storage node's otherwise fast disk takes a
 * second. Heartbeats, leases and reads must not wait for the disk.
 *
 * slow-reads: the stores cache almost nothing, and all reads from one node's disk hang for 3 s.
 * Requests may wait for them, so there is no bound on stalls.
 *
 * In addition to the checks of every run, these four fail if an election starts because a
 * leader was unreachable (elections after a resignation are counted separately), or if a
 * partition in use stalls for longer than the scenario's bound. In hanging-disk, the bound
 * applies to reads only.
 *
 * The stores scenario has random faults and two stores in each storage process. For the others,
 * see bank.h, restore.h, overload.h, admission.h, stream/scenario.h, global/scenario.h and
 * lifetime/lifetime.h.
 */
#ifndef TC_SIM_SUITE_SCENARIO_H
#define TC_SIM_SUITE_SCENARIO_H

#include "sim/suite/suite.h"

/* Find a scenario by name. Return false if there is none. */
bool suite_scenario_find(const char *name, enum suite_scenario *ret);
const char *suite_scenario_name(enum suite_scenario scenario);
/* Return true if the scenario uses the random faults of fault.c. */
bool suite_scenario_has_random_faults(const struct suite *s);
/* Set how long the faults last in all later runs. */
void suite_scenario_set_duration(uint64_t ns);
/* Adapt the run's random parameters to its scenario. Scenarios without random faults get a
 * steady load and a network without random stalls. */
void suite_scenario_swarm(struct suite *s);
/* Inject the scenario's faults for swarm.faults_ns, and check their effect on availability. */
void suite_scenario_run(struct suite *s);
/* Record a successful request on a partition key. read_ns is a read's send time, or 0. */
void suite_scenario_served(struct suite *s, uint32_t partition, uint64_t read_ns);

#endif
