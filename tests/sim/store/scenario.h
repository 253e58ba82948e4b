/* Scenarios of the store simulator. In a scenario, every seed has the features and faults that one
 * kind of failure needs. Regression tests and mutants.txt use scenarios instead of particular
 * seeds, whose runs change whenever the code changes. */
#ifndef TC_SIM_STORE_SCENARIO_H
#define TC_SIM_STORE_SCENARIO_H

#include "sim/store/swarm.h"

struct world;

/* Each function is optional. */
struct world_scenario {
    const char *name;
    const char *summary;
    /* Swarms are drawn until this returns true, so only valid combinations of features occur. */
    bool (*accepts)(const struct world_swarm *s);
    /* Change the accepted swarm. */
    void (*adjust)(struct world_swarm *s);
    /* Run after the phase with random faults. Return false to skip the calm phase and its checks.
     */
    bool (*run)(struct world *w);
};

/* The last element has a NULL name. */
extern const struct world_scenario world_scenarios[];

/* Return NULL if no scenario has this name. */
const struct world_scenario *world_scenario_find(const char *name);
struct world_swarm world_scenario_swarm(const struct world_scenario *scenario, uint64_t seed);

#endif
