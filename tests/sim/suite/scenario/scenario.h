/* scenario: one kind of fault again and again, all else calm, and what it cost.
 *
 * One-way: what one storage node sends to another one, to an autoadmin or a memds (or they to it)
 * is lost for seconds, one link after the other: no group has a reason to elect.
 *
 * Rolling: every storage node in turn is drained by SIGTERM and started again: every leadership is
 * handed over by choice, and to somebody who can take it.
 *
 * Hanging disk: each write to one storage node's disk takes a second, for some seconds, after a
 * time in which it was quick: beats, leases and reads do not wait for it.
 *
 * Stores: the faults of a run without a scenario, with two stores in each storage process.
 *
 * Bank: the same with transactions; bank.h says what is judged.
 *
 * Restore: the same, and tables are restored to moments of the run; restore.h.
 *
 * Admission: no cluster, but gacs and up to a thousand routers that ask them; admission.h.
 *
 * Lifetime: 400 days of tables, backups, restores and disasters; lifetime/lifetime.h.
 *
 * Crowd: a cluster with many idle groups ends whole and starts again on busy machines; crowd.h says
 * what is judged.
 *
 * Judged of one-way, rolling and hanging disk on top of what every run is: no campaign began
 * because no leader was heard (a campaign on a leader's resignation is by choice, and is counted
 * apart), and no partition that clients use stood still for longer than the scenario's bound;
 * beside a hanging disk no read took longer than that.
 */
#ifndef TC_SIM_SUITE_SCENARIO_H
#define TC_SIM_SUITE_SCENARIO_H

#include "sim/suite/suite.h"

/* By its name; false: there is none. */
bool suite_scenario_find(const char *name, enum suite_scenario *ret);
const char *suite_scenario_name(enum suite_scenario scenario);
/* Its faults are those that the swarm drew. */
bool suite_scenario_has_random_faults(const struct suite *s);
/* The faults of every run from now on last so long. */
void suite_scenario_set_duration(uint64_t ns);
/* What the swarm drew, calmed: load without pause, a network that loses nothing by itself. */
void suite_scenario_swarm(struct suite *s);
/* Run the scenario's faults for swarm.faults_ns, and judge what they cost. */
void suite_scenario_run(struct suite *s);
/* A client's request on that partition key succeeded; read_ns: when it was sent, if it only read.
 */
void suite_scenario_served(struct suite *s, uint32_t partition, uint64_t read_ns);

#endif
