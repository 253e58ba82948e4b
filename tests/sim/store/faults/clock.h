/* One node whose clock of the wall is hours or years wrong, and what must not come of it. */
#ifndef TC_SIM_STORE_CLOCK_H
#define TC_SIM_STORE_CLOCK_H

#include "base/prng.h"

#include <stdint.h>

#define WORLD_WALL_S 1700000000u /* true time when a world begins */

enum {
    WORLD_OUTAGES_MAX = 8,
};

struct world;

struct world_clock {
    struct tc_prng prng;
    uint32_t node;  /* the one that is wrong */
    int64_t off_ns; /* at present */
    struct world_outage {
        uint64_t at_ns;
        int64_t shift_ns; /* of all clocks from then on, against the simulated time */
    } outages[WORLD_OUTAGES_MAX];
    uint32_t outage_count;
};

void world_clock_init(struct world *w);
/* It jumps, while there are faults; afterwards it stays as it is. */
void world_clock_next(struct world *w);
/* True time and what honest clocks may be ahead of it by now: jitter, and their rate. */
uint64_t world_clock_latest_ns(const struct world *w, uint64_t now_ns);
/* All nodes are down. If the swarm has outages, 40 days pass, or all clocks are set back. */
void world_clock_outage(struct world *w);
/* A lower bound for the hybrid time of a request made at now_ns in a swarm with outages. */
uint64_t world_clock_earliest_ns(const struct world *w, uint64_t now_ns);

#endif
