/* The simulated administrator: replaces dead members by log replicas, heals those, and moves
 * members. Like the real one, it knows only the leader's view (paxos_peers) and which stores are
 * free. */
#include "base/assert.h"
#include "sim/core/cluster.h"

enum {
    PEERS_MAX = QUORUM_VOTERS_MAX + PAXOS_LEARNERS_MAX,
    RESTATING_SEEDS = 8, /* one seed in this many proposes unchanged configurations */
    RESTATE_EVERY = 3,   /* it does so at every third poll */
};

static struct tc_prng *admin_prng(struct sim_cluster *c) {
    return sim_prng(c, SIM_STREAM_ADMIN, 0);
}

struct view {
    uint32_t leader; /* node number */
    struct paxos_status status;
    struct quorum_config config;
    struct paxos_peer_status peers[PEERS_MAX];
    size_t count;
};

static tc_err propose_config(struct sim_cluster *c, uint32_t node,
                             const struct quorum_config *next) {
    struct paxos_out out;
    struct paxos_event ev = {.type = PAXOS_EV_CONFIGURE,
                             .configure = {.config = next, .driver = TC_SLICE_LIT("sim")}};
    return sim_node_step(c, node, &ev, &out);
}

static struct quorum_member new_member(const struct sim_cluster *c, uint32_t replica_id,
                                       enum quorum_role role) {
    struct quorum_member m = {.replica_id = replica_id, .role = role};
    m.store[0] = (uint8_t)(sim_store_of(c, replica_id) + 1);
    m.store[1] = (uint8_t)replica_id;
    return m;
}

tc_err sim_admin_replace(struct sim_cluster *c, uint32_t node, uint32_t victim, uint32_t newcomer,
                         enum quorum_role role) {
    struct quorum_config next = *paxos_config(c->nodes[node].paxos);
    next.version++;
    next.sets[1] = next.sets[0];
    if (victim == SIM_NO_VICTIM)
        next.sets[1].members[next.sets[1].count++] = new_member(c, newcomer, role);
    for (uint32_t i = 0; i < next.sets[1].count; i++)
        if (next.sets[1].members[i].replica_id == victim)
            next.sets[1].members[i] = new_member(c, newcomer, role);
    return propose_config(c, node, &next);
}

tc_err sim_admin_upgrade(struct sim_cluster *c, uint32_t node, uint32_t replica_id) {
    struct quorum_config next = *paxos_config(c->nodes[node].paxos);
    next.version++;
    for (uint32_t i = 0; i < next.sets[0].count; i++)
        if (next.sets[0].members[i].replica_id == replica_id)
            next.sets[0].members[i].role = QUORUM_STORAGE;
    return propose_config(c, node, &next);
}

tc_err sim_admin_learn(struct sim_cluster *c, uint32_t node, uint32_t replica_id) {
    struct paxos_out out;
    struct paxos_event ev = {.type = PAXOS_EV_LEARN, .target = replica_id};
    return sim_node_step(c, node, &ev, &out);
}

static void remove_learner(struct sim_cluster *c, uint32_t node, uint32_t replica_id) {
    struct paxos_out out;
    struct paxos_event ev = {.type = PAXOS_EV_UNLEARN, .target = replica_id};
    (void)sim_node_step(c, node, &ev, &out);
}

static bool read_leader_view(const struct sim_cluster *c, struct view *v) {
    int leader = sim_leader(c);
    if (leader < 0 || c->nodes[leader].paused_until_ns > c->now_ns)
        return false;
    const struct paxos *p = c->nodes[leader].paxos;
    v->leader = (uint32_t)leader;
    v->status = paxos_status(p);
    v->config = *paxos_config(p);
    v->count = paxos_peers(p, v->peers, PEERS_MAX);
    return v->status.serving;
}

static const struct paxos_peer_status *find_peer(const struct view *v, uint32_t replica_id) {
    for (size_t i = 0; i < v->count; i++)
        if (v->peers[i].replica_id == replica_id)
            return &v->peers[i];
    return NULL;
}

static bool is_dead(const struct sim_cluster *c, const struct view *v,
                    const struct paxos_peer_status *peer) {
    uint64_t patience = c->swarm.paxos.lease_ns * 5 / 2;
    return peer->heard_ns + patience < sim_node_now(c, v->leader);
}

static int free_store(struct sim_cluster *c) {
    uint32_t first = (uint32_t)tc_prng_below(admin_prng(c), c->swarm.nodes);
    for (uint32_t i = 0; i < c->swarm.nodes; i++)
        if (c->nodes[(first + i) % c->swarm.nodes].replica_id == 0)
            return (int)((first + i) % c->swarm.nodes);
    return -1;
}

/* Delete replicas that are not members. One that knows of its removal is deleted immediately, and
 * an unneeded learner or stopped replica after a random delay. The others keep running until they
 * are told. */
static void delete_non_members(struct sim_cluster *c, const struct view *v) {
    for (uint32_t n = 0; n < c->swarm.nodes; n++) {
        struct sim_node *node = &c->nodes[n];
        if (node->replica_id == 0 || node->replica_id == c->change.newcomer ||
            quorum_may_vote(&v->config, node->replica_id))
            continue;
        bool told = node->up && paxos_status(node->paxos).role == PAXOS_EXCLUDED;
        bool learner = !node->up || !quorum_may_vote(paxos_config(node->paxos), node->replica_id);
        if (told || (learner && tc_prng_chance(admin_prng(c), 1, 16)))
            sim_store_wipe(c, n);
    }
}

static void begin_change(struct sim_cluster *c, const struct view *v, uint32_t victim, bool move) {
    int store = free_store(c);
    if (store < 0 || c->next_replica_id == SIM_RIDS_MAX)
        return;
    uint32_t replica_id = sim_store_create(c, (uint32_t)store);
    c->nodes[store].wants_tree = move;
    c->change = (struct sim_change){
        .victim = victim, .newcomer = replica_id, .move = move, .since_ns = c->now_ns};
    sim_note(c, "    the administrator adds %u to replace %u", replica_id, victim);
    (void)sim_admin_learn(c, v->leader, replica_id);
}

static bool choose_victim(struct sim_cluster *c, const struct view *v) {
    for (size_t i = 0; i < v->count; i++)
        if (!v->peers[i].learner && is_dead(c, v, &v->peers[i])) {
            begin_change(c, v, v->peers[i].replica_id, /* move= */ false);
            return true;
        }
    if (v->config.sets[0].count < c->swarm.members) { /* after a forced recovery */
        begin_change(c, v, SIM_NO_VICTIM, /* move= */ false);
        return true;
    }
    if (!c->swarm.moves || c->calm || tc_prng_chance(admin_prng(c), 7, 8))
        return false;
    uint64_t pick = tc_prng_below(admin_prng(c), v->config.sets[0].count);
    const struct quorum_member *m = &v->config.sets[0].members[pick];
    if (m->role == QUORUM_STORAGE)
        begin_change(c, v, m->replica_id, /* move= */ true);
    return m->role == QUORUM_STORAGE;
}

/* Send the B-tree to a newcomer, unless a snapshot is already in flight. */
static void push_tree(struct sim_cluster *c, const struct view *v, uint32_t replica_id) {
    int store = sim_store_of(c, replica_id);
    if (store < 0 || c->nodes[store].snapshot_in_flight || !c->nodes[store].up ||
        !sim_net_open(&c->net, v->leader, (uint32_t)store))
        return;
    c->nodes[store].wants_tree = true;
    sim_ship_snapshot(c, v->leader, (uint32_t)store, /* tree= */ true);
}

/* Heal one log replica: send it the B-tree, then promote it. */
static void heal_log_replica(struct sim_cluster *c, const struct view *v) {
    for (uint32_t i = 0; i < v->config.sets[0].count; i++) {
        const struct quorum_member *m = &v->config.sets[0].members[i];
        const struct paxos_peer_status *peer = find_peer(v, m->replica_id);
        if (m->role != QUORUM_LOG || peer == NULL)
            continue;
        if (peer->has_tree)
            (void)sim_admin_upgrade(c, v->leader, m->replica_id);
        else if (c->calm || tc_prng_chance(admin_prng(c), 1, 4))
            push_tree(c, v, m->replica_id);
        return;
    }
}

/* If the new set of a joint configuration has lost all its storage replicas, send the B-tree to its
 * log replicas. */
static void unblock_joint_config(struct sim_cluster *c, const struct view *v) {
    const struct quorum_set *next = &v->config.sets[1];
    for (uint32_t i = 0; i < next->count; i++) {
        const struct paxos_peer_status *peer = find_peer(v, next->members[i].replica_id);
        if (next->members[i].role == QUORUM_STORAGE && (peer == NULL || !is_dead(c, v, peer)))
            return;
    }
    for (uint32_t i = 0; i < next->count; i++)
        if (next->members[i].role == QUORUM_LOG)
            push_tree(c, v, next->members[i].replica_id);
}

static void abandon_change(struct sim_cluster *c, const struct view *v) {
    int store = sim_store_of(c, c->change.newcomer);
    sim_note(c, "    the administrator abandons newcomer %u", c->change.newcomer);
    remove_learner(c, v->leader, c->change.newcomer);
    if (store >= 0)
        sim_store_wipe(c, (uint32_t)store);
    c->change = (struct sim_change){0};
}

static void continue_change(struct sim_cluster *c, const struct view *v) {
    struct sim_change *ch = &c->change;
    bool too_long = ch->since_ns + 20 * c->swarm.paxos.lease_ns < c->now_ns;
    const struct paxos_peer_status *old = find_peer(v, ch->victim);
    const struct paxos_peer_status *new = find_peer(v, ch->newcomer);
    if (quorum_may_vote(&v->config, ch->newcomer)) {
        c->change = (struct sim_change){0};
        return;
    }
    bool well = ch->victim == c->nodes[v->leader].replica_id || (old && !is_dead(c, v, old));
    bool gone = ch->victim != SIM_NO_VICTIM && !quorum_may_vote(&v->config, ch->victim);
    if (gone || sim_store_of(c, ch->newcomer) < 0 || too_long || (!ch->move && well)) {
        abandon_change(c, v);
        return;
    }
    if (new && new->match > ch->match) {
        ch->match = new->match;
        ch->since_ns = c->now_ns;
    }
    if (new == NULL) { /* a new leader, which does not know the learner yet */
        (void)sim_admin_learn(c, v->leader, ch->newcomer);
        return;
    }
    if (ch->move && !new->has_tree)
        push_tree(c, v, ch->newcomer);
    else if (new->match >= v->status.commit)
        (void)sim_admin_replace(c, v->leader, ch->victim, ch->newcomer,
                                new->has_tree ? QUORUM_STORAGE : QUORUM_LOG);
}

/* In some seeds, propose the same members again between other changes, as a driver does to update
 * its own data in the configuration. */
static bool restate_members(struct sim_cluster *c, const struct view *v) {
    bool restates = !c->calm && c->seed % RESTATING_SEEDS == RESTATING_SEEDS - 1;
    if (!restates || ++c->restate_count % RESTATE_EVERY != 0)
        return false;
    struct quorum_config next = v->config;
    next.version++;
    sim_note(c, "    the administrator proposes the same members again");
    (void)propose_config(c, v->leader, &next);
    return true;
}

void sim_admin(struct sim_cluster *c) {
    struct view v;
    if (!read_leader_view(c, &v))
        return;
    if (!v.status.config_settled) {
        unblock_joint_config(c, &v);
        return;
    }
    delete_non_members(c, &v);
    if (!c->nodes[v.leader].up ||
        restate_members(c, &v)) /* the cleanup may have deleted the leader */
        return;
    if (c->change.victim != 0)
        continue_change(c, &v);
    else if (!choose_victim(c, &v))
        heal_log_replica(c, &v);
}
