#include "sim/store/scenario.h"

#include "sim/store/faults/rollback.h"
#include "sim/store/faults/slow_reads.h"
#include "sim/store/world.h"

#include <string.h>

/* ---- which swarms a scenario accepts */

/* Short runs with small items are cheap, so a scenario can afford many of them. */
static bool is_short(const struct world_swarm *s) {
    return s->safety_ns <= 12000 * (uint64_t)WORLD_MS_NS && s->value_bytes_max <= 3000;
}

/* Three nodes with fixed groups, and no indexes or full disks. */
static bool is_plain(const struct world_swarm *s) {
    return is_short(s) && s->nodes == 3 && s->splits == 0 && !s->indexed && !s->derived_rows &&
           !s->full_disks;
}

static bool has_splits(const struct world_swarm *s) {
    return s->splits > 0 && !s->merging && is_short(s) && s->faults[FAULT_POWER];
}

static bool has_merges(const struct world_swarm *s) {
    return s->merging && is_short(s);
}

static bool has_merges_and_few_faults(const struct world_swarm *s) {
    return has_merges(s) && !s->indexed && !s->derived_rows && !s->full_disks &&
           !s->faults[FAULT_ALL] && s->fault_every_ns > 500 * (uint64_t)WORLD_MS_NS;
}

static bool has_merges_with_moves(const struct world_swarm *s) {
    return s->merging && s->reshape;
}

static bool has_moves(const struct world_swarm *s) {
    return s->reshape && !s->strands && s->splits == 0;
}

static bool has_missing_replica(const struct world_swarm *s) {
    return s->missing_replica && s->safety_ns <= 20000 * (uint64_t)WORLD_MS_NS;
}

static bool has_stranded_replica(const struct world_swarm *s) {
    return s->strands;
}

static bool has_global_index(const struct world_swarm *s) {
    return s->indexed && is_short(s) && s->net.late_ppm > 0 && s->net.drop_ppm > 0;
}

static bool has_backfill(const struct world_swarm *s) {
    return s->index_at_ns > 0 && is_short(s);
}

static bool has_local_index(const struct world_swarm *s) {
    return s->derived_rows && s->splits > 0 && is_short(s);
}

static bool has_captures(const struct world_swarm *s) {
    return s->captures && has_local_index(s);
}

static bool has_wrong_clock(const struct world_swarm *s) {
    return s->clocks && is_short(s);
}

static bool has_clock_leaps(const struct world_swarm *s) {
    return s->outages && is_plain(s) && !s->versions;
}

static bool has_full_disk(const struct world_swarm *s) {
    return s->full_disks && is_short(s);
}

static bool has_drain(const struct world_swarm *s) {
    return s->reshape && s->slow_disks && s->full_disks && s->splits == 0;
}

/* ---- how a scenario changes its swarm */

static void concentrate_on_fault(struct world_swarm *s, enum world_fault kind) {
    memset(s->faults, 0, sizeof s->faults);
    s->faults[kind] = true;
    s->fault_every_ns = 50 * (uint64_t)WORLD_MS_NS; /* most draws choose a disabled fault */
}

static void lose_power_often(struct world_swarm *s) {
    concentrate_on_fault(s, FAULT_ALL);
    s->faults[FAULT_SLOW] = true;
}

static void fail_disks_often(struct world_swarm *s) {
    concentrate_on_fault(s, FAULT_DISK);
    s->faults[FAULT_ALL] = true;
}

/* Rot matters in leaves that are full of item data and are read from the disk again. */
static void rot_often(struct world_swarm *s) {
    s->keys = WORLD_KEYS_MAX;
    s->groups = WORLD_ROOTS_MAX;
    s->value_bytes_max = 1500;
    s->store.checkpoint_ms = 100;
    concentrate_on_fault(s, FAULT_ROT);
}

/* Frequent checkpoints and slow compactions make runs pile up. */
static void compact_slowly(struct world_swarm *s) {
    s->keys = WORLD_KEYS_MAX;
    s->store.runs_from_bytes = 1;
    s->store.checkpoint_ms = 100;
    s->job_max_ns = 10 * (uint64_t)WORLD_MS_NS;
    s->compaction_max_ns = 1500 * (uint64_t)WORLD_MS_NS;
}

static bool has_newest_formats(const struct world_swarm *s) {
    return !s->versions;
}

/* Lost responses make clients retry writes that were already performed. */
static void drop_many_messages(struct world_swarm *s) {
    s->net.drop_ppm = 100000;
    s->clients = WORLD_CLIENTS_MAX;
}

static void cut_off_archive(struct world_swarm *s) {
    concentrate_on_fault(s, FAULT_ARCHIVE);
    s->fault_every_ns = 1000 * (uint64_t)WORLD_MS_NS;
    s->safety_ns = 60000 * (uint64_t)WORLD_MS_NS;
    s->store.archive_required = true;
    s->clients = 2;
}

/* Nearly every request misses, and every scan pauses after each row. */
static void starve_cache(struct world_swarm *s) {
    s->store.cache_bytes = 16u << 10;
    s->store.slice_bytes = 1;
    s->store.wal_cache_bytes = 0;
    s->clients = WORLD_CLIENTS_MAX;
    s->think_ns = 5 * (uint64_t)WORLD_MS_NS;
    s->faults[FAULT_SLOW] = true;
}

const struct world_scenario world_scenarios[] = {
    {.name = "power-loss",
     .summary = "all nodes often lose power at the same time",
     .accepts = is_plain,
     .adjust = lose_power_often},
    {.name = "disk-errors",
     .summary = "reads, writes and syncs fail, and nodes lose power",
     .accepts = is_plain,
     .adjust = fail_disks_often},
    {.name = "bit-rot",
     .summary = "bits flip on one disk",
     .accepts = is_plain,
     .adjust = rot_often},
    {.name = "archive-outage",
     .summary = "the archive is unreachable for longer than logs are kept",
     .accepts = is_plain,
     .adjust = cut_off_archive},
    {.name = "splits", .summary = "groups split while nodes lose power", .accepts = has_splits},
    {.name = "merges", .summary = "groups split and merge", .accepts = has_merges},
    {.name = "merges-with-retries",
     .summary = "groups merge while clients retry writes",
     .accepts = has_merges_and_few_faults,
     .adjust = drop_many_messages},
    {.name = "merges-with-moves",
     .summary = "groups merge while their members change",
     .accepts = has_merges_with_moves},
    {.name = "moves", .summary = "replicas move and disks are lost", .accepts = has_moves},
    {.name = "missing-replica",
     .summary = "a group starts without one of its replicas",
     .accepts = has_missing_replica},
    {.name = "stranded",
     .summary = "the last storage replica needs entries from the archive",
     .accepts = has_stranded_replica},
    {.name = "global-index",
     .summary = "index rows are lost, duplicated and delayed",
     .accepts = has_global_index},
    {.name = "backfill", .summary = "a global index is added under load", .accepts = has_backfill},
    {.name = "local-index",
     .summary = "tables with a local index and expiry times split",
     .accepts = has_local_index},
    {.name = "captures",
     .summary = "streams start, rotate and end while groups split and merge",
     .accepts = has_captures},
    {.name = "wrong-clock",
     .summary = "one node's wall clock is hours or years wrong",
     .accepts = has_wrong_clock},
    {.name = "clock-leaps",
     .summary = "all clocks leap while all nodes are down",
     .accepts = has_clock_leaps,
     .adjust = lose_power_often},
    {.name = "compaction",
     .summary = "sorted runs pile up while compactions are slow",
     .accepts = has_newest_formats,
     .adjust = compact_slowly},
    {.name = "encryption",
     .summary = "stores migrate to encryption and rotate their keys",
     .accepts = has_newest_formats,
     .adjust = world_swarm_encrypt},
    {.name = "full-disk", .summary = "disks fill up and get space again", .accepts = has_full_disk},
    {.name = "drain",
     .summary = "replicas move while disks are full or slow",
     .accepts = has_drain},
    {.name = "cold",
     .summary = "no page or log entry stays in memory, and scans pause after each row",
     .accepts = is_short,
     .adjust = starve_cache},
    {.name = "slow-reads",
     .summary = "reads hang for seconds, which must not affect leaders or cached items",
     .accepts = is_plain,
     .adjust = world_slow_reads_adjust,
     .run = world_slow_reads_run},
    {.name = "rollback",
     .summary = "a node starts from an old copy of its disk",
     .adjust = world_rollback_adjust,
     .run = world_rollback_run},
    {.name = NULL},
};

const struct world_scenario *world_scenario_find(const char *name) {
    for (const struct world_scenario *s = world_scenarios; s->name; s++)
        if (strcmp(s->name, name) == 0)
            return s;
    return NULL;
}

struct world_swarm world_scenario_swarm(const struct world_scenario *scenario, uint64_t seed) {
    struct tc_prng candidates = sim_stream(seed, scenario->name, 0);
    struct world_swarm s;
    do
        s = world_swarm_draw(tc_prng_u64(&candidates));
    while (scenario->accepts && !scenario->accepts(&s));
    if (scenario->adjust)
        scenario->adjust(&s);
    return s;
}
