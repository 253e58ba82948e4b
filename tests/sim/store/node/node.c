/* The simulated shell of one store: starts and stops its process and delivers events to it.
 * effects.c performs the store's effects, and work.c runs its batches and jobs. */
#include "sim/store/world.h"

#include "base/assert.h"
#include "base/probe.h"
#include "engine/store/store_encryption.h"
#include "engine/store/store_private.h"
#include "sim/store/faults/rollback.h"
#include "sim/store/node/keys.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    TICK_MAX_NS = 10000000, /* the store needs a tick at least this often */
    TICK_MIN_NS = 100000,
};

static uint64_t node_random(void *user) {
    return tc_prng_u64(&((struct world_node *)user)->streams.store);
}

static void node_line(void *user, const char *text) {
    struct world_node *n = user;
    world_trace(n->w, "%u  %s", n->id, text);
}

void world_node_set_clock(struct world_node *n) {
    int64_t skew = (int64_t)(n->w->now_ns / 1000000) * n->drift_ppm;
    n->clock.now_ns = n->origin_ns + n->w->now_ns + (uint64_t)skew;
}

/* ---- start and stop */

void world_node_init(struct world *w, uint32_t id) {
    struct world_node *n = &w->nodes[id];
    int32_t drift = w->swarm.drift_ppm;
    n->w = w;
    n->id = id;
    struct tc_prng disk = sim_stream(w->seed, "disk", id);
    n->fs = sim_fs_new(tc_prng_u64(&disk));
    n->streams = world_node_streams(w->seed, id);
    n->origin_ns = tc_prng_between(&n->streams.clock, 1, 1000) * 1000000000u;
    n->drift_ppm = (int32_t)tc_prng_below(&n->streams.clock, (uint64_t)(2 * drift + 1)) - drift;
    sim_clock_init(&n->clock, n->origin_ns,
                   WORLD_WALL_S * UINT64_C(1000000000) +
                       tc_prng_below(&n->streams.clock, 1000000000));
    n->env = (struct store_env){
        .fs = sim_fs_fs(n->fs), .clock = &n->clock.clock, .random = node_random, .user = n};
    world_keys_init(n);
    tc_err err = tc_fs_mkdir(n->env.fs, "d");
    TC_ASSERT(err == TC_OK);
    world_node_start(n);
    if (n->store == NULL)
        world_fail(w, "node %u: a fresh disk could not be formatted", id);
}

static void start_later(struct world_node *n, uint64_t delay_ns) {
    world_push(n->w, delay_ns, EVENT_START, n->id, n->life, NULL);
}

/* A store may report a corrupt disk only if bits were flipped on it. */
static void open_failed(struct world_node *n, tc_err err, const struct tc_buf *diag) {
    struct world *w = n->w;
    world_trace(w, "%u  store_open: %s %.*s", n->id, tc_err_name(err), (int)diag->len,
                (const char *)diag->data);
    if (err == TC_ECORRUPT && n->rotten) {
        TC_PROBE("sim: a corrupt disk is abandoned");
        n->lost = true;
        w->lost_count++;
        return;
    }
    if (err == TC_ECORRUPT || err == TC_EINVAL || err == TC_EKEY ||
        (!n->failing && !n->disk.filled && !sim_fs_is_down(n->fs)))
        world_fail(w, "node %u cannot open its store: %s %.*s", n->id, tc_err_name(err),
                   (int)diag->len, (const char *)diag->data);
    if (sim_fs_is_down(n->fs))
        sim_fs_crash(n->fs);
    else
        sim_fs_restart(n->fs);
    sim_fs_heal(n->fs);
    n->failing = false;
    n->life++;
    start_later(n, tc_prng_between(&n->streams.crashes, 1, 500) * WORLD_MS_NS);
}

static void learn_uuid(struct world_node *n) {
    Tercet__Pb__NodeInfoReply *info = world_node_info(n);
    memcpy(n->uuid, info->store_uuid.data, STORE_UUID_BYTES);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
}

/* Send a directory that has no nodes and is older than any that reshape.c sends. Saving it may fail
 * on a failing disk. */
static void set_format_level(struct world_node *n) {
    Tercet__Pb__Directory d = TERCET__PB__DIRECTORY__INIT;
    d.format_level = n->w->swarm.format_level;
    if (d.format_level > 1)
        TC_IGNORE(store_set_directory(n->store, &d));
}

void world_node_start(struct world_node *n) {
    struct world *w = n->w;
    char name[16], addr[WORLD_ADDR_BYTES], zone[2] = {world_zone(w, n->id), 0};
    TC_ASSERT(n->store == NULL && !n->lost);
    snprintf(name, sizeof name, "storage-%u", n->id);
    world_address_start(n);
    world_address_format(n, addr);
    struct store_options o = w->swarm.store;
    o.node = name;
    o.addr = addr;
    o.seeds = world_seeds;
    o.seed_count = 1;
    o.zone = zone;
    n->life++;
    if (w->trace)
        n->env.trace = (struct tc_trace){.line = node_line, .user = n};
    world_node_set_clock(n);
    if (!w->calm && n->life > 1 && tc_prng_chance(&n->streams.crashes, 1, 12)) {
        n->failing = n->damage_expected =
            true; /* power fails again during or soon after recovery */
        sim_fs_crash_after(n->fs, tc_prng_below(&n->streams.crashes, 12));
    }
    struct tc_buf diag = {0};
    tc_err err = store_open(&n->env, "d", &o, &diag, &n->store);
    world_trace(w, "%u  starts: %s", n->id, tc_err_name(err));
    if (err != TC_OK) {
        n->store = NULL;
        open_failed(n, err, &diag);
    } else {
        w->restart_count += n->life > 1;
        n->lost_acked_batch =
            n->lost_acked_batch || (n->rotten && n->store->runtime.durable_lsn < n->durable_lsn);
        learn_uuid(n);
        set_format_level(n);
        world_keys_follow(n);
        world_push(w, TICK_MIN_NS, EVENT_TICK, n->id, n->life, NULL);
        world_node_pump(n);
    }
    tc_buf_deinit(&diag);
}

static void add_counters(struct world_node *n) {
    const struct store_counters *c = store_counters(n->store);
    n->w->snapshot_count += c->snapshots_installed;
    n->w->damage_count += c->damage_found;
    n->w->join_count += c->log_replicas_added;
    n->w->heal_count += c->heals_done;
    n->w->restored_count += c->restored;
    if (c->time_regressions)
        world_fail(n->w, "node %u applied an entry whose time does not increase", n->id);
    if (c->damage_found && !n->rotten && !n->damage_expected)
        world_fail(n->w, "node %u found damage where nothing was damaged", n->id);
}

void world_node_stop(struct world_node *n, bool power, uint64_t delay_ns) {
    struct world *w = n->w;
    if (n->store == NULL)
        return;
    world_trace(w, "%u  stops (%s)", n->id, power ? "power" : "process");
    world_node_set_clock(n);
    add_counters(n); /* first, because a process cannot find damage on a disk that died with it */
    world_work_end(n);
    n->durable_lsn = n->store->runtime.durable_lsn;
    store_close(n->store);
    n->store = NULL;
    n->life++;
    n->paused_until_ns = 0;
    n->failing = false;
    n->damage_expected = false;
    world_disk_stopped(n);
    if (power)
        sim_fs_crash(n->fs);
    else
        sim_fs_restart(n->fs);
    start_later(n, delay_ns);
}

/* Stop a node whose store has reported a fatal error. */
static void stop_failed_store(struct world_node *n) {
    if (store_failed_for_key(n->store))
        world_fail(n->w, "node %u cannot decrypt its own data", n->id);
    if (!n->failing && !n->rotten && !n->disk.filled)
        world_fail(n->w, "node %u stopped itself with a healthy disk", n->id);
    TC_PROBE("sim: store ends its process after a disk error");
    world_node_stop(n, sim_fs_is_down(n->fs) || tc_prng_chance(&n->streams.crashes, 1, 2),
                    tc_prng_between(&n->streams.crashes, 10, 500) * WORLD_MS_NS);
}

void world_node_pump(struct world_node *n) {
    if (n->store == NULL)
        return;
    store_end_round(n->store);
    world_effects_take(n);
    store_end_round(n->store); /* an effect that failed immediately is a new input */
    world_work_take(n);
    world_effects_take(n);
    uint64_t group_id = 0;
    const char *violated = store_check(n->store, &group_id);
    if (violated)
        world_fail(n->w, "node %u, group %llu: invariant violated: %s", n->id,
                   (unsigned long long)group_id, violated);
    if (store_failed(n->store))
        stop_failed_store(n);
    else
        world_rollback_retire_if_fenced(n);
}

/* ---- events */

static void tick_store(struct world_node *n) {
    world_compaction_poll(n, /* ending= */ false);
    world_keys_follow(n);
    store_tick(n->store);
    world_archive_offers(n);
    uint64_t due = store_deadline_ns(n->store), now = n->clock.now_ns;
    uint64_t wait = due > now ? due - now : 0;
    wait = wait < TICK_MIN_NS ? TICK_MIN_NS : wait > TICK_MAX_NS ? TICK_MAX_NS : wait;
    world_push(n->w, wait, EVENT_TICK, n->id, n->life, NULL);
}

static void handle_event(struct world_node *n, const struct sim_event *ev) {
    bool current = ev->arg == n->life;
    switch ((enum world_event)ev->kind) {
    case EVENT_TICK:
        if (current)
            tick_store(n);
        break;
    case EVENT_BATCH:
        if (current)
            world_work_batch_done(n);
        break;
    case EVENT_JOB:
        if (current)
            world_work_job_done(n);
        break;
    case EVENT_READ:
        world_reads_done(n);
        break;
    case EVENT_RESUME:
        n->reads.resuming = n->reads.resuming && !current;
        break;
    case EVENT_PARCEL:
        world_deliver(n, ev->data);
        break;
    case EVENT_ARCHIVE:
        world_deliver_archive(n, ev->data);
        break;
    case EVENT_START:
    case EVENT_RESPONSE:
    case EVENT_CLIENT:
    case EVENT_OFFER:
    case EVENT_FAULT:
    case EVENT_ORACLE:
    case EVENT_SCRUB:
    case EVENT_LATE_CREATE:
    case EVENT_RESHAPE:
    case EVENT_STRAND:
    case EVENT_SPLIT:
    case EVENT_MERGE:
    case EVENT_PART:
    case EVENT_SCHEMA:
    case EVENT_DERIVED:
    case EVENT_DISK:
    case EVENT_CLOCK:
    case EVENT_READ_LOG:
        break;
    }
}

void world_node_event(struct world_node *n, const struct sim_event *ev) {
    struct world *w = n->w;
    if (n->store && n->paused_until_ns > w->now_ns) {
        world_push(w, n->paused_until_ns - w->now_ns, (enum world_event)ev->kind, ev->node, ev->arg,
                   ev->data);
        return;
    }
    if (ev->kind == EVENT_START) {
        if (n->store == NULL && !n->lost && ev->arg == n->life)
            world_node_start(n);
    } else if (n->store) {
        world_node_set_clock(n);
        handle_event(n, ev);
        world_node_pump(n);
    }
    world_parcel_free(ev->data);
}

Tercet__Pb__NodeInfoReply *world_node_info(struct world_node *n) {
    struct tc_buf b = {0};
    if (n->store == NULL)
        return NULL;
    store_node_info(n->store, 0, &b);
    Tercet__Pb__NodeInfoReply *info = tercet__pb__node_info_reply__unpack(NULL, b.len, b.data);
    TC_ASSERT(info != NULL);
    tc_buf_deinit(&b);
    return info;
}

bool world_node_has(struct world_node *n, uint64_t group_id) {
    Tercet__Pb__NodeInfoReply *info = world_node_info(n);
    bool has = false;
    for (size_t i = 0; info && i < info->n_replicas; i++)
        has = has || info->replicas[i]->partition->group_id == group_id;
    if (info)
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return has;
}
