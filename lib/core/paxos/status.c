#include "core/paxos/paxos_private.h"

struct paxos_status paxos_status(const struct paxos *p) {
    return (struct paxos_status){
        .role = p->role,
        .serving = paxos__serving(p),
        .leader = p->leader,
        .ballot = p->ballot,
        .promised = p->promised,
        .base = p->log.base,
        .last = paxos__last(p),
        .commit = p->commit,
        .applied = p->applied,
        .durable = p->durable,
        .checkpoint = p->checkpoint,
        .archived = p->archived,
        .lead_index = p->role == PAXOS_LEADER ? p->lead_index : 0,
        .successor = p->role == PAXOS_FOLLOWER && p->leader == 0 ? p->resigned_to : 0,
        .by_choice = p->role != PAXOS_FOLLOWER && p->resigned_ballot != 0,
        .faulty_count = p->log.faulty_count,
        .log_only = p->log_only,
        .tree_astray = paxos__tree_diverged(p),
        .tail_missing = !paxos__log_reaches_tree(p),
        .quiet = p->role == PAXOS_LEADER ? paxos__leader_is_quiet(p) : paxos__follower_is_quiet(p),
        .seal_index = p->log.seal_index,
        .config_settled = paxos__config_index(p) <= p->commit && !quorum_is_joint(paxos__config(p)),
    };
}

size_t paxos_peers(const struct paxos *p, struct paxos_peer_status *ret, size_t cap) {
    size_t count = 0;
    for (; p->role == PAXOS_LEADER && count < p->peer_count && count < cap; count++) {
        const struct peer *f = &p->peers[count];
        ret[count] = (struct paxos_peer_status){.replica_id = f->replica_id,
                                                .learner = f->learner,
                                                .has_tree = f->has_tree,
                                                .match = f->match,
                                                .heard_ns = paxos__heard(p, f),
                                                .below_base = f->mode == PEER_SNAPSHOT};
    }
    return count;
}

const struct paxos_entry *paxos_entry_at(const struct paxos *p, uint64_t index) {
    return paxos__log_at(&p->log, index);
}

const struct quorum_config *paxos_config(const struct paxos *p) {
    return paxos__config(p);
}

const struct quorum_config *paxos_config_at(const struct paxos *p, uint64_t index) {
    return paxos__log_config(&p->log, index);
}

const char *paxos_msg_name(enum paxos_msg_type type) {
    static const char *const names[PAXOS_MSG_TYPE_MAX + 1] = {
        "?",        "ask",   "ask reply", "prepare", "promise", "accept",
        "accepted", "fetch", "fetched",   "resign",  "removed", "nudge"};
    return type <= PAXOS_MSG_TYPE_MAX ? names[type] : "?";
}

const char *paxos_role_name(enum paxos_role role) {
    static const char *const names[] = {"follower", "candidate", "leader", "outcast"};
    return role <= PAXOS_EXCLUDED ? names[role] : "?";
}
