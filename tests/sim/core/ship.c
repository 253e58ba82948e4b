/* Transfers other than Paxos messages: snapshots, and the archive of committed entries. */
#include "base/assert.h"
#include "base/mutant.h"
#include "sim/core/cluster.h"

#include <stdlib.h>

enum {
    RESTORE_MAX = 64, /* entries per archive response */
};

struct snapshot {
    uint32_t replica_id; /* the recipient */
    bool tree;
    struct sim_state state;
    struct paxos_mark at; /* log position of the snapshot */
    struct paxos_mark base;
    struct quorum_config config;
    uint64_t archived;
};

struct wanted {
    uint64_t boot;
    uint64_t from; /* 0: start after the replica's commit index */
    uint64_t index;
};

static struct paxos_entry *archive_entries(const struct sim_cluster *c) {
    return (struct paxos_entry *)(void *)c->archive.data;
}

uint64_t sim_archived(const struct sim_cluster *c) {
    return c->archive.len / sizeof(struct paxos_entry);
}

static struct paxos_mark mark_at(const struct sim_node *n, uint64_t index) {
    const struct paxos_entry *e = paxos_entry_at(n->paxos, index);
    if (e == NULL)
        return paxos_status(n->paxos).base;
    return (struct paxos_mark){.index = index, .ballot = e->ballot, .chain = e->chain};
}

void sim_ship_snapshot(struct sim_cluster *c, uint32_t node, uint32_t to, bool tree) {
    const struct sim_node *n = &c->nodes[node];
    struct paxos_status s = sim_node_status(c, node);
    struct snapshot *snap = calloc(1, sizeof *snap);
    TC_ASSERT(snap != NULL);
    uint64_t index = s.archived < n->state.applied ? s.archived : n->state.applied;
    if (TC_MUTANT("log-replica-skips-unarchived") && !tree)
        index = n->state.applied;
    if (index < s.base.index)
        index = s.base.index;
    *snap = (struct snapshot){.replica_id = c->nodes[to].replica_id,
                              .tree = tree,
                              .state = n->state,
                              .at = mark_at(n, tree ? n->state.applied : index),
                              .base = mark_at(n, index),
                              .archived = s.archived};
    snap->config = *paxos_config_at(n->paxos, snap->base.index);
    c->nodes[to].snapshot_in_flight = true;
    uint64_t most = tree ? c->swarm.tree_max_ns : 50 * SIM_MS;
    sim_schedule(c, SIM_EV_SNAPSHOT, to,
                 tc_prng_between(sim_prng(c, SIM_STREAM_TRANSFER, to), SIM_MS, most), node, snap);
}

void sim_ship_replace_tree(struct sim_cluster *c, uint32_t node) {
    int leader = sim_leader(c);
    if (leader >= 0 && !c->nodes[node].snapshot_in_flight &&
        sim_net_open(&c->net, (uint32_t)leader, node))
        sim_ship_snapshot(c, (uint32_t)leader, node, /* tree= */ true);
}

static void schedule_archive_read(struct sim_cluster *c, uint32_t node, uint64_t from,
                                  uint64_t index) {
    struct wanted *w = malloc(sizeof *w);
    TC_ASSERT(w != NULL);
    *w = (struct wanted){.boot = c->nodes[node].boot, .from = from, .index = index};
    sim_schedule(c, SIM_EV_RESTORE, node,
                 tc_prng_between(sim_prng(c, SIM_STREAM_TRANSFER, node), SIM_MS, 50 * SIM_MS), 0,
                 w);
}

/* A STORAGE member has a B-tree even if it has not responded to this leader yet. */
static bool holds_tree(const struct sim_cluster *c, uint32_t leader, uint32_t replica_id) {
    if (quorum_may_lead(paxos_config(c->nodes[leader].paxos), replica_id))
        return true;
    struct paxos_peer_status peers[QUORUM_VOTERS_MAX + PAXOS_LEARNERS_MAX];
    size_t count = paxos_peers(c->nodes[leader].paxos, peers, sizeof peers / sizeof peers[0]);
    for (size_t i = 0; i < count; i++)
        if (peers[i].replica_id == replica_id)
            return peers[i].has_tree;
    return false;
}

void sim_ship(struct sim_cluster *c, uint32_t node, const struct paxos_out *out) {
    if (out->restore_index != 0)
        schedule_archive_read(c, node, /* from= */ 0, out->restore_index);
    for (size_t i = 0; i < out->snapshot_count; i++) {
        int to = sim_store_of(c, out->snapshots[i]);
        if (to < 0 || c->nodes[to].snapshot_in_flight || !sim_net_open(&c->net, node, (uint32_t)to))
            continue;
        bool tree = holds_tree(c, node, out->snapshots[i]) || c->nodes[to].wants_tree;
        sim_ship_snapshot(c, node, (uint32_t)to, tree);
    }
}

/* Return true if the node's B-tree is up to date, but its log ends or is unreadable in the part
 * that the sender has trimmed. */
static bool lacks_log(const struct sim_node *n, const struct snapshot *snap) {
    struct paxos_status s = paxos_status(n->paxos);
    return snap->tree && !n->disk.log_only && !s.tree_astray &&
           snap->state.applied <= n->state.applied && snap->base.index <= n->state.applied &&
           (snap->base.index > s.last.index ||
            (s.faulty_count > 0 && snap->base.index > s.base.index));
}

/* Return true if the snapshot adds something and is compatible with the node's log. */
static bool is_snapshot_useful(const struct sim_node *n, const struct snapshot *snap) {
    struct paxos_status s = paxos_status(n->paxos);
    const struct paxos_entry *e = paxos_entry_at(n->paxos, snap->base.index);
    bool held = e && e->chain == snap->base.chain;
    if (!paxos_may_install(n->paxos, &snap->at))
        return false;
    if (snap->tree && n->disk.log_only)
        return snap->state.applied >= s.base.index;
    if (snap->tree)
        return snap->state.applied > n->state.applied || s.tree_astray || lacks_log(n, snap);
    return n->disk.log_only && snap->base.index > s.base.index &&
           (held || snap->base.index > s.commit);
}

static void install_snapshot(struct sim_cluster *c, uint32_t node, struct snapshot *snap) {
    struct sim_node *n = &c->nodes[node];
    struct paxos_out out;
    if (lacks_log(n, snap))
        snap->state = n->state;
    sim_disk_install(&n->disk, snap->base, &snap->config, snap->tree ? &snap->state : NULL);
    if (snap->tree)
        n->state = snap->state;
    n->waiting_count = 0;
    struct paxos_event ev = {
        .type = PAXOS_EV_INSTALLED,
        .installed = {.base = snap->base,
                      .config = &snap->config,
                      .checkpoint_index = snap->tree ? snap->state.applied : snap->base.index,
                      .checkpoint_chain = snap->tree ? snap->state.chain : snap->base.chain,
                      .archived = snap->archived,
                      .log_only = !snap->tree}};
    if (sim_node_step(c, node, &ev, &out) != TC_OK)
        sim_fail(c, "%u rejected a snapshot", n->replica_id);
}

void sim_ship_arrives(struct sim_cluster *c, uint32_t node, void *data) {
    struct sim_node *n = &c->nodes[node];
    struct snapshot *snap = data;
    if (n->replica_id != snap->replica_id) {
        free(snap);
        return;
    }
    if (n->up && n->disk.unit_count > 0) {
        sim_schedule(c, SIM_EV_SNAPSHOT, node, SIM_MS / 4, 0, data);
        return;
    }
    n->snapshot_in_flight = false;
    if (n->up && is_snapshot_useful(n, snap))
        install_snapshot(c, node, snap);
    free(snap);
}

void sim_ship_restore(struct sim_cluster *c, uint32_t node, void *data) {
    struct sim_node *n = &c->nodes[node];
    struct wanted w = *(struct wanted *)data;
    free(data);
    if (!n->up || n->boot != w.boot)
        return;
    uint64_t from = w.from ? w.from : sim_node_status(c, node).commit + 1;
    if (w.index > sim_archived(c)) {
        sim_fail(c, "%u wants %lu from the archive, which ends at %lu", n->replica_id,
                 (unsigned long)w.index, (unsigned long)sim_archived(c));
        return;
    }
    if (w.index < from)
        return;
    uint64_t count = w.index - from + 1 < RESTORE_MAX ? w.index - from + 1 : RESTORE_MAX;
    struct paxos_out out;
    struct paxos_event ev = {.type = PAXOS_EV_RESTORED,
                             .restored = {&archive_entries(c)[from - 1], (size_t)count}};
    tc_err err = sim_node_step(c, node, &ev, &out);
    if (err != TC_OK && w.from == 0)
        sim_fail(c, "%u rejected entries from the archive", n->replica_id);
    if (err == TC_OK && !c->failed && from + count <= w.index)
        schedule_archive_read(c, node, from + count, w.index);
}

/* Archive the leader's log up to index. */
static void archive_to(struct sim_cluster *c, uint32_t node, uint64_t index) {
    const struct sim_node *n = &c->nodes[node];
    for (uint64_t i = sim_archived(c) + 1; i <= index && !c->failed; i++) {
        uint64_t at = TC_MUTANT("archiver-skips-entry") && i % 16 == 0 ? i + 1 : i;
        const struct paxos_entry *e = paxos_entry_at(n->paxos, at);
        if (e == NULL) {
            sim_fail(c, "I9: gap in the archive, entry %lu is gone at %u", (unsigned long)i,
                     n->replica_id);
            return;
        }
        struct paxos_entry full = *e;
        const struct paxos_entry *own = sim_disk_entry(&n->disk, at);
        if (full.body == NULL && own)
            full.body = own->body;
        sim_check_archived(c, &full);
        if (full.body)
            tc_blob_ref(full.body);
        tc_buf_append(&c->archive, &full, sizeof full);
    }
}

static void write_checkpoint(struct sim_cluster *c, uint32_t node) {
    struct sim_node *n = &c->nodes[node];
    struct paxos_out out;
    if (n->disk.log_only)
        return;
    n->disk.checkpoint = n->state;
    struct paxos_event ev = {.type = PAXOS_EV_CHECKPOINT, .index = n->state.applied};
    (void)sim_node_step(c, node, &ev, &out);
}

/* Without a leader, a store asks the archive directly. Archived entries can be trimmed even if they
 * are unreadable. */
static void ask_archive(struct sim_cluster *c, uint32_t node) {
    struct paxos_status s = sim_node_status(c, node);
    uint64_t done = sim_archived(c) < s.commit ? sim_archived(c) : s.commit;
    struct paxos_out out;
    struct paxos_event ev = {.type = PAXOS_EV_ARCHIVED, .index = done};
    if (c->calm && s.faulty_count > 0 && sim_leader(c) < 0)
        (void)sim_node_step(c, node, &ev, &out);
}

void sim_node_upkeep(struct sim_cluster *c, uint32_t node, uint64_t lag, uint64_t keep) {
    struct sim_node *n = &c->nodes[node];
    struct paxos_out out;
    if (!n->up)
        return;
    write_checkpoint(c, node);
    if (!c->failed && sim_node_status(c, node).serving) {
        archive_to(c, node, n->state.applied > lag ? n->state.applied - lag : 0);
        uint64_t done = sim_archived(c);
        uint64_t commit = sim_node_status(c, node).commit;
        struct paxos_event ev = {.type = PAXOS_EV_ARCHIVED, .index = done < commit ? done : commit};
        (void)sim_node_step(c, node, &ev, &out);
    }
    if (!c->failed)
        ask_archive(c, node);
    if (c->failed)
        return;
    uint64_t max = paxos_trim_max(n->paxos);
    struct paxos_event ev = {.type = PAXOS_EV_TRIM, .index = max > keep ? max - keep : 0};
    if (sim_node_step(c, node, &ev, &out) != TC_OK)
        sim_fail(c, "%u rejected a trim", n->replica_id);
}
