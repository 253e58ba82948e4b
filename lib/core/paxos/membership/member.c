/* The peer list and quorum counting. The peers are the current voters, plus learners or the voters
 * of a newer configuration that a peer reported. configure.c changes the membership. */
#include "core/paxos/paxos_private.h"

struct peer *paxos__peer(struct paxos *p, uint32_t replica_id) {
    for (size_t i = 0; i < p->peer_count; i++)
        if (p->peers[i].replica_id == replica_id)
            return &p->peers[i];
    return NULL;
}

uint64_t paxos__config_index(const struct paxos *p) {
    return paxos__log_config_index(&p->log, UINT64_MAX);
}

uint64_t paxos__quorum_reached(const struct paxos *p, const struct quorum_value *values,
                               size_t count) {
    const struct quorum_config *c = TC_MUTANT("commit-by-old-config")
                                        ? paxos__log_config(&p->log, p->commit)
                                        : paxos__config(p);
    if (TC_MUTANT("joint-quorum-one-set")) {
        struct quorum_config half = *c;
        half.sets[1].count = 0;
        return quorum_reached(&half, values, count);
    }
    return quorum_reached(c, values, count);
}

bool paxos__is_quorum(const struct paxos *p, const uint32_t *replica_ids, size_t count) {
    if (TC_MUTANT("joint-quorum-one-set")) {
        struct quorum_config half = *paxos__config(p);
        half.sets[1].count = 0;
        return quorum_has(&half, replica_ids, count);
    }
    return quorum_has(paxos__config(p), replica_ids, count);
}

bool paxos__can_lead(const struct paxos *p) {
    return !p->log_only && quorum_may_lead(paxos__config(p), p->replica_id);
}

struct roll {
    struct peer peers[PAXOS_PEERS_MAX];
    size_t count;
};

static void add_peer(struct paxos *p, struct roll *r, uint32_t replica_id, bool learner) {
    if (replica_id == p->replica_id || r->count == PAXOS_PEERS_MAX)
        return;
    for (size_t i = 0; i < r->count; i++)
        if (r->peers[i].replica_id == replica_id)
            return;
    const struct peer *old = paxos__peer(p, replica_id);
    struct peer *f = &r->peers[r->count++];
    *f = old ? *old : (struct peer){.replica_id = replica_id, .heard_ns = p->now_ns, .pump = true};
    f->learner = learner;
    if (f->next == 0)
        f->next = paxos__log_last(&p->log) + 1;
}

static void add_voters(struct paxos *p, struct roll *r, const struct quorum_config *c) {
    struct quorum_replica_ids replica_ids = quorum_voters(c);
    for (uint32_t i = 0; i < replica_ids.count; i++)
        add_peer(p, r, replica_ids.replica_ids[i], /* learner= */ false);
}

/* The current step may hold a pointer to a peer while a configuration is appended or truncated, so
 * the old array stays allocated until the next step. */
static void reserve_peers(struct paxos *p, size_t count) {
    TC_ASSERT(count <= PAXOS_PEERS_MAX);
    if (count * sizeof *p->peers <= p->peer_mem.len)
        return;
    size_t cap = count <= PAXOS_PEERS_FEW ? PAXOS_PEERS_FEW : PAXOS_PEERS_MAX;
    struct tc_buf mem = {0};
    struct peer *peers = (void *)tc_buf_extend(&mem, cap * sizeof *peers);
    if (p->peer_count > 0)
        memcpy(peers, p->peers, p->peer_count * sizeof *peers);
    p->peer_mem_before = p->peer_mem;
    p->peer_mem = mem;
    p->peers = peers;
}

void paxos__sync_peers(struct paxos *p) {
    struct roll r = {.count = 0};
    add_voters(p, &r, paxos__config(p));
    const struct quorum_config *shown = paxos__reported_config(p);
    if (p->role != PAXOS_LEADER && shown && shown->version > paxos__config(p)->version)
        add_voters(p, &r, shown);
    for (size_t i = 0; i < p->peer_count && p->role == PAXOS_LEADER; i++)
        if (p->peers[i].learner)
            add_peer(p, &r, p->peers[i].replica_id, /* learner= */ true);
    paxos__sync_slots(p, r.peers, r.count);
    reserve_peers(p, r.count);
    if (r.count > 0)
        memcpy(p->peers, r.peers, r.count * sizeof r.peers[0]);
    p->peer_count = r.count;
}

tc_err paxos__learn(struct paxos *p, uint32_t replica_id) {
    size_t learners = 0;
    if (p->role != PAXOS_LEADER || p->resigning)
        return TC_ENOTLEADER;
    if (replica_id == 0 || replica_id == p->replica_id || replica_id >= 1u << PAXOS_RID_BITS)
        return TC_EINVAL;
    const struct peer *known = paxos__peer(p, replica_id);
    if (known)
        return known->learner ? TC_OK : TC_EINVAL;
    for (size_t i = 0; i < p->peer_count; i++)
        learners += p->peers[i].learner;
    if (learners == PAXOS_LEARNERS_MAX)
        return TC_EBUSY;
    TC_ASSERT(p->peer_count < PAXOS_PEERS_MAX);
    reserve_peers(p, p->peer_count + 1);
    TRACE(p, "learn %" PRIu32 " -> feed it, count it nowhere", replica_id);
    p->peers[p->peer_count++] = (struct peer){.replica_id = replica_id,
                                              .learner = true,
                                              .mode = PEER_PROBE,
                                              .next = paxos__log_last(&p->log) + 1,
                                              .heard_ns = p->now_ns,
                                              .pump = true};
    return TC_OK;
}

tc_err paxos__unlearn(struct paxos *p, uint32_t replica_id) {
    struct peer *f = paxos__peer(p, replica_id);
    if (p->role != PAXOS_LEADER)
        return TC_ENOTLEADER;
    if (f == NULL || !f->learner)
        return TC_OK;
    TRACE(p, "unlearn %" PRIu32, replica_id);
    *f = p->peers[--p->peer_count];
    return TC_OK;
}
