/* Choosing the next step of a group's membership repair. */
#include "core/heal/heal.h"
#include "base/mutant.h"

static struct heal_action make_action(enum heal_action_type type, uint32_t replica_id,
                                      const char *why) {
    return (struct heal_action){
        .type = type, .replica_id = replica_id, .store = HEAL_NOWHERE, .why = why};
}

static const struct heal_peer *peer_of(const struct heal_input *in, uint32_t replica_id) {
    for (uint32_t i = 0; i < in->peer_count; i++)
        if (in->peers[i].replica_id == replica_id)
            return &in->peers[i];
    return NULL;
}

static bool is_dead(const struct heal_input *in, const struct heal_peer *p) {
    return p->silent_ns > in->dead_ns;
}

static bool is_voter(const struct heal_input *in, const struct heal_peer *p) {
    return !p->learner && quorum_may_vote(in->config, p->replica_id);
}

/* ---- a change is in progress */

static struct heal_action continue_change(const struct heal_input *in) {
    const struct heal_change *c = &in->change;
    const struct heal_peer *victim =
        c->remove_replica_id ? peer_of(in, c->remove_replica_id) : NULL;
    const struct heal_peer *newcomer = peer_of(in, c->replica_id);
    if (quorum_find(in->config, c->replica_id))
        return make_action(HEAL_NOTHING, c->replica_id, "the new replica is already a member");
    if (!c->wished && victim && !is_dead(in, victim))
        return make_action(HEAL_UNLEARN, c->replica_id,
                           "the unreachable voter is responding again");
    if (c->remove_replica_id && !quorum_find(in->config, c->remove_replica_id))
        return make_action(HEAL_UNLEARN, c->replica_id,
                           "the member to replace has already been removed");
    if (!c->created)
        return make_action(HEAL_NOTHING, c->replica_id,
                           "waiting for the store to create the learner");
    if (newcomer == NULL || newcomer->silent_ns > in->patience_ns)
        return make_action(HEAL_UNLEARN, c->replica_id, "the learner is unreachable");
    if (newcomer->below_base || newcomer->match < in->commit)
        return make_action(HEAL_NOTHING, c->replica_id, "the learner is catching up");
    return make_action(HEAL_JOINT, c->replica_id, "the learner has caught up");
}

/* ---- no change is in progress */

static const struct heal_peer *longest_dead(const struct heal_input *in) {
    const struct heal_peer *found = NULL;
    for (uint32_t i = 0; i < in->peer_count; i++) {
        const struct heal_peer *p = &in->peers[i];
        if (is_voter(in, p) && is_dead(in, p) && (!found || p->silent_ns > found->silent_ns))
            found = p;
    }
    return found;
}

/* Return the most recently heard live voter other than replica_id, or NULL. */
static const struct heal_peer *find_live_voter(const struct heal_input *in, uint32_t replica_id) {
    const struct heal_peer *best = NULL;
    for (uint32_t i = 0; i < in->peer_count; i++) {
        const struct heal_peer *p = &in->peers[i];
        if (p->replica_id != replica_id && is_voter(in, p) && !is_dead(in, p) &&
            (!best || p->silent_ns < best->silent_ns))
            best = p;
    }
    return best;
}

/* Before a voter is replaced, another live voter must confirm that it is unreachable. */
static struct heal_action confirm_unreachable(const struct heal_peer *dead,
                                              const struct heal_peer *other) {
    if (dead->opinion == HEAL_ASKED)
        return make_action(HEAL_NOTHING, dead->replica_id,
                           "waiting for a peer to confirm that a voter is unreachable");
    if (dead->opinion == HEAL_REACHED)
        return make_action(HEAL_NOTHING, dead->replica_id,
                           "a peer can still reach the unreachable voter");
    struct heal_action a = make_action(HEAL_CONFIRM, dead->replica_id, "a voter is unreachable");
    a.via = other->replica_id;
    return a;
}

static struct heal_action replace_dead_voter(const struct heal_input *in,
                                             const struct heal_peer *dead) {
    bool vacant = dead->opinion == HEAL_ABSENT && !TC_MUTANT("missing-replica-not-replaced");
    const struct heal_peer *other = find_live_voter(in, dead->replica_id);
    if (other && !vacant && dead->opinion != HEAL_LOST)
        return confirm_unreachable(dead, other);
    uint32_t store = heal_place(in->config, dead->replica_id, vacant, in->stores, in->store_count);
    if (store == HEAL_NOWHERE)
        return make_action(HEAL_NOTHING, dead->replica_id,
                           "no store can replace the unreachable voter");
    struct heal_action a = make_action(HEAL_LEARN, dead->replica_id,
                                       vacant ? "a voter's replica is missing from its store"
                                              : "a voter is confirmed unreachable");
    a.store = store;
    return a;
}

/* After a forced recovery the group is too small, so add members without removing any. */
static struct heal_action add_missing_member(const struct heal_input *in) {
    uint32_t store = HEAL_NOWHERE;
    if (in->config->sets[0].count < HEAL_MEMBERS)
        store = heal_place(in->config, 0, /* vacant= */ false, in->stores, in->store_count);
    if (store == HEAL_NOWHERE)
        return make_action(HEAL_NOTHING, 0, "fully replicated");
    struct heal_action a = make_action(HEAL_LEARN, 0, "the group has too few members");
    a.store = store;
    return a;
}

/* Turn a log replica into a storage replica on the same store. */
static struct heal_action upgrade_log_replica(const struct heal_input *in,
                                              const struct quorum_set *set) {
    struct heal_action wait = make_action(HEAL_NOTHING, 0, "fully replicated");
    for (uint32_t i = 0; i < set->count; i++) {
        const struct quorum_member *m = &set->members[i];
        const struct heal_peer *p = m->role == QUORUM_LOG ? peer_of(in, m->replica_id) : NULL;
        if (p == NULL)
            continue;
        if (p->has_tree && p->match + HEAL_PROMOTE_LAG >= in->commit)
            return make_action(HEAL_PROMOTE, m->replica_id,
                               "a log replica has installed a snapshot");
        if (p->has_tree || p->copying || is_dead(in, p))
            wait = make_action(HEAL_NOTHING, m->replica_id,
                               "waiting for a log replica to install a snapshot");
        else if (p->copies >= in->copies_max)
            wait = make_action(HEAL_NOTHING, m->replica_id,
                               "the store has reached its limit of concurrent snapshots");
        else
            return make_action(HEAL_SHIP, m->replica_id, "a log replica needs a snapshot");
    }
    return wait;
}

/* A joint configuration lasts until one of its new members can lead. If all their storage replicas
 * are lost, send a snapshot to a log replica so that it can. */
static struct heal_action unblock_joint_config(const struct heal_input *in) {
    const struct heal_action wait =
        make_action(HEAL_NOTHING, 0, "a configuration change is in progress");
    const struct quorum_set *next = &in->config->sets[1];
    for (uint32_t i = 0; i < next->count; i++) {
        const struct heal_peer *p = peer_of(in, next->members[i].replica_id);
        if (next->members[i].role == QUORUM_STORAGE && (p == NULL || !is_dead(in, p)))
            return wait;
    }
    struct heal_action a = upgrade_log_replica(in, next);
    return a.type == HEAL_SHIP ? a : wait;
}

struct heal_action heal_next(const struct heal_input *in) {
    if (!in->settled)
        return unblock_joint_config(in);
    if (in->change.replica_id != 0)
        return continue_change(in);
    const struct heal_peer *dead = longest_dead(in);
    struct heal_action a = dead ? replace_dead_voter(in, dead) : add_missing_member(in);
    if (a.type != HEAL_NOTHING)
        return a;
    struct heal_action other = upgrade_log_replica(in, &in->config->sets[0]);
    return other.type != HEAL_NOTHING || a.replica_id == 0 ? other : a;
}

uint32_t heal_live_logs(const struct heal_input *in) {
    uint32_t live = quorum_may_vote(in->config, in->self);
    for (uint32_t i = 0; i < in->peer_count; i++)
        live += is_voter(in, &in->peers[i]) && !is_dead(in, &in->peers[i]);
    return live;
}
