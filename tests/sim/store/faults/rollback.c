/* Nodes A and B acknowledge writes, and B is then reverted to an earlier copy of its disk. The
 * oracle and the checker detect any acknowledged write that is lost afterwards. */
#include "sim/store/faults/rollback.h"

#include "base/assert.h"
#include "base/probe.h"
#include "sim/store/world.h"

#include <stdio.h>

enum evidence {
    EVIDENCE_QUORUM,  /* A and C keep running */
    EVIDENCE_PEER,    /* only C has the evidence, from before its own restart */
    EVIDENCE_RELAYED, /* only C has the evidence, which it got from A */
    EVIDENCE_ARCHIVE, /* only the archive has it */
    EVIDENCE_LATE,    /* only A has it, and returns after B and C have elected leaders */
};

enum {
    A,
    B,
    C,
    WRITE_MS = 4000,
    WAIT_MS = 8000,
};

#define NEVER_NS (86400u * (uint64_t)1000000000u)

void world_rollback_adjust(struct world_swarm *swarm) {
    struct world_swarm drawn = *swarm;
    struct world_swarm s = {.nodes = 3,
                            .groups = drawn.groups > 2 ? 2 : drawn.groups,
                            .clients = 2,
                            .keys = drawn.keys,
                            .net = drawn.net,
                            .store = drawn.store,
                            .fault_every_ns = drawn.fault_every_ns,
                            .think_ns = 50 * (uint64_t)WORLD_MS_NS,
                            .batch_min_ns = drawn.batch_min_ns,
                            .batch_max_ns = drawn.batch_max_ns,
                            .job_max_ns = drawn.job_max_ns,
                            .read_max_ns = drawn.read_max_ns,
                            .compaction_max_ns = drawn.compaction_max_ns,
                            .value_bytes_max = 200,
                            .stale_max_ns = drawn.stale_max_ns,
                            .drift_ppm = drawn.drift_ppm,
                            .reshape = true,
                            .epochs_change = true,
                            .format_level = drawn.format_level,
                            .heals_per_node = 2};
    s.store.dead_ms = 2500;
    s.store.lease_ms = 1000; /* time for the archive to respond before the first election */
    s.store.archive_required = true;
    *swarm = s;
}

/* ---- copies of a disk */

struct copy {
    struct tc_fs *from;
    struct tc_fs *to;
    const char *dir;
};

static void copy_file(void *user, const char *name) {
    const struct copy *c = user;
    char path[TC_FS_PATH_MAX];
    struct tc_file *in = NULL, *out = NULL;
    struct tc_buf bytes = {0};
    uint64_t size = 0;
    if (strcmp(name, "wal") == 0)
        return;
    snprintf(path, sizeof path, "%s/%s", c->dir, name);
    bool ok = tc_fs_open(c->from, path, TC_FS_READ_ONLY, &in) == TC_OK &&
              tc_fs_open(c->to, path, TC_FS_CREATE, &out) == TC_OK &&
              tc_file_size(in, &size) == TC_OK;
    if (ok && size > 0)
        ok = tc_file_read_at(in, 0, tc_buf_extend(&bytes, size), size) == TC_OK &&
             tc_file_write_at(out, 0, bytes.data, size) == TC_OK && tc_file_sync(out) == TC_OK;
    TC_ASSERT(ok);
    tc_file_close(in);
    tc_file_close(out);
    tc_buf_deinit(&bytes);
}

static void copy_disk(struct sim_fs *from, struct sim_fs *to) {
    static const char *const dirs[] = {"d", "d/wal"};
    struct copy c = {.from = sim_fs_fs(from), .to = sim_fs_fs(to)};
    sim_fs_wipe(to);
    for (size_t i = 0; i < 2; i++) {
        c.dir = dirs[i];
        bool ok = tc_fs_mkdir(c.to, c.dir) == TC_OK &&
                  tc_fs_list(c.from, c.dir, copy_file, &c) == TC_OK &&
                  tc_fs_sync_dir(c.to, c.dir) == TC_OK;
        TC_ASSERT(ok);
    }
}

/* ---- what the nodes report */

static size_t count_state(struct world_node *n, const char *prefix) {
    Tercet__Pb__NodeInfoReply *info = world_node_info(n);
    size_t count = 0;
    for (size_t i = 0; info && i < info->n_replicas; i++)
        count += strncmp(info->replicas[i]->state, prefix, strlen(prefix)) == 0;
    if (info)
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return count;
}

static void require_replica_state(struct world *w, uint32_t node, const char *state) {
    if (count_state(&w->nodes[node], state) != w->group_count)
        world_fail(w, "rollback: not all replicas of node %u are \"%s\"", node, state);
}

void world_rollback_retire_if_fenced(struct world_node *n) {
    if (!n->lost_acked_batch || count_state(n, "fenced: rolled back") == 0)
        return;
    TC_PROBE("sim: a store that lost its last batch to rot has fenced itself");
    world_node_stop(n, /* power= */ false, 0);
    n->lost = true;
    n->w->lost_count++;
}

void world_rollback_check_no_fences(struct world *w) {
    for (uint32_t i = 0; i < w->swarm.nodes; i++)
        if (count_state(&w->nodes[i], "fenced") > 0)
            world_fail(w, "rollback: node %u has fenced replicas without a rollback", i);
}

/* Return the sum of the chain hashes at the ends of the node's logs. */
static uint64_t log_ends(struct world *w, struct world_node *n) {
    uint64_t sum = 0;
    for (uint32_t g = 0; g < w->group_count; g++) {
        Tercet__Pb__RecoverRequest req = TERCET__PB__RECOVER_REQUEST__INIT;
        struct tc_buf out = {0};
        req.group_id = w->groups[g].group_id;
        if (store_recover(n->store, &req, &out) == TC_OK) {
            Tercet__Pb__RecoverReply *m =
                tercet__pb__recover_reply__unpack(NULL, out.len, out.data);
            sum += m->last_chain;
            tercet__pb__recover_reply__free_unpacked(m, NULL);
        }
        tc_buf_deinit(&out);
    }
    return sum;
}

/* ---- the scenario */

static void stop_node(struct world *w, uint32_t node) {
    world_node_stop(&w->nodes[node], /* power= */ true, NEVER_NS);
}

static void start_node(struct world *w, uint32_t node) {
    if (w->nodes[node].store == NULL)
        world_node_start(&w->nodes[node]);
}

/* In some seeds B restarts after the copy was made, so that its boot number goes back too. */
static void write_and_revert(struct world *w, enum evidence evidence) {
    struct sim_fs *copy = sim_fs_new(w->seed);
    if (evidence >= EVIDENCE_RELAYED)
        stop_node(w, C);
    copy_disk(w->nodes[B].fs, copy);
    for (uint64_t restarts = tc_prng_below(&w->streams.rollback, 3); restarts > 0; restarts--) {
        stop_node(w, B);
        start_node(w, B);
        world_run_ms(w, tc_prng_below(&w->streams.rollback, WRITE_MS));
    }
    world_run_ms(w, WRITE_MS);
    if (evidence == EVIDENCE_PEER)
        stop_node(w, C);
    world_run_ms(w, WRITE_MS);
    stop_node(w, B);
    world_run_ms(w, WRITE_MS); /* no message of B is in flight any more */
    if (evidence == EVIDENCE_RELAYED) {
        start_node(w, C);
        world_run_ms(w, WRITE_MS);
    }
    if (evidence != EVIDENCE_QUORUM)
        stop_node(w, A);
    copy_disk(copy, w->nodes[B].fs);
    sim_fs_free(copy);
    world_trace(w, "---- node %d is reverted to an old copy", B);
}

/* Without evidence the loss cannot be prevented. When A returns, it must keep its logs. */
static void run_diverged_case(struct world *w) {
    Tercet__Pb__RecoverRequest accept = TERCET__PB__RECOVER_REQUEST__INIT;
    struct tc_buf out = {0};
    for (uint32_t g = 0; g < w->group_count; g++) {
        w->groups[g].reported = 0;
        tc_buf_clear(&w->groups[g].history);
    }
    start_node(w, B);
    start_node(w, C);
    world_run_ms(w, WAIT_MS);
    start_node(w, A);
    uint64_t before = log_ends(w, &w->nodes[A]);
    world_run_ms(w, 2 * (uint64_t)WAIT_MS);
    stop_node(w, A);
    start_node(w, A);
    world_run_ms(w, WAIT_MS);
    for (uint32_t node = A; node <= C; node++)
        require_replica_state(w, node, "fenced: diverged");
    if (log_ends(w, &w->nodes[A]) != before)
        world_fail(w, "rollback: the only copy of acknowledged writes was changed");
    accept.accept_rollback = true;
    accept.store_uuid = (ProtobufCBinaryData){.len = STORE_UUID_BYTES, .data = w->nodes[A].uuid};
    if (store_recover(w->nodes[A].store, &accept, &out) != TC_OK)
        world_fail(w, "rollback: the operator's choice is rejected");
    tc_buf_deinit(&out);
    world_run_ms(w, WAIT_MS);
    require_replica_state(w, A, "ok");
    require_replica_state(w, B, "fenced: diverged");
}

static bool is_healed(struct world *w, uint32_t *ret_group) {
    for (*ret_group = 0; *ret_group < w->group_count; ++*ret_group)
        if (!world_group_fully_replicated(w, &w->groups[*ret_group]))
            return false;
    return count_state(&w->nodes[B], "ok") == w->group_count;
}

/* B and C must elect no leader, also after both have restarted. */
static void wait_for_a(struct world *w, enum evidence evidence) {
    for (int round = 0; round < 2; round++) {
        stop_node(w, B);
        stop_node(w, C);
        start_node(w, B);
        if (round == 0 || evidence == EVIDENCE_ARCHIVE)
            start_node(w, C);
        world_run_ms(w, WAIT_MS);
        if (evidence != EVIDENCE_ARCHIVE)
            require_replica_state(w, B, "fenced: rolled back");
    }
    start_node(w, C);
    start_node(w, A);
}

bool world_rollback_run(struct world *w) {
    enum evidence evidence = (enum evidence)(w->seed % WORLD_ROLLBACK_CASES);
    uint32_t group = 0;
    world_calm(w);
    if (evidence != EVIDENCE_QUORUM && evidence != EVIDENCE_ARCHIVE)
        w->archive_out_until_ns = NEVER_NS;
    world_run_ms(w, WRITE_MS);
    write_and_revert(w, evidence);
    if (evidence == EVIDENCE_LATE) {
        for (uint32_t i = 0; i < w->swarm.clients; i++)
            w->clients[i].idle = true;
        world_run_ms(w, WORLD_RETRY_LIMIT_NS / WORLD_MS_NS + 2000);
        run_diverged_case(w);
        return false;
    }
    if (evidence == EVIDENCE_QUORUM)
        start_node(w, B);
    else
        wait_for_a(w, evidence);
    w->archive_out_until_ns = 0;
    world_run_ms(w, WAIT_MS);
    if (!world_settles(w, is_healed, &group))
        world_fail(w, "rollback: group %u is not healed", group);
    return true;
}
