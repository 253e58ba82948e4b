/* What a leader reports about its members and about a membership change in progress. */
#include "base/minmax.h"
#include "engine/store/group/group.h"
#include "engine/store/heal/heal.h"
#include "engine/store/snapshot/snapshot.h"

enum {
    ON_TIME_MS = 500, /* below every fixed limit at which a member counts as unreachable */
};

/* With a long lease, a healthy member is silent for seconds between heartbeats. That must not look
 * like a failure to the leader, nor to autoadmin and the CLI, which do not know the lease. */
static uint64_t silence_ns(const struct store *s, uint64_t heard_ns, uint64_t now_ns) {
    uint64_t elapsed_ns = now_ns > heard_ns ? now_ns - heard_ns : 0;
    bool is_overdue = elapsed_ns > store__group_timers(s).suspect_ns;
    return is_overdue ? elapsed_ns : min_u64(elapsed_ns, (uint64_t)ON_TIME_MS * STORE_MS_NS);
}

size_t store__heal_peers(const struct replica *r, uint64_t now_ns,
                         struct heal_peer peers[HEAL_PEERS_MAX]) {
    struct paxos_peer_status status[HEAL_PEERS_MAX];
    size_t count = paxos_peers(r->paxos, status, HEAL_PEERS_MAX);
    const struct store_heal *h = r->heal.work;
    for (size_t i = 0; i < count; i++) {
        const struct paxos_peer_status *p = &status[i];
        bool asked = h && h->asked_replica_id == p->replica_id && now_ns < h->opinion_until_ns;
        peers[i] = (struct heal_peer){
            .replica_id = p->replica_id,
            .learner = p->learner,
            .has_tree = p->has_tree,
            .below_base = p->below_base,
            .match = p->match,
            .silent_ns = silence_ns(r->store, p->heard_ns, now_ns),
            .opinion = asked ? h->opinion : HEAL_UNASKED,
            .copying = store__snapshot_sends_to(r, p->replica_id),
        };
    }
    return count;
}

void store__heal_progress(const struct replica *r, Tercet__Pb__ChangeReplicaReply *ret) {
    const struct store_heal *h = r->heal.work;
    const struct quorum_config *c = paxos_config(r->paxos);
    if (h && h->new_member) {
        struct paxos_peer_status status[HEAL_PEERS_MAX];
        size_t count = paxos_peers(r->paxos, status, HEAL_PEERS_MAX);
        ret->replica_id = h->change.replica_id;
        ret->state = quorum_find(c, ret->replica_id) ? TERCET__PB__CHANGE_STATE__CHANGE_JOINT
                                                     : TERCET__PB__CHANGE_STATE__CHANGE_LEARNING;
        ret->total = r->status.commit - h->base_index;
        for (size_t i = 0; i < count; i++)
            if (status[i].replica_id == ret->replica_id && status[i].match > h->base_index)
                ret->done = status[i].match - h->base_index;
        return;
    }
    if (quorum_is_joint(c)) {
        ret->state = TERCET__PB__CHANGE_STATE__CHANGE_JOINT;
        return;
    }
    for (uint32_t i = 0; i < c->sets[0].count; i++) {
        const struct quorum_member *m = &c->sets[0].members[i];
        if (m->role != QUORUM_LOG)
            continue;
        ret->replica_id = m->replica_id;
        ret->state = store__snapshot_progress(r, m->replica_id, &ret->done, &ret->total)
                         ? TERCET__PB__CHANGE_STATE__CHANGE_COPYING
                         : TERCET__PB__CHANGE_STATE__CHANGE_LOG;
        return;
    }
}

void store_heal_counts(const struct store *s, struct store_heal_counts *ret) {
    *ret = (struct store_heal_counts){0};
    for (size_t i = 0; i < s->replica_count; i++) {
        const struct replica *r = s->replicas[i];
        Tercet__Pb__ChangeReplicaReply reply = TERCET__PB__CHANGE_REPLICA_REPLY__INIT;
        ret->log_replicas += r->state == REPLICA_LOG;
        if (r->paxos == NULL || !store__group_leads(r))
            continue;
        store__heal_progress(r, &reply);
        ret->running += reply.state != TERCET__PB__CHANGE_STATE__CHANGE_NONE;
        /* The count is 0 until the first tick of a new leader. */
        ret->short_groups += r->heal.live_logs > 0 && r->heal.live_logs < STORE_DURABLE_LOGS;
    }
}
