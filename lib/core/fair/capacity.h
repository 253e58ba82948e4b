/* Estimates the throughput at which a store, and a cluster without one zone, would be saturated.
 *
 * A store divides the units that it has served by the time for which it was busy or waiting for a
 * CPU, because it can serve more only in the remaining time. Background work, the writes of other
 * leaders, and small batches at low load all make that quotient too low. The estimate is therefore
 * the best window of the last one to two weeks, and there is none until requests have kept the
 * store busy. It is meant for a warning, and must not limit any request.
 *
 * Amounts are read units; a write unit counts as FAIR_WRITE_READS of them. The module does no I/O
 * and allocates nothing.
 */
#ifndef TC_CORE_FAIR_CAPACITY_H
#define TC_CORE_FAIR_CAPACITY_H

#include "base/slice.h"

enum {
    FAIR_WRITE_READS = 3,
    FAIR_CAPACITY_WINDOW_MS = 10000,
    FAIR_CAPACITY_PERIOD_MS = 7 * 86400 * 1000,
    FAIR_CAPACITY_UNITS_MIN = 3000, /* per second; a window with fewer is ignored */
};

/* A zeroed struct is ready for use. */
struct fair_capacity {
    uint64_t served_mu, busy_ns, window_ms; /* of the window in progress */
    uint64_t period_ms;                     /* the age of `current` */
    uint64_t starved_ns, starved_before_ns; /* totals: now, and when the window began */
    struct fair_capacity_period {
        uint64_t best_units;
        bool was_busy;
    } current, previous;
};

/* Count the milli-units of a request that was served. */
static inline void fair_capacity_charge(struct fair_capacity *c, uint64_t mu, bool write) {
    c->served_mu += write ? mu * FAIR_WRITE_READS : mu;
}

/* Return true if a step of `passed_ms` would end the window. Before that step, the caller sets
 * `starved_ns` to the total time for which the store has waited for a CPU, if it knows that. */
static inline bool fair_capacity_window_ends(const struct fair_capacity *c, uint64_t passed_ms) {
    return c->window_ms + passed_ms >= FAIR_CAPACITY_WINDOW_MS;
}

/* Record that the store was busy for `busy_ns` of the `passed_ms` since the last call. */
void fair_capacity_step(struct fair_capacity *c, uint64_t busy_ns, uint64_t passed_ms);
/* Return the store's capacity in units per second, or 0 if it is unknown. */
uint64_t fair_capacity_units(const struct fair_capacity *c);

struct fair_capacity_store {
    struct tc_slice zone;
    uint64_t units; /* its fair_capacity_units */
    bool in_leader_zone;
};

/* Return the units per second that the stores can serve without their largest zone, or 0 if that is
 * unknown. Every store counts as much as the best one, because a store that leads few groups cannot
 * measure its own capacity. The result is at most what a preferred leader zone can serve. Reorders
 * `stores`. */
uint64_t fair_capacity_zone_down(struct fair_capacity_store *stores, size_t count);

#endif
