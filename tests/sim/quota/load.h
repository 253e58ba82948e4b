/* Workloads for admission control. Each row describes the requests, the faults and the bounds.
 *
 * Two simulators run these rows: tercet-sim-quota (main.c) on the pure core alone, and
 * tercet-sim-suite (suite/admission.h) on the daemons' own code. Time is counted in ticks from 1.
 */
#ifndef TC_SIM_QUOTA_LOAD_H
#define TC_SIM_QUOTA_LOAD_H

#include "core/quota/quota.h"

enum {
    SIM_LOAD_GACS = 3,
    SIM_LOAD_TICKS_PER_S = 1000,
};

#define SIM_LOAD_TICK_NS UINT64_C(1000000)

enum sim_load_shape {
    SIM_LOAD_EVEN,   /* all routers have the same demand */
    SIM_LOAD_JUMPS,  /* a tenth of the routers has all demand; it moves every 20 s */
    SIM_LOAD_ZIPF,   /* router k has 1/k of the first one's demand; it rotates every 20 s */
    SIM_LOAD_GREEDY, /* one router demands 5 times the limit; only the others are checked */
};

struct sim_load_row {
    const char *name;
    size_t routers;
    uint64_t limit; /* units per second */
    double wanted;  /* total demand, as a multiple of the limit */
    enum sim_load_shape shape;
    /* Bounds, as fractions of the requests (throttled) or of the limit. 0 disables a bound. */
    double throttled, over_second, over_minute, unused, over_all;
    unsigned seconds;                /* duration; 0 means 125 */
    unsigned loss;                   /* percent of messages that come too late or never */
    unsigned fast;                   /* percent that routers' clocks are fast */
    unsigned restart_ms;             /* interval between router restarts */
    unsigned gac_dies_s;             /* interval at which the next of the three gacs is down */
    unsigned away_from_s, away_to_s; /* outage of all gacs; only its throttles are counted */
    unsigned saved_ms;               /* burst credit; 0 means 250, too little to hide errors */
};

/* Return NULL if the index is out of range. */
const struct sim_load_row *sim_load_row(size_t index);
size_t sim_load_row_count(void);
struct quota_limit sim_load_limit(const struct sim_load_row *row);
/* The run ends before this tick. */
uint64_t sim_load_ticks(const struct sim_load_row *row);
bool sim_load_gac_is_dead(const struct sim_load_row *row, size_t gac, uint64_t tick);
bool sim_load_gacs_are_away(const struct sim_load_row *row, uint64_t tick);
bool sim_load_router_restarts(const struct sim_load_row *row, uint64_t tick);

/* One run of a row. `admit` offers a request of one unit to a router and returns its verdict. */
struct sim_load;
struct sim_load *sim_load_new(const struct sim_load_row *row, uint64_t seed,
                              bool (*admit)(void *user, size_t router), void *user);
void sim_load_free(struct sim_load *l);
/* Offer the requests of this tick to all routers. */
void sim_load_offer(struct sim_load *l, uint64_t tick);

void sim_load_print_head(void);
/* Print the row's figures and return whether they are within its bounds. `asks` is the number of
 * reports that the routers sent. */
bool sim_load_check(const struct sim_load *l, uint64_t asks);

#endif
