/* The model of the disks. A copy takes its space when it is complete, and a deleted replica frees
 * its space some seconds after it has left the census. */
#include "base/minmax.h"
#include "world.h"

#include <stdio.h>

enum {
    GROUP_BYTES = 100 << 20,
    DELETE_MS = 3000,
};

struct deletion {
    uint64_t store, bytes;
};

uint64_t disks_group_bytes(uint32_t table_id) {
    static const uint64_t megabytes[] = {0, 10, 100, 500, 2000};
    if (!world.skewed)
        return GROUP_BYTES;
    const uint64_t mean = megabytes[table_id % (sizeof megabytes / sizeof megabytes[0])] << 20;
    return mean / 2 + tc_prng_below(&world.prng, mean + 1);
}

/* The sizes are 1, 2 and 4 units, and the smallest disks start nearly full. */
void disks_vary(void) {
    uint64_t unit = 0;
    for (uint32_t i = 0; i < world.store_count; i++)
        unit = max_u64(unit, world.stores[i].used_bytes);
    for (uint32_t i = 0; i < world.store_count; i++) {
        struct store *s = &world.stores[i];
        s->disk_bytes = unit << (i / ZONES % 3);
        s->used_bytes += i / ZONES % 6 == 1 ? s->disk_bytes / 5 : 0;
    }
}

void disks_note_move(struct group *g, uint32_t from, uint32_t to) {
    uint16_t *left = &g->left[world.stores[from].zone[strlen("zone-")] - 'a'];
    world.counts.moved_bytes += g->bytes;
    world.counts.zone_moves += stores_in_leader_zone(from);
    if (*left == to + 1)
        fprintf(stderr,
                "a replica of %llu MB returns from %u permille and %zu replicas to %u and %zu\n",
                (unsigned long long)(g->bytes >> 20), disks_usage(from),
                world.stores[from].census.replica_count, disks_usage(to),
                world.stores[to].census.replica_count);
    world.counts.returns += *left == to + 1;
    *left = (uint16_t)(from + 1);
}

void disks_delete(uint32_t store, uint64_t bytes) {
    const struct deletion d = {store, bytes};
    tc_buf_append(&world.deletions[(world.tick + DELETE_MS / TICK_MS) % TICKS], &d, sizeof d);
}

void disks_tick(void) {
    struct tc_buf *due = &world.deletions[world.tick % TICKS];
    for (size_t at = 0; at < due->len; at += sizeof(struct deletion)) {
        struct deletion d;
        memcpy(&d, due->data + at, sizeof d);
        world.stores[d.store].used_bytes -= d.bytes;
    }
    tc_buf_deinit(due);
}

uint32_t disks_usage(uint32_t store) {
    return (uint32_t)(world.stores[store].used_bytes * 1000 / world.stores[store].disk_bytes);
}

void disks_spread(uint32_t *ret_lowest, uint32_t *ret_highest) {
    *ret_lowest = UINT32_MAX;
    *ret_highest = 0;
    for (uint32_t i = 0; i < world.store_count; i++) {
        if (!world.stores[i].up)
            continue;
        *ret_lowest = (uint32_t)min_u64(*ret_lowest, disks_usage(i));
        *ret_highest = (uint32_t)max_u64(*ret_highest, disks_usage(i));
    }
}
