/* Forced recovery after a quorum is lost permanently (docs/internals/protocols/recover.md).
 * Everything that the survivors or the archive have must be kept, and lost nodes that return must
 * have no effect. */
#include "base/assert.h"
#include "sim/core/cluster.h"

enum {
    PATIENCE_LEASES = 60,
};

static struct tc_prng *lost_quorum_prng(struct sim_cluster *c) {
    return sim_prng(c, SIM_STREAM_LOST_QUORUM, 0);
}

/* ---- discarding the chosen entries that no survivor has */

static struct sim_chosen *chosen_entries(const struct sim_cluster *c) {
    return (struct sim_chosen *)(void *)c->chosen.data;
}

static uint64_t chosen_count(const struct sim_cluster *c) {
    return c->chosen.len / sizeof(struct sim_chosen);
}

/* Return the index of the newest chosen entry on this store's disk. */
static uint64_t held_by(const struct sim_cluster *c, uint32_t node) {
    const struct sim_disk *d = &c->nodes[node].disk;
    uint64_t index = sim_disk_last(d);
    for (index = index < chosen_count(c) ? index : chosen_count(c); index > d->base.index; index--)
        if (sim_disk_entry(d, index)->chain == chosen_entries(c)[index - 1].chain)
            return index;
    return d->base.index;
}

/* Return the index of the newest chosen entry in the log with which this node leads. */
static uint64_t led_by(const struct sim_cluster *c, uint32_t node) {
    const struct paxos *p = c->nodes[node].paxos;
    struct paxos_status s = paxos_status(p);
    uint64_t index = s.lead_index - 1;
    for (index = index < chosen_count(c) ? index : chosen_count(c); index > s.base.index; index--)
        if (paxos_entry_at(p, index)->chain == chosen_entries(c)[index - 1].chain)
            return index;
    return s.base.index;
}

/* Restart the clients and make them forget the versions that recovery has discarded. */
static void forget_reported(struct sim_cluster *c, uint64_t kept) {
    sim_history_deinit(&c->history);
    for (uint64_t i = 0; i < kept; i++)
        if (chosen_entries(c)[i].key < SIM_KEYS)
            c->history.told[chosen_entries(c)[i].key] = i + 1;
    for (uint32_t i = 0; i < c->swarm.clients; i++) {
        struct sim_client *cl = &c->clients[i];
        cl->op_id = 0;
        for (uint32_t k = 0; k < SIM_KEYS; k++)
            cl->known[k] = cl->known[k] > kept ? 0 : cl->known[k];
        sim_schedule(c, SIM_EV_THINK, i, 0, 0, NULL);
    }
}

void sim_forced(struct sim_cluster *c, uint32_t node) {
    uint64_t kept = led_by(c, node);
    c->forcing = false;
    c->forced = true;
    sim_note(c, "    %u leads without the lost ones: %lu of %lu chosen entries are left",
             c->nodes[node].replica_id, (unsigned long)kept, (unsigned long)chosen_count(c));
    if (kept < sim_archived(c))
        sim_fail(c, "recovery: %lu are archived, %lu are left", (unsigned long)sim_archived(c),
                 (unsigned long)kept);
    for (uint32_t n = 0; n < c->swarm.nodes; n++) {
        const struct sim_node *other = &c->nodes[n];
        bool survives = other->replica_id != 0 && !other->given_up && other->up &&
                        quorum_may_vote(&c->chosen_config, other->replica_id);
        if (survives && held_by(c, n) > kept)
            sim_fail(c, "recovery: %u survives and holds %lu, %lu are left", other->replica_id,
                     (unsigned long)held_by(c, n), (unsigned long)kept);
    }
    c->chosen.len = kept * sizeof(struct sim_chosen);
    c->chosen_config = *paxos_config_at(c->nodes[node].paxos, kept);
    forget_reported(c, kept);
}

/* ---- the recovery request */

tc_err sim_force(struct sim_cluster *c, uint32_t node, const uint32_t *lost, size_t lost_count) {
    struct paxos_out out;
    uint64_t end = sim_archived(c);
    struct paxos_event ev = {
        .type = PAXOS_EV_FORCE,
        .force = {.lost = lost, .lost_count = lost_count, .driver = TC_SLICE_LIT("sim")}};
    if (end > 0)
        ev.force.archived =
            (struct paxos_mark){.index = end, .chain = chosen_entries(c)[end - 1].chain};
    for (size_t i = 0; i < lost_count; i++) {
        int at = sim_store_of(c, lost[i]);
        if (at >= 0)
            c->nodes[at].given_up = true;
    }
    bool before = c->forcing;
    c->forcing = true; /* a single survivor may lead within this step */
    tc_err err = sim_node_step(c, node, &ev, &out);
    if (err != TC_OK)
        c->forcing = before;
    return err;
}

/* ---- losing a quorum under load */

struct loss {
    uint32_t survivor;                     /* node that receives the recovery request */
    uint32_t survivors[QUORUM_VOTERS_MAX]; /* replica IDs */
    uint32_t survivor_count;
    uint32_t lost[QUORUM_VOTERS_MAX];
    uint32_t lost_count;
};

/* Return true if there is a leader, no change is in progress, and every voter is up and
 * undamaged. */
static bool is_group_healthy(const struct sim_cluster *c) {
    const struct quorum_config *now = &c->chosen_config;
    int leader = sim_leader(c);
    if (leader < 0 || quorum_is_joint(now) || c->change.victim != 0 ||
        !sim_node_status(c, (uint32_t)leader).config_settled)
        return false;
    for (uint32_t i = 0; i < now->sets[0].count; i++) {
        int at = sim_store_of(c, now->sets[0].members[i].replica_id);
        if (at < 0 || !c->nodes[at].up || sim_node_status(c, (uint32_t)at).faulty_count > 0)
            return false;
    }
    return true;
}

/* Choose survivors that are fewer than a quorum and include one that can lead. */
static bool choose_survivors(struct sim_cluster *c, struct loss *l) {
    const struct quorum_set *s = &c->chosen_config.sets[0];
    uint32_t left = (uint32_t)tc_prng_between(lost_quorum_prng(c), 1, (s->count - 1) / 2);
    uint32_t first = (uint32_t)tc_prng_below(lost_quorum_prng(c), s->count);
    for (uint32_t i = 0; i < s->count; i++) {
        const struct quorum_member *m = &s->members[(first + i) % s->count];
        int at = sim_store_of(c, m->replica_id);
        bool able = m->role == QUORUM_STORAGE && !c->nodes[at].disk.log_only;
        if (l->survivor_count < left && (able || l->survivor_count > 0)) {
            if (l->survivor_count == 0)
                l->survivor = (uint32_t)at;
            l->survivors[l->survivor_count++] = m->replica_id;
        } else {
            l->lost[l->lost_count++] = m->replica_id;
        }
    }
    return l->survivor_count == left;
}

/* Returns false, and loses no node, if the intended survivor has been replaced in the meantime. */
static bool lose_members(struct sim_cluster *c, const struct loss *l) {
    uint64_t lease = c->swarm.paxos.lease_ns;
    if (tc_prng_chance(lost_quorum_prng(c), 2, 3)) { /* the survivor misses the last writes */
        sim_net_isolate(&c->net, l->survivor, c->swarm.nodes, true, true);
        sim_cluster_run_for(c, tc_prng_below(lost_quorum_prng(c), 2 * lease));
    }
    if (!quorum_may_vote(&c->chosen_config, l->survivors[0])) {
        sim_net_heal(&c->net);
        return false;
    }
    for (uint32_t i = 0; i < l->lost_count; i++) {
        int at = sim_store_of(c, l->lost[i]);
        if (at < 0)
            continue;
        c->nodes[at].given_up = true;
        sim_node_crash(c, (uint32_t)at);
        sim_cluster_run_for(c, tc_prng_below(lost_quorum_prng(c), lease / 4));
    }
    sim_net_heal(&c->net);
    if (tc_prng_chance(lost_quorum_prng(c), 1, 4))
        sim_node_crash(c, l->survivor);
    for (uint32_t n = 0; n < c->swarm.nodes; n++)
        if (!c->nodes[n].given_up && !c->nodes[n].up)
            sim_schedule(c, SIM_EV_START, n, 0, 0, NULL);
    return true;
}

/* Like `tercet recover`, list every unreachable replica that the survivor considers a voter. That
 * includes members whose replacement it missed, which delete themselves. */
static tc_err request_recovery(struct sim_cluster *c, const struct loss *l) {
    struct quorum_replica_ids known = quorum_voters(paxos_config(c->nodes[l->survivor].paxos));
    uint32_t lost[2 * QUORUM_VOTERS_MAX];
    size_t count = l->lost_count;
    memcpy(lost, l->lost, count * sizeof *lost);
    for (uint32_t i = 0; i < known.count; i++) {
        int at = sim_store_of(c, known.replica_ids[i]);
        if (quorum_may_vote(&c->chosen_config, known.replica_ids[i]))
            continue;
        if (at >= 0)
            sim_store_wipe(c, (uint32_t)at);
        lost[count++] = known.replica_ids[i];
    }
    return count > QUORUM_VOTERS_MAX ? TC_ELIMIT : sim_force(c, l->survivor, lost, count);
}

/* Wipe some of the lost stores, and restart the others with their old disks. */
static void return_lost_nodes(struct sim_cluster *c) {
    for (uint32_t n = 0; n < c->swarm.nodes; n++) {
        if (!c->nodes[n].given_up)
            continue;
        if (tc_prng_chance(lost_quorum_prng(c), 1, 2))
            sim_store_wipe(c, n);
        else
            sim_schedule(c, SIM_EV_START, n,
                         tc_prng_below(lost_quorum_prng(c), 4 * c->swarm.paxos.lease_ns), 0, NULL);
    }
}

/* The survivor's log ends before its B-tree, so no copy is complete. An operator restores the group
 * from the archive into one replica of a new generation (engine/store/import), and no old disk is
 * ever started again. */
static void restore_from_archive(struct sim_cluster *c, uint32_t node) {
    const struct paxos_entry *archive = (const struct paxos_entry *)(void *)c->archive.data;
    uint64_t end = sim_archived(c), before = 0;
    uint32_t key = 0;
    struct sim_disk *d = &c->nodes[node].disk;
    struct sim_state state = {0};
    for (uint64_t i = 0; i < end; i++)
        sim_apply(&state, &archive[i], &key, &before);
    for (uint32_t n = 0; n < c->swarm.nodes; n++)
        sim_store_wipe(c, n);
    uint32_t replica_id = sim_store_create(c, node);
    uint64_t generation = paxos_generation(c->chosen_config.version) + 1;
    d->config = (struct quorum_config){.version = generation << PAXOS_GENERATION_VERSION_BITS,
                                       .sets[0].count = 1};
    d->config.sets[0].members[0] =
        (struct quorum_member){.replica_id = replica_id,
                               .role = QUORUM_STORAGE,
                               .store = {(uint8_t)(node + 1), (uint8_t)replica_id}};
    if (end > 0)
        d->base = (struct paxos_mark){end, archive[end - 1].ballot, archive[end - 1].chain};
    d->checkpoint = state;
    d->log_only = false;
    c->chosen.len = end * sizeof(struct sim_chosen);
    c->chosen_config = d->config;
    c->forced = true;
    forget_reported(c, end);
    sim_note(c, "    %u is restored from the archive, which ends at %lu", replica_id,
             (unsigned long)end);
}

void sim_lose_quorum(struct sim_cluster *c) {
    uint64_t lease = c->swarm.paxos.lease_ns;
    struct loss l = {.survivor_count = 0};
    for (int i = 0; i < PATIENCE_LEASES && !c->failed && !is_group_healthy(c); i++)
        sim_cluster_run_for(c, lease);
    if (c->failed || !is_group_healthy(c) || !choose_survivors(c, &l))
        return;
    sim_note(c, "    a quorum is lost permanently, %u is left", c->nodes[l.survivor].replica_id);
    if (!lose_members(c, &l))
        return;
    for (int i = 0; i < 4 * PATIENCE_LEASES && !c->failed && !c->forced; i++) {
        sim_cluster_run_for(c, lease / 4);
        if (!c->forced && c->nodes[l.survivor].up && request_recovery(c, &l) == TC_ENOTFOUND)
            break;
    }
    if (!c->failed && !c->forced && c->nodes[l.survivor].up &&
        sim_node_status(c, l.survivor).tail_missing) {
        restore_from_archive(c, l.survivor);
        return;
    }
    if (!c->forced)
        sim_fail(c, "recovery: %u does not lead", c->nodes[l.survivor].replica_id);
    return_lost_nodes(c);
}
