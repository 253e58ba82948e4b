/* regions: what an operator does with regions and replicas, for the global and lifetime scenarios.
 *
 * The functions wait like those of lifetime/world.h. Unless they take a set of regions (bit i:
 * region i), they act in the current region. None changes the current region. */
#ifndef TC_SIM_SUITE_GLOBAL_REGIONS_H
#define TC_SIM_SUITE_GLOBAL_REGIONS_H

#include "sim/suite/admin/task.h"
#include "sim/suite/lifetime/world.h"

/* Run a statement in each region of the set. It must not leave the loop early. */
#define REGIONS_EACH(set)                                                                          \
    for (uint32_t outer_ = life.suite->region, rest_ = (set); regions_enter_next(&rest_, outer_);)
#define REGIONS_IN(region) REGIONS_EACH(1U << (region))
bool regions_enter_next(uint32_t *rest, uint32_t outer);

static inline uint32_t regions_all(void) {
    return (1U << life.suite->region_count) - 1;
}

/* ---- regions.c: through the DynamoDB API */

/* Repeat the request until the table lists the new replica. */
void regions_request_replica(const char *table, uint32_t region);
/* Repeat the request until the replica is leaving. `action` is "Delete" or "Disassociate". */
void regions_request_departure(const char *table, const char *action, uint32_t region);
/* Wait until the table lists a replica in the region. */
void regions_await_listed(const char *table, uint32_t region);
/* Wait until the table is ACTIVE in these regions, and lists exactly the others, as ACTIVE. */
void regions_await_members(const char *table, uint32_t members);
void regions_await_deleted(const char *table);

/* ---- records.c: through the catalog and the replicators */

/* Add all regions to each other, as `tercet region add` does apart from reading certificates. */
void regions_introduce(void);
/* Remove a member without contacting it. */
void regions_force_out(const char *table, uint32_t region);
/* Wait until no member has a version row, or the only member's table is regional. Skip time while
 * the floor is held, and to let the slowest clock reach the versions of the fastest. */
void regions_await_rest(const char *table, uint32_t members);
/* Return the replica's floor, or 0 if it cannot be read. Call this from a task. */
uint64_t regions_read_floor_ns(struct catalog *c, const char *table);
/* Return the skew of the fastest clock. */
int64_t regions_highest_skew_ns(void);

#endif
