/* Measures the routing map of memds in a cluster of 1,000 stores: heap bytes per partition for
 * several table sizes, the CPU time of lookups, pushes and removals, and the cost of filling or
 * updating a map from a peer. It fails if a partition whose boundaries are hashes takes more than
 * 150 bytes.
 *
 * Usage: micro_memds [PARTITIONS]. It uses thread CPU time, so other load has little effect.
 */
#include "base/assert.h"
#include "base/prng.h"
#include "fleet.h"
#include "sync.h"

#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum {
    STORES = 1000,
    LOOKUPS = 500000,
    PARTITION_BYTES_MAX = 150,
    AGED_EPOCH = 9,
};

static double cpu_us(void) {
    struct timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (double)t.tv_sec * 1e6 + (double)t.tv_nsec / 1e3;
}

/* This includes the allocator's headers and rounding. */
static size_t heap_bytes(void) {
    const struct mallinfo2 info = mallinfo2();
    return info.uordblks + info.hblkhd;
}

static uint64_t count_of(const struct fleet *f) {
    return f->tables * f->partitions_per_table;
}

static void start_map(struct map *m) {
    map_init(m, /* record_count_max= */ 1 << 30, (struct map_time){.ms = FLEET_NOW_MS});
}

static double lookup_us(const struct fleet *f, struct map *m) {
    struct tc_prng prng = tc_prng(1);
    Tercet__Pb__Lookup lookup = TERCET__PB__LOOKUP__INIT;
    uint64_t key;
    lookup.has_key = true;
    lookup.key = (ProtobufCBinaryData){sizeof key, (uint8_t *)&key};
    const double began = cpu_us();
    for (int i = 0; i < LOOKUPS; i++) {
        key = tc_prng_u64(&prng);
        lookup.table_id = 2 + tc_prng_below(&prng, f->tables);
        const struct map_found found = map_lookup(m, &lookup, 0);
        TC_ASSERT(found.err == TC_OK && found.partition.len > 0);
    }
    return (cpu_us() - began) / LOOKUPS;
}

/* Print one row, and return the bytes per partition. */
static double measure_map(const struct fleet *f) {
    const size_t before = heap_bytes();
    const double began = cpu_us(), count = (double)count_of(f);
    struct map m;
    start_map(&m);
    fleet_push(f, 0, count_of(f), &m);
    const double push_us = (cpu_us() - began) / count;
    const double bytes = (double)(heap_bytes() - before) / count;
    printf("%8" PRIu64 " %10" PRIu64 " %9zu %-5s %9.1f %8.2f %9.2f\n", f->tables,
           f->partitions_per_table, f->key_bytes, f->epoch > 1 ? "aged" : "new", bytes, push_us,
           lookup_us(f, &m));
    map_deinit(&m);
    return bytes;
}

static void measure_sync(const char *what, struct map *to, struct map *from) {
    const double began = cpu_us();
    const struct sync_cost cost = sync_from(to, from);
    TC_ASSERT(cost.complete);
    printf("%-24s %9" PRIu64 " %9" PRIu64 " %11" PRIu64 " %8.1f %7.2f\n", what, cost.changed,
           cost.requests, cost.round_trips, (double)cost.bytes / 1e6, (cpu_us() - began) / 1e6);
}

static void measure_peers(struct fleet f) {
    struct map a, b;
    start_map(&a);
    start_map(&b);
    fleet_push(&f, 0, count_of(&f), &a);
    printf("\n%-24s %9s %9s %11s %8s %7s\n", "sync round", "records", "requests", "round trips",
           "MB", "CPU s");
    measure_sync("cold start", &b, &a);
    map_peer_synced(&b, (struct map_time){.ms = FLEET_NOW_MS}, 0);
    measure_sync("no difference", &b, &a);
    f.epoch++;
    fleet_push(&f, 0, count_of(&f) * 3 / STORES, &a);
    measure_sync("one store's partitions", &b, &a);
    double began = cpu_us();
    for (uint64_t i = 1; i <= 1000; i++)
        fleet_remove(&f, i, /* with_key= */ true, &a);
    printf("\nremoval: %.1f us", (cpu_us() - began) / 1000);
    began = cpu_us();
    fleet_remove(&f, 0, /* with_key= */ false, &a);
    printf("; as an earlier release sends it: %.0f us\n", cpu_us() - began);
    map_deinit(&a);
    map_deinit(&b);
}

static struct fleet fleet_of(uint64_t partitions, uint64_t per_table, uint64_t epoch) {
    return (struct fleet){.stores = STORES,
                          .tables = (partitions + per_table - 1) / per_table,
                          .partitions_per_table = per_table,
                          .key_bytes = 8,
                          .epoch = epoch,
                          .indexed = epoch > 1};
}

int main(int argc, char **argv) {
    const uint64_t partitions = argc > 1 ? strtoull(argv[1], NULL, 10) : 1000000;
    const uint64_t sizes[] = {100, 512, 4096}; /* 512 needs the most inner nodes */
    bool fits = true;
    printf("%8s %10s %9s %-5s %9s %8s %9s\n", "tables", "partitions", "key bytes", "state", "bytes",
           "push us", "lookup us");
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        const struct fleet f = fleet_of(partitions, sizes[i], AGED_EPOCH);
        fits = measure_map(&f) <= PARTITION_BYTES_MAX && fits;
    }
    struct fleet f = fleet_of(partitions, 1024, /* epoch= */ 1);
    fits = measure_map(&f) <= PARTITION_BYTES_MAX && fits;
    struct fleet hot = fleet_of(partitions, 1024, AGED_EPOCH);
    hot.key_bytes = 24; /* hot partitions split at an item's key; the bound does not apply */
    (void)measure_map(&hot);
    measure_peers(f);
    if (!fits)
        printf("FAILED: a partition takes more than %d bytes\n", PARTITION_BYTES_MAX);
    return fits ? 0 : 1;
}
