/* load: what routers are asked for, the trouble that they meet, and the bounds that must hold.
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
    SIM_LOAD_EVEN,   /* every router wants the same */
    SIM_LOAD_JUMPS,  /* a tenth of the routers wants everything, every 20 s another tenth */
    SIM_LOAD_ZIPF,   /* the k-th router wants 1/k of what the first does; every 20 s others lead */
    SIM_LOAD_GREEDY, /* one wants five times the limit, the others a twentieth; they are judged */
};

struct sim_load_row {
    const char *name;
    size_t routers;
    uint64_t limit; /* units per second */
    double wanted;  /* times the limit */
    enum sim_load_shape shape;
    /* What must hold, as a part of what was asked or of the limit. 0: not looked at. */
    double throttled, over_second, over_minute, unused, over_all;
    unsigned seconds;                /* 0: 125 */
    unsigned loss;                   /* percent of messages that come too late or never */
    unsigned fast;                   /* percent that routers' clocks are fast */
    unsigned restart_ms;             /* a router begins anew so often */
    unsigned gac_dies_s;             /* so often another one of the three is the one that is dead */
    unsigned away_from_s, away_to_s; /* no gac answers; throttles are counted meanwhile only */
    unsigned saved_ms;               /* 0: a quarter of a second, so that it hides no error */
};

/* NULL: there are fewer. */
const struct sim_load_row *sim_load_row(size_t index);
size_t sim_load_row_count(void);
struct quota_limit sim_load_limit(const struct sim_load_row *row);
/* The run ends before this tick. */
uint64_t sim_load_ticks(const struct sim_load_row *row);
bool sim_load_gac_is_dead(const struct sim_load_row *row, size_t gac, uint64_t tick);
bool sim_load_gacs_are_away(const struct sim_load_row *row, uint64_t tick);
bool sim_load_router_restarts(const struct sim_load_row *row, uint64_t tick);

/* One run of a row. admit: a request of one unit has come to that router; true: it was admitted. */
struct sim_load;
struct sim_load *sim_load_new(const struct sim_load_row *row, uint64_t seed,
                              bool (*admit)(void *user, size_t router), void *user);
void sim_load_free(struct sim_load *l);
/* The requests of that tick, for all routers. */
void sim_load_offer(struct sim_load *l, uint64_t tick);

void sim_load_print_head(void);
/* Prints the row's figures, and the bounds that they break. asks: of all routers at their gacs. */
bool sim_load_judge(const struct sim_load *l, uint64_t asks);

#endif
