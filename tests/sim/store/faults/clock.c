/* One node's wall clock is two hours or ten years wrong in either direction, from the start or
 * suddenly. This must have no effect: no item expires early, and the hybrid times of all logs stay
 * close to the true time (checked in replay.c). In other seeds all clocks leap together while every
 * node is down. */
#include "sim/store/world.h"

#include "base/probe.h"

#include <inttypes.h>

#define HOUR_NS  INT64_C(3600000000000)
#define DAY_NS   (24 * HOUR_NS)
#define YEARS_NS (10 * 365 * 24 * HOUR_NS)

enum {
    EVERY_MS_MAX = 8000,
};

static void set_clock_error(struct world *w, int64_t off_ns) {
    struct world_clock *k = &w->clock;
    w->nodes[k->node].clock.wall_offset_ns += (uint64_t)(off_ns - k->off_ns);
    k->off_ns = off_ns;
    world_trace(w, "fault: the clock of node %u is %" PRId64 " s wrong", k->node,
                off_ns / 1000000000);
}

static void jump_wrong_clock(struct world *w) {
    static const int64_t offs[] = {2 * HOUR_NS, -2 * HOUR_NS, YEARS_NS, -YEARS_NS, 0};
    set_clock_error(w, offs[tc_prng_below(&w->clock.prng, sizeof offs / sizeof offs[0])]);
}

void world_clock_init(struct world *w) {
    w->clock.prng = sim_stream(w->seed, "wrong clock", 0);
    w->clock.node = (uint32_t)tc_prng_below(&w->clock.prng, w->swarm.nodes);
    if (tc_prng_chance(&w->clock.prng, 1, 2))
        jump_wrong_clock(w);
    world_push(w, 1000 * (uint64_t)WORLD_MS_NS, EVENT_CLOCK, 0, 0, NULL);
}

void world_clock_next(struct world *w) {
    if (w->calm)
        return;
    jump_wrong_clock(w);
    world_push(w, tc_prng_between(&w->clock.prng, 1, EVERY_MS_MAX) * WORLD_MS_NS, EVENT_CLOCK, 0, 0,
               NULL);
}

void world_clock_correct_if_tied(struct world *w) {
    uint32_t lost = 0;
    for (uint32_t i = 0; i < w->swarm.nodes; i++)
        lost += w->nodes[i].lost;
    if (w->clock.off_ns < 0 && w->swarm.nodes - lost == 2)
        set_clock_error(w, 0);
}

uint64_t world_clock_latest_ns(const struct world *w, uint64_t now_ns) {
    uint64_t drift_ns = now_ns / 1000000 * (uint64_t)w->swarm.drift_ppm;
    return WORLD_WALL_S * UINT64_C(1000000000) + UINT64_C(1000000000) + now_ns + drift_ns;
}

/* Below format level 3 a store does not promise to notice clocks that were set back. */
void world_clock_outage(struct world *w) {
    struct world_clock *k = &w->clock;
    if (!w->swarm.outages || k->outage_count == WORLD_OUTAGES_MAX)
        return;
    bool back = w->swarm.format_level >= 3 && tc_prng_chance(&w->streams.faults, 1, 3);
    int64_t leap_ns = back ? -3 * DAY_NS : 40 * DAY_NS;
    int64_t before_ns = k->outage_count ? k->outages[k->outage_count - 1].shift_ns : 0;
    k->outages[k->outage_count++] = (struct world_outage){w->now_ns, before_ns + leap_ns};
    for (uint32_t i = 0; i < w->swarm.nodes; i++)
        w->nodes[i].clock.wall_offset_ns += (uint64_t)leap_ns;
    TC_PROBE("sim: all clocks leap during an outage");
    world_trace(w, "fault: all clocks leap by %" PRId64 " days", leap_ns / DAY_NS);
}

/* The entry was made at some time after now_ns, and an hour covers all other clock errors. */
uint64_t world_clock_earliest_ns(const struct world *w, uint64_t now_ns) {
    int64_t least_ns = 0;
    for (uint32_t i = 0; i < w->clock.outage_count; i++) {
        const struct world_outage *o = &w->clock.outages[i];
        if (o->at_ns < now_ns || o->shift_ns < least_ns)
            least_ns = o->shift_ns;
    }
    return WORLD_WALL_S * UINT64_C(1000000000) + (uint64_t)(least_ns - HOUR_NS);
}
