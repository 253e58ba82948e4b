#include "sim/store/faults/disk.h"

#include "base/probe.h"
#include "sim/store/world.h"

enum {
    POLL_MS = 100,
    EVERY_MS_MIN = 1000,
    EVERY_MS_MAX = 8000,
};

static uint64_t draw_between(struct world *w, uint64_t lo, uint64_t hi) {
    return tc_prng_between(&w->disks.prng, lo, hi);
}

/* ---- faults */

/* Shrink the disk so that it is `permille` full, for `ms` milliseconds. */
static void fill_disk(struct world_node *n, uint64_t permille, uint64_t ms) {
    struct world *w = n->w;
    struct tc_fs_space space;
    sim_fs_set_capacity(n->fs, UINT64_C(1) << 50);
    if (tc_fs_space(n->env.fs, "d", &space) != TC_OK) {
        sim_fs_set_capacity(n->fs, 0);
        return;
    }
    uint64_t used = space.total_bytes - space.free_bytes;
    sim_fs_set_capacity(n->fs, used * 1000 / permille + 1);
    n->disk.full_until_ns = w->now_ns + ms * WORLD_MS_NS;
    n->disk.filled = true;
    w->disks.full_count++;
    TC_PROBE("sim: a disk gets full");
    world_trace(w, "%u  its disk is %lu permille full for %lu ms", n->id, (unsigned long)permille,
                (unsigned long)ms);
}

static void free_disk_space(struct world_node *n) {
    sim_fs_set_capacity(n->fs, 0);
    n->disk.full_until_ns = 0;
    world_trace(n->w, "%u  its disk has free space", n->id);
}

static void slow_down_disk(struct world_node *n, uint64_t ms) {
    n->disk.slow_until_ns = n->w->now_ns + ms * WORLD_MS_NS;
    world_trace(n->w, "%u  its disk is slow for %lu ms", n->id, (unsigned long)ms);
}

/* Fill or slow down one disk. Sometimes all disks fill, so that no other node can take over. */
static void inject_disk_fault(struct world *w) {
    static const uint64_t permille[] = {870, 920, 960, 1000};
    uint32_t first = (uint32_t)draw_between(w, 0, w->swarm.nodes - 1);
    uint32_t count = draw_between(w, 0, 5) == 0 ? w->swarm.nodes : 1;
    bool slows = w->swarm.slow_disks && (!w->swarm.full_disks || draw_between(w, 0, 1));
    uint64_t used = permille[draw_between(w, 0, 3)];
    uint64_t drain_ms = w->swarm.store.disk.slow_drain_ns / WORLD_MS_NS;
    uint64_t ms = slows ? draw_between(w, 1000, 4 * drain_ms) : draw_between(w, 1000, 10000);
    for (uint32_t i = 0; i < count; i++) {
        struct world_node *n = &w->nodes[(first + i) % w->swarm.nodes];
        if (slows && count == 1)
            slow_down_disk(n, ms);
        else if (!slows && n->store && !n->lost)
            fill_disk(n, used, ms);
    }
}

/* ---- polling the stores */

static void poll_store(struct world_node *n) {
    struct world *w = n->w;
    if (n->store == NULL)
        return;
    world_node_set_clock(n);
    struct store_disk is = store_disk(n->store);
    bool refuses = is.fill == DISK_NO_WRITES;
    if (n->disk.refused && !refuses)
        TC_PROBE("sim: a store accepts writes again");
    n->disk.refused = refuses;
    bool drains = is.drain != NULL && is.slow && is.errors < DISK_ERRORS_DRAIN;
    if (drains && !n->disk.drains) {
        TC_PROBE("sim: a store asks to be drained because its disk is slow");
        w->disks.drained_count++;
        world_trace(w, "%u  asks to be drained: %s", n->id, is.drain);
    }
    if (!drains && n->disk.drains)
        TC_PROBE("sim: a store no longer asks to be drained");
    n->disk.drains = drains;
}

void world_disk_next(struct world *w) {
    for (uint32_t i = 0; i < w->swarm.nodes; i++) {
        struct world_node *n = &w->nodes[i];
        if (n->disk.full_until_ns && w->now_ns >= n->disk.full_until_ns)
            free_disk_space(n);
        poll_store(n);
    }
    if (!w->calm && !w->strand.trees_blocked && w->now_ns >= w->disks.next_ns) {
        inject_disk_fault(w);
        w->disks.next_ns = w->now_ns + draw_between(w, EVERY_MS_MIN, EVERY_MS_MAX) * WORLD_MS_NS;
    }
    world_push(w, POLL_MS * (uint64_t)WORLD_MS_NS, EVENT_DISK, 0, 0, NULL);
}

void world_disk_calm(struct world *w) {
    for (uint32_t i = 0; i < w->swarm.nodes; i++) {
        w->nodes[i].disk.slow_until_ns = 0;
        if (w->nodes[i].disk.full_until_ns)
            free_disk_space(&w->nodes[i]);
    }
}

/* ---- checks */

static bool is_disk_healthy(struct world_node *n) {
    if (n->store == NULL)
        return n->lost;
    world_node_set_clock(n);
    struct store_disk is = store_disk(n->store);
    bool failed = is.errors >= DISK_ERRORS_DRAIN; /* a store stays in this state for a day */
    return is.fill == DISK_ROOMY && !is.slow && (failed || is.drain == NULL);
}

static bool all_disks_healthy(struct world *w, uint32_t *ret_node) {
    for (uint32_t i = 0; i < w->swarm.nodes; i++) {
        *ret_node = i;
        if (!is_disk_healthy(&w->nodes[i]))
            return false;
    }
    return true;
}

void world_disk_settle(struct world *w) {
    uint32_t node = 0;
    if (!world_settles(w, all_disks_healthy, &node))
        world_fail(w, "liveness: node %u still considers its disk full or slow", node);
}

void world_disk_stopped(struct world_node *n) {
    n->disk.filled = n->disk.full_until_ns != 0;
    n->disk.drains = n->disk.refused = false;
}

uint64_t world_disk_slowed(const struct world_node *n, uint64_t delay_ns) {
    bool slow_disks = n->w->now_ns < n->disk.slow_until_ns;
    return slow_disks ? delay_ns + 2 * n->w->swarm.store.disk.slow_write_ns : delay_ns;
}

/* The system group is exempt, because writing to it is necessary to free space. */
void world_disk_note_request(struct world_node *n, uint64_t token) {
    struct world_op *op = n->w->ops[token / 64 - 1];
    world_node_set_clock(n);
    bool grows = world_op_is_write(op->kind) && op->kind != OP_DELETE && op->group != 0;
    if (grows && token % 64 == 0 && store_disk(n->store).fill == DISK_NO_WRITES)
        op->refusing = true;
}

/* Only a first attempt is checked. A retry may return the result of a write performed earlier. */
void world_disk_check_response(struct world_node *n, uint64_t token, bool done) {
    const struct world_op *op = n->w->ops[token / 64 - 1];
    if (token % 64 != 0 || !op->refusing)
        return;
    TC_PROBE("sim: a write reaches a store whose disk is full");
    if (done)
        world_fail(n->w, "node %u accepted op %lu (%s) while its disk was full", n->id,
                   (unsigned long)op->id, world_op_name(op->kind));
}

void world_disk_check_new_replica(struct world_node *n, const struct store_disk *is) {
    if (is->fill >= DISK_NO_REPLICAS || is->slow || is->drain)
        world_fail(n->w, "node %u accepted a replica on a disk that is full, slow or failing",
                   n->id);
}

bool world_disk_drains(const struct world_node *n) {
    return n->store && store_disk(n->store).drain != NULL;
}

bool world_disk_takes_replicas(const struct world_node *n) {
    if (n->store == NULL)
        return true;
    struct store_disk is = store_disk(n->store);
    return is.fill < DISK_NO_REPLICAS && !is.slow && is.drain == NULL;
}
