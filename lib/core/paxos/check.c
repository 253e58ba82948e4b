/* The invariants of a replica's state, which hold between any two steps.
 *
 * They must hold whatever messages arrive, so they cover only what the replica enforces itself.
 * Properties of the whole group, such as agreement, are checked by the simulator. */
#include "core/paxos/paxos_private.h"

enum {
    FULL_LOG_CHECK_COUNT_MAX = 24,
};

/* Each check_* function returns the text of the first condition that is false, or NULL. */
#define REQUIRE(condition)                                                                         \
    do {                                                                                           \
        if (!(condition))                                                                          \
            return #condition;                                                                     \
    } while (0)

static const char *check_indexes(const struct paxos *p) {
    uint64_t base = p->log.base.index;
    uint64_t last = paxos__log_last(&p->log);
    REQUIRE(base <= p->commit);
    REQUIRE(p->commit <= last);
    REQUIRE(p->durable <= last);
    REQUIRE(p->verified <= last);
    /* Only applied entries are trimmed. A snapshot can put the checkpoint beyond last. */
    REQUIRE(base <= (p->log_only ? p->applied : p->checkpoint));
    return NULL;
}

static const char *check_log(const struct paxos *p) {
    const struct paxos_log *l = &p->log;
    uint64_t last = paxos__log_last(l);
    const struct paxos_entry *faulty = paxos__log_at(l, l->faulty_first);
    const struct paxos_entry *seal = paxos__log_at(l, l->seal_index);
    REQUIRE((l->faulty_count == 0) == (l->faulty_first == 0));
    REQUIRE(l->faulty_count == 0 || (faulty && (faulty->flags & PAXOS_FAULTY)));
    REQUIRE(l->seal_index <= last);
    REQUIRE(seal == NULL || paxos_entry_seals(seal->type));
    if (l->count <= FULL_LOG_CHECK_COUNT_MAX) {
        REQUIRE(paxos__log_check(l));
        return NULL;
    }
    /* Check only the end of a long log. Every entry was verified when it was appended. */
    struct paxos_mark previous = paxos__log_mark(l, last - 1);
    const struct paxos_entry *e = paxos__log_at(l, last);
    REQUIRE(e->index == last && e->ballot >= previous.ballot);
    REQUIRE(e->chain == paxos_chain(p->group_id, previous.chain, e));
    return NULL;
}

static const char *check_write_units(const struct paxos *p) {
    uint64_t seq = p->durable_seq + 1;
    uint64_t covered = p->durable;
    REQUIRE(p->durable_seq <= p->seq);
    REQUIRE(p->hard_seq <= p->seq);
    REQUIRE(p->pending_count <= paxos__pending_cap(p));
    for (size_t i = 0; i < p->pending_count; i++) {
        const struct pending *unit = paxos__pending(p, i);
        REQUIRE(seq <= unit->seq && unit->seq <= p->seq);
        REQUIRE(covered <= unit->last);
        seq = unit->seq;
        covered = unit->last;
    }
    /* Every entry is either durable or in a pending write unit. */
    REQUIRE(covered == paxos__log_last(&p->log));
    return NULL;
}

static const char *check_ballots(const struct paxos *p) {
    REQUIRE(paxos_ballot_round(p->promised) <= p->round_seen);
    REQUIRE(p->ballot <= p->promised);
    REQUIRE(p->grant_ballot <= p->promised);
    REQUIRE(p->verified_ballot <= p->promised);
    REQUIRE(p->handed_ballot <= p->promised);
    return NULL;
}

static const char *check_configurations(const struct paxos *p) {
    REQUIRE(paxos__log_config_check(&p->log));
    REQUIRE(quorum_valid(paxos__config(p)));
    return NULL;
}

static size_t count_peers_with_id(const struct paxos *p, uint32_t replica_id) {
    size_t count = 0;
    for (size_t i = 0; i < p->peer_count; i++)
        count += p->peers[i].replica_id == replica_id;
    return count;
}

static const char *check_peers(const struct paxos *p) {
    struct quorum_replica_ids voters = quorum_voters(paxos__config(p));
    REQUIRE(p->peer_count <= PAXOS_PEERS_MAX);
    for (uint32_t i = 0; i < voters.count; i++) {
        uint32_t voter = voters.replica_ids[i];
        REQUIRE(voter == p->replica_id || count_peers_with_id(p, voter) > 0);
    }
    for (size_t i = 0; i < p->peer_count; i++) {
        const struct peer *f = &p->peers[i];
        REQUIRE(f->replica_id != 0 && f->replica_id != p->replica_id);
        REQUIRE(count_peers_with_id(p, f->replica_id) == 1);
        REQUIRE(TC_IMPLIES(f->quiet, f->asked_quiet));
        REQUIRE(TC_IMPLIES(f->asked_quiet, p->role == PAXOS_LEADER && p->support != NULL));
    }
    return NULL;
}

static const char *check_leases(const struct paxos *p) {
    bool own_ballot = p->role == PAXOS_CANDIDATE || p->role == PAXOS_LEADER;
    /* A replica that campaigns or leads grants no lease to another. */
    REQUIRE(TC_IMPLIES(own_ballot, p->grant_until_ns == 0 && !p->fortified));
    REQUIRE(TC_IMPLIES(p->fortified, p->support != NULL && p->fort_slot != 0));
    REQUIRE(TC_IMPLIES(p->restless, p->fortified));
    REQUIRE(p->heard_ns <= p->now_ns);
    REQUIRE(p->quarantine_until_ns <= p->now_ns + p->opt.lease_ns);
    /* Times copied from node heartbeats may be more recent than this replica's last step. */
    if (p->support != NULL)
        return NULL;
    REQUIRE(p->grant_until_ns <= p->now_ns + p->opt.lease_ns);
    for (size_t i = 0; i < p->peer_count; i++) {
        /* The leader's lease never starts in the future or before a clock jump. */
        uint64_t echo_ns = p->peers[i].echo_ns;
        REQUIRE(echo_ns == 0 || (p->echo_floor_ns <= echo_ns && echo_ns <= p->now_ns));
    }
    return NULL;
}

static const char *check_follower(const struct paxos *p) {
    REQUIRE(p->phase != PHASE_PREPARE);
    REQUIRE(p->leader == paxos_ballot_replica_id(p->ballot));
    REQUIRE(p->leader != p->replica_id);
    REQUIRE(TC_IMPLIES(p->fortified, p->leader != 0));
    REQUIRE(p->want.index == 0 && p->force.len == 0);
    return NULL;
}

static const char *check_candidate(const struct paxos *p) {
    REQUIRE(p->phase == PHASE_PREPARE && p->leader == 0);
    REQUIRE(p->ballot == p->promised);
    REQUIRE(paxos_ballot_replica_id(p->ballot) == p->replica_id);
    REQUIRE(!p->log_only);
    return NULL;
}

static const char *check_replication(const struct paxos *p) {
    size_t learners = 0;
    for (size_t i = 0; i < p->peer_count; i++) {
        const struct peer *f = &p->peers[i];
        REQUIRE(f->match < f->next);
        REQUIRE(f->next <= paxos__log_last(&p->log) + 1);
        REQUIRE(f->learner != quorum_may_vote(paxos__config(p), f->replica_id));
        learners += f->learner;
    }
    REQUIRE(learners <= PAXOS_LEARNERS_MAX);
    return NULL;
}

static const char *check_leader(const struct paxos *p) {
    const struct paxos_entry *lead = paxos__log_at(&p->log, p->lead_index);
    REQUIRE(p->phase == PHASE_IDLE && p->leader == p->replica_id);
    REQUIRE(paxos_ballot_replica_id(p->ballot) == p->replica_id);
    REQUIRE(p->ballot == p->promised || TC_MUTANT("accept-stale-ballot"));
    REQUIRE(p->lead_index > 0 && p->lead_index <= paxos__log_last(&p->log));
    REQUIRE(lead == NULL || (lead->type == PAXOS_LEAD && lead->ballot == p->ballot));
    REQUIRE(paxos__last(p).ballot == p->ballot);
    REQUIRE(p->want.index == 0 && p->force.len == 0 && p->restore.index == 0);
    REQUIRE(!(p->asking && p->resigning));
    REQUIRE(!p->log_only && paxos__log_reaches_tree(p));
    /* A removed leader keeps leading until its removal is committed and it has resigned. */
    bool leaving = !quorum_may_vote(paxos__config(p), p->replica_id) &&
                   (paxos__config_index(p) > p->commit || p->asking || p->resigning);
    REQUIRE(leaving || quorum_may_lead(paxos__config(p), p->replica_id));
    return check_replication(p);
}

static const char *check_role(const struct paxos *p) {
    if (p->role == PAXOS_LEADER)
        return check_leader(p);
    REQUIRE(!p->asking && !p->resigning);
    if (p->role == PAXOS_FOLLOWER)
        return check_follower(p);
    if (p->role == PAXOS_CANDIDATE)
        return check_candidate(p);
    REQUIRE(p->role == PAXOS_EXCLUDED && p->phase == PHASE_IDLE && p->leader == 0);
    return NULL;
}

const char *paxos_violated_invariant(const struct paxos *p) {
    static const char *(*const checks[])(const struct paxos *) = {
        check_indexes,        check_log,   check_write_units, check_ballots,
        check_configurations, check_peers, check_leases,      check_role,
    };
    const char *violated = NULL;
    for (size_t i = 0; i < sizeof checks / sizeof checks[0] && violated == NULL; i++)
        violated = checks[i](p);
    return violated;
}

bool paxos_check(const struct paxos *p) {
    return paxos_violated_invariant(p) == NULL;
}
