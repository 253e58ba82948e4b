/* Wall clock faults: one node's clock is hours or years wrong, or all clocks leap in an outage. */
#ifndef TC_SIM_STORE_CLOCK_H
#define TC_SIM_STORE_CLOCK_H

#include "base/prng.h"

#include <stdint.h>

#define WORLD_WALL_S 1700000000u /* true time at the start of a run */

enum {
    WORLD_OUTAGES_MAX = 8,
};

struct world;

struct world_clock {
    struct tc_prng prng;
    uint32_t node;  /* the node whose clock is wrong */
    int64_t off_ns; /* its current error */
    struct world_outage {
        uint64_t at_ns;
        int64_t shift_ns; /* offset of all clocks from simulated time after at_ns */
    } outages[WORLD_OUTAGES_MAX];
    uint32_t outage_count;
};

void world_clock_init(struct world *w);
/* Make the wrong clock jump again. In the calm phase it keeps its last error. */
void world_clock_next(struct world *w);
/* Of only two clocks the earlier one counts, so a slow one delays expiry until an operator corrects
 * it. Do what that operator does. */
void world_clock_correct_if_tied(struct world *w);
/* Return the latest time that a correct clock can show at now_ns, allowing for jitter and drift. */
uint64_t world_clock_latest_ns(const struct world *w, uint64_t now_ns);
/* Call while all nodes are down. If the swarm has outages, all clocks move 40 days forward or 3
 * days back. */
void world_clock_outage(struct world *w);
/* Return a lower bound for the hybrid time of a request made at now_ns in a swarm with outages. */
uint64_t world_clock_earliest_ns(const struct world *w, uint64_t now_ns);

#endif
