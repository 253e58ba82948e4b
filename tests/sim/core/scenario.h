/* Scenarios of the core simulator. A scenario changes the swarm that a seed has drawn so that every
 * seed concentrates on one kind of failure. Regression tests and mutants.txt use scenarios instead
 * of particular seeds, whose runs change whenever the code changes. */
#ifndef TC_SIM_CORE_SCENARIO_H
#define TC_SIM_CORE_SCENARIO_H

#include "sim/core/cluster.h"

struct sim_scenario {
    const char *name;
    const char *summary;
    void (*adjust)(struct sim_swarm *s);
};

/* The last element has a NULL name. */
extern const struct sim_scenario sim_scenarios[];

/* Return NULL if no scenario has this name. */
const struct sim_scenario *sim_scenario_find(const char *name);
/* Run one seed of the scenario. A NULL scenario runs the swarm as drawn, like sim_run(). */
struct sim_result sim_scenario_run(const struct sim_scenario *scenario, uint64_t seed,
                                   void (*trace)(void *user, const char *line), void *user);

#endif
