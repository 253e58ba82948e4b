#include "core/fair/capacity.h"

#include "base/minmax.h"
#include "base/sort.h"

enum {
    GROUP_ZONES = 3, /* zones in which a group has replicas */
    /* The utilization that one window must reach, in permille. A store shares its cores with RPC
     * and log threads, so it can be less than half busy on a saturated machine. */
    BUSY_MIN = 250,
};

static void end_window(struct fair_capacity *c) {
    const uint64_t busy_ms = min_u64(c->busy_ns / 1000000, c->window_ms);
    const uint64_t starved_ns = c->starved_ns - min_u64(c->starved_before_ns, c->starved_ns);
    const uint64_t used_ms = min_u64(busy_ms + starved_ns / 1000000, c->window_ms);
    if (busy_ms > 0 && c->served_mu / c->window_ms >= FAIR_CAPACITY_UNITS_MIN) {
        c->current.best_units = max_u64(c->current.best_units, c->served_mu / used_ms);
        c->current.was_busy |= busy_ms * 1000 >= c->window_ms * BUSY_MIN;
    }
    c->served_mu = c->busy_ns = c->window_ms = 0;
    c->starved_before_ns = c->starved_ns;
}

void fair_capacity_step(struct fair_capacity *c, uint64_t busy_ns, uint64_t passed_ms) {
    c->busy_ns += busy_ns;
    c->window_ms += passed_ms;
    c->period_ms += passed_ms;
    if (c->window_ms >= FAIR_CAPACITY_WINDOW_MS)
        end_window(c);
    if (c->period_ms < FAIR_CAPACITY_PERIOD_MS)
        return;
    c->previous = c->current;
    c->current = (struct fair_capacity_period){0};
    c->period_ms = 0;
}

uint64_t fair_capacity_units(const struct fair_capacity *c) {
    if (!c->current.was_busy && !c->previous.was_busy)
        return 0;
    return max_u64(c->current.best_units, c->previous.best_units);
}

static int by_zone(const void *a, const void *b) {
    const struct fair_capacity_store *x = a, *y = b;
    return tc_slice_cmp(x->zone, y->zone);
}

uint64_t fair_capacity_zone_down(struct fair_capacity_store *stores, size_t count) {
    uint64_t best_units = 0, largest_zone = 0, zones = 0, leading = 0;
    tc_sort(stores, count, sizeof *stores, by_zone);
    for (size_t i = 0, first = 0; i < count; i++) {
        if (!tc_slice_eq(stores[i].zone, stores[first].zone))
            first = i;
        zones += first == i;
        leading += stores[i].in_leader_zone;
        largest_zone = max_u64(largest_zone, i - first + 1);
        best_units = max_u64(best_units, stores[i].units);
    }
    const uint64_t units = best_units * (count - largest_zone);
    /* The leader zone leads the groups that have a replica in it, with another zone down. */
    const uint64_t led_units = best_units * leading * max_u64(zones - 1, GROUP_ZONES) / GROUP_ZONES;
    return leading > 0 ? min_u64(units, led_units) : units;
}
