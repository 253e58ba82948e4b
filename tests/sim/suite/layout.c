/* The random parameters of a run, and its daemons with their options. */
#include "sim/suite/net/wire.h"
#include "sim/suite/suite.h"

#include "base/assert.h"

#include <stdio.h>
#include <string.h>

enum {
    ADMIN_PORT_BASE = 9000,
};

/* Half of the seeds split groups. In half of those, the faults last long enough to hit the
 * deletion of retired replicas. */
static void draw_reshapes(uint64_t seed, struct suite_swarm *w) {
    struct tc_prng p = sim_stream(seed, "reshape parameters", 0);
    if (!tc_prng_chance(&p, 1, 2))
        return;
    w->operation_every_ns = tc_prng_between(&p, 800, 6000) * SUITE_MS;
    w->faults_ns += tc_prng_chance(&p, 1, 2) ? 35 * SUITE_S : 0;
    w->merges = tc_prng_chance(&p, 1, 2);
}

/* Half of the seeds have indexes. Most of those also create and drop a second global index. */
static void draw_indexes(uint64_t seed, struct suite_swarm *w) {
    struct tc_prng p = sim_stream(seed, "index parameters", 0);
    w->indexed = tc_prng_chance(&p, 1, 2);
    w->index_cycles = tc_prng_chance(&p, 3, 4);
    w->local_projection = (uint32_t)tc_prng_below(&p, 3);
    w->global_projection = (uint32_t)tc_prng_below(&p, 3);
}

/* Half of the seeds have a canary, which uses both routers all the time. */
static void draw_canary(uint64_t seed, struct suite_swarm *w) {
    struct tc_prng p = sim_stream(seed, "canary parameters", 0);
    w->canary = tc_prng_chance(&p, 1, 2);
}

struct suite_swarm suite_swarm_draw(uint64_t seed) {
    struct tc_prng p = sim_stream(seed, "parameters", 0);
    struct suite_swarm w = {
        .storage_count = tc_prng_chance(&p, 1, 3) ? 6 : 3,
        .stores = 1,
        .clients = (uint32_t)tc_prng_between(&p, 2, SUITE_CLIENTS_MAX),
        .keys = (uint32_t)tc_prng_between(&p, 3, SUITE_KEYS_MAX),
        .faults_ns = tc_prng_between(&p, 15, 50) * SUITE_S,
        .fault_every_ns = tc_prng_between(&p, 80, 1500) * SUITE_MS,
        .think_ns = tc_prng_between(&p, 20, 400) * SUITE_MS,
        .disk_sync_ns = tc_prng_between(&p, 50, 3000) * 1000,
        /* Each kind of fault is disabled with a probability of 1/4. */
        .faults = (uint32_t)(tc_prng_u64(&p) | tc_prng_u64(&p)),
    };
    draw_reshapes(seed, &w);
    draw_indexes(seed, &w);
    draw_canary(seed, &w);
    return w;
}

static void add_procs(struct suite *s, const char *kind, uint32_t count) {
    for (uint32_t i = 0; i < count; i++) {
        char name[32], zone = (char)('a' + i % 3);
        snprintf(name, sizeof name, i < 3 ? "%s-%c" : "%s-%c%u", kind, zone, i / 3 + 1);
        struct suite_proc *p = suite_proc_add(s, kind, name, zone);
        struct sim_latency latency = {.read_ns = 10000, .write_ns = 10000, .kib_ns = 500};
        sim_fs_set_latency(p->fs, &latency);
    }
}

/* Add an option that lists the HTTP or RPC addresses of all daemons of a kind. */
static void add_address_list(struct suite_proc *p, const char *option, const char *kind,
                             bool http) {
    struct tc_buf list = {0};
    for (uint32_t i = 0; i < p->suite->proc_count; i++)
        if (suite_proc_is_local(&p->suite->procs[i], kind))
            tc_buf_printf(&list, "%s127.0.0.1:%u", list.len ? "," : "",
                          http ? HTTP_PORT_BASE + i : wire_port(p->suite, i, 0));
    suite_proc_arg(p, "%s", option);
    suite_proc_arg(p, "%.*s", (int)list.len, (const char *)list.data);
    tc_buf_deinit(&list);
}

static void add_common_args(struct suite_proc *p) {
    suite_proc_arg(p, "tercet-%s", p->kind);
    suite_proc_arg(p, "--node=%s", p->name);
    suite_proc_arg(p, "--zone=%s", p->zone);
    suite_proc_arg(p, "--cluster=sim");
    suite_proc_arg(p, "--data=d");
    suite_proc_arg(p, "--rpc-listen=127.0.0.1:%u", wire_port(p->suite, p->id, 0));
    suite_proc_arg(p, "--admin-listen=127.0.0.1:%u", ADMIN_PORT_BASE + p->id);
    if (p->suite->trace)
        suite_proc_arg(p, "--log-level=debug");
}

/* Small sizes and short timers make checkpoints, trims and segments happen within seconds. */
static void add_storage_args(struct suite_proc *p) {
    suite_proc_arg(p, "--wal-segment-bytes=16M");
    suite_proc_arg(p, "--wal-max-bytes=128M");
    if (p->suite->swarm.archive_gaps)
        suite_proc_arg(p, "--allow-archive-gaps=true");
    suite_proc_arg(p, "--cache-bytes=1M");
    if (p->suite->swarm.vector_cache_bytes > 0)
        suite_proc_arg(p, "--vector-cache-bytes=%u", p->suite->swarm.vector_cache_bytes);
    suite_proc_arg(p, "--runs-from-bytes=%s", p->suite->seed % 4 == 0 ? "4M" : "96K");
    suite_proc_arg(p, "--checkpoint-bytes=64K");
    suite_proc_arg(p, "--checkpoint-interval-ms=3s");
    suite_proc_arg(p, "--segment-age-ms=1s");
    suite_proc_arg(p, "--segment-bytes=64K");
    if (p->suite->swarm.stores > 1)
        suite_proc_arg(p, "--store-threads=%u", p->suite->swarm.stores);
}

/* Short timers make the scrubber write snapshots and trim the archive during the faults. The
 * page deadline is short because a cut link silently loses responses here, whereas TCP would
 * break the connection within seconds. */
static void add_scrubber_args(struct suite_proc *p) {
    suite_proc_arg(p, "--pages-deadline-ms=20s");
    suite_proc_arg(p, "--quick-interval-ms=3s");
    suite_proc_arg(p, "--deep-interval-ms=5s");
    suite_proc_arg(p, "--idle-interval-ms=15s");
    suite_proc_arg(p, "--takeover-ms=4s");
    suite_proc_arg(p, "--snapshot-bytes=64K");
    suite_proc_arg(p, "--trim-window-ms=2s");
    suite_proc_arg(p, "--trim-delay-ms=3s");
    suite_proc_arg(p, "--trim-ended-ms=10s");
}

uint32_t suite_snapshot_bytes(const struct suite *s) {
    return (s->seed % 4 ? 64 : 256) * 1024;
}

/* Retention keeps its defaults. Snapshots are written for small tables too, and the archive follows
 * within a second, because every second of waiting costs CPU time. */
static void add_lifetime_args(struct suite_proc *p) {
    if (strcmp(p->kind, "scrubber") == 0) {
        suite_proc_arg(p, "--snapshot-bytes=%u", suite_snapshot_bytes(p->suite));
        suite_proc_arg(p, "--moment-interval-ms=1s");
        suite_proc_arg(p, "--takeover-ms=10s");
    }
    if (strcmp(p->kind, "storage") == 0)
        suite_proc_arg(p, "--bundle-age-ms=300ms");
    if (strcmp(p->kind, "archiver") == 0) {
        suite_proc_arg(p, "--bundle-wait-ms=50ms");
        suite_proc_arg(p, "--trim-delay-ms=3s");
    }
    if (strcmp(p->kind, "autoadmin") == 0 && p->suite->swarm.partition_bytes > 0)
        suite_proc_arg(p, "--partition-bytes=%u", p->suite->swarm.partition_bytes);
    if (strcmp(p->kind, "router") == 0 && p->suite->seed % 5 == 0) {
        add_address_list(p, "--scrubber", "scrubber", /* http= */ false);
        suite_proc_arg(p, "--availability-interval-ms=3s");
    }
}

/* In the streams scenario, shards rotate within seconds and the cache holds little. The lifetime
 * scenario runs for only seconds between its idle periods, and needs a check in each. */
static void add_stream_args(struct suite_proc *p) {
    struct tc_prng prng = sim_stream(p->suite->seed, "stream options", 0);
    bool lifetime = suite_is_scripted(p->suite);
    if (suite_proc_is(p, "router"))
        add_address_list(p, "--streams", "streams", /* http= */ false);
    if (suite_proc_is(p, "trigger")) {
        add_address_list(p, "--storage", "storage", /* http= */ false);
        add_address_list(p, "--routers", "router", /* http= */ true);
        suite_proc_arg(p, "--shard-lease-ms=4500ms");
    }
    if (suite_proc_is(p, "storage") && !lifetime)
        suite_proc_arg(p, "--shard-age-ms=%us", 5U << tc_prng_below(&prng, 4));
    if (!suite_proc_is(p, "streams"))
        return;
    add_address_list(p, "--storage", "storage", /* http= */ false);
    suite_proc_arg(p, "--archive=dir:archive");
    suite_proc_arg(p, "--check-interval-ms=%s", lifetime ? "2s" : "7s");
    if (!lifetime)
        suite_proc_arg(p, "--cache-bytes=%s", p->suite->seed % 3 ? "64K" : "1M");
}

/* In half of the global scenario's seeds, the scrubbers compare the regions during the faults. */
static void add_region_args(struct suite_proc *p) {
    struct suite *s = p->suite;
    if (suite_proc_is(p, "router") || suite_proc_is(p, "replicator"))
        suite_proc_arg(p, "--region=%s", suite_here()->name);
    if (suite_proc_is(p, "scrubber") && s->scenario == SCENARIO_GLOBAL && s->seed % 4 < 2)
        suite_proc_arg(p, "--deep-interval-ms=20s");
    if (!suite_proc_is(p, "replicator"))
        return;
    add_address_list(p, "--storage", "storage", /* http= */ false);
    add_address_list(p, "--memds", "memds", /* http= */ false);
    add_address_list(p, "--gac", "gac", /* http= */ false);
    add_address_list(p, "--streams", "streams", /* http= */ false);
    suite_proc_arg(p, "--region-listen=127.0.0.1:%u", REGION_PORT_BASE + p->id);
    suite_proc_arg(p, "--region-cert=simulated");
    suite_proc_arg(p, "--region-key=simulated");
    suite_proc_arg(p, "--region-ca=simulated");
    suite_proc_arg(p, "--endpoint=http://127.0.0.1:%u",
                   HTTP_PORT_BASE + suite_proc_find(s, "router-a")->id);
    suite_proc_arg(p, "--floor-interval-ms=%s", s->scenario == SCENARIO_GLOBAL ? "500ms" : "2s");
}

static void add_args(struct suite_proc *p) {
    static const struct {
        const char *kind, *option, *of;
    } links[] = {
        {"storage", "--memds", "memds"},    {"storage", "--archiver", "archiver"},
        {"memds", "--peers", "memds"},      {"router", "--memds", "memds"},
        {"router", "--gac", "gac"},         {"scrubber", "--storage", "storage"},
        {"backup", "--storage", "storage"}, {"autoadmin", "--storage", "storage"},
    };
    add_common_args(p);
    for (size_t i = 0; i < sizeof links / sizeof links[0]; i++)
        if (strcmp(p->kind, links[i].kind) == 0)
            add_address_list(p, links[i].option, links[i].of, /* http= */ false);
    if (strcmp(p->kind, "storage") == 0)
        add_storage_args(p);
    if (strcmp(p->kind, "backup") == 0)
        suite_proc_arg(p, "--archive=dir:archive");
    if (strcmp(p->kind, "canary") == 0)
        add_address_list(p, "--routers", "router", /* http= */ true);
    if (strcmp(p->kind, "router") == 0) {
        suite_proc_arg(p, "--http-listen=127.0.0.1:%u", HTTP_PORT_BASE + p->id);
        suite_proc_arg(p, "--audit-log=off");
    }
    if (strcmp(p->kind, "router") == 0 && p->suite->scenario == SCENARIO_OVERLOAD) {
        suite_proc_arg(p, "--table-units-max=1000000");
        suite_proc_arg(p, "--account-units-max=1000000000");
    }
    if (strcmp(p->kind, "archiver") == 0 || strcmp(p->kind, "scrubber") == 0)
        suite_proc_arg(p, "--archive=dir:archive");
    if (p->suite->swarm.streams)
        add_stream_args(p);
    if (p->suite->swarm.replicators > 0)
        add_region_args(p);
    if (suite_is_scripted(p->suite))
        add_lifetime_args(p);
    else if (strcmp(p->kind, "scrubber") == 0)
        add_scrubber_args(p);
}

static void start_all(struct suite *s) {
    for (uint32_t i = 0; i < s->proc_count; i++) {
        if (s->procs[i].region != s->region)
            continue;
        add_args(&s->procs[i]);
        suite_proc_start(&s->procs[i]);
    }
}

void suite_layout_gacs(struct suite *s, uint32_t count) {
    add_procs(s, "gac", count);
    start_all(s);
}

static uint32_t count_scrubbers(const struct suite *s) {
    if (s->scenario == SCENARIO_LIFETIME)
        return s->seed % 5 == 0 || s->seed % 5 == 3 ? 2 : 1;
    return s->scenario == SCENARIO_RESTORE && s->seed % 4 >= 2 ? 2 : 1;
}

void suite_layout(struct suite *s) {
    static const char *const names[SUITE_REGIONS_MAX] = {"us-east-1", "eu-west-1", "ap-south-1"};
    TC_ASSERT(s->region_count < SUITE_REGIONS_MAX);
    s->region = s->region_count++;
    suite_here()->name = names[s->region];
    const bool is_first = s->region == 0;
    /* Several regions, and most runs of the lifetime scenario, save the CPU time of redundant
     * daemons. */
    uint32_t copies =
        s->swarm.replicators > 0 || (s->scenario == SCENARIO_LIFETIME && s->seed % 5 != 0) ? 1 : 2;
    add_procs(s, "storage", s->swarm.storage_count);
    add_procs(s, "memds", copies);
    add_procs(s, "gac", copies);
    add_procs(s, "router", is_first ? 2 : 1);
    add_procs(s, "archiver", s->scenario == SCENARIO_LIFETIME ? copies : 1);
    add_procs(s, "scrubber", count_scrubbers(s));
    add_procs(s, "autoadmin", copies);
    add_procs(s, "canary", s->swarm.canary);
    /* The timed scenarios are those that use jobs. Without a backup daemon the scrubber runs them.
     */
    add_procs(s, "backup", s->swarm.timed && is_first ? (uint32_t)((s->seed + 1) % 3) : 0);
    add_procs(s, "streams", !s->swarm.streams ? 0 : is_first ? 2 : 1);
    add_procs(s, "trigger", is_first ? s->swarm.triggers : 0);
    add_procs(s, "replicator", s->swarm.replicators);
    suite_here()->archive_fs = suite_disk_new(s, "archive");
    tc_err err = tc_fs_mkdir(sim_fs_fs(suite_here()->archive_fs), "archive");
    TC_ASSERT(err == TC_OK);
    start_all(s);
    s->region = 0;
}
