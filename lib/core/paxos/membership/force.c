/* Forced recovery: an operator declares members permanently lost, and the survivors elect a leader
 * without a quorum (docs/internals/protocols/recover.md).
 *
 * Every survivor must promise, so that the best surviving log is adopted. The new leader then
 * appends a configuration without the lost members, which starts a new generation. Its version and
 * ballots exceed any that the lost members can ever use, because a replica never campaigns in a
 * generation that its own configuration has not reached. */
#include "core/paxos/paxos_private.h"

struct force {
    uint32_t lost[QUORUM_VOTERS_MAX];
    uint32_t count;
};

static const struct force *force_of(const struct paxos *p) {
    return p->force.len ? (const struct force *)(const void *)p->force.data : NULL;
}

static struct tc_slice force_driver_data(const struct paxos *p) {
    return tc_slice(p->force.data + sizeof(struct force), p->force.len - sizeof(struct force));
}

static uint64_t generation_of_round(uint64_t round) {
    return round >> PAXOS_GENERATION_ROUND_BITS;
}

/* ---- survivors */

static bool is_lost(const struct force *f, uint32_t replica_id) {
    for (uint32_t i = 0; i < f->count; i++)
        if (f->lost[i] == replica_id)
            return true;
    return false;
}

static struct quorum_replica_ids surviving_voters(const struct paxos *p, const struct force *f) {
    struct quorum_replica_ids voters = quorum_voters(paxos__config(p)), left = {.count = 0};
    for (uint32_t i = 0; i < voters.count; i++)
        if (!is_lost(f, voters.replica_ids[i]))
            left.replica_ids[left.count++] = voters.replica_ids[i];
    return left;
}

bool paxos__is_forced_quorum(const struct paxos *p, const uint32_t *replica_ids, size_t count) {
    const struct force *f = force_of(p);
    if (f == NULL)
        return false;
    struct quorum_replica_ids left = surviving_voters(p, f);
    for (uint32_t i = 0; i < left.count; i++) {
        size_t at = 0;
        while (at < count && replica_ids[at] != left.replica_ids[i])
            at++;
        if (at == count)
            return false;
    }
    return left.count > 0;
}

/* ---- generations */

bool paxos__is_abandoned(const struct paxos *p) {
    const struct quorum_config *shown = paxos__reported_config(p);
    uint64_t version = paxos__config(p)->version;
    if (shown && shown->version > version)
        version = shown->version;
    return generation_of_round(p->round_seen) > paxos_generation(version) &&
           !TC_MUTANT("abandoned-replica-campaigns");
}

/* Return a generation higher than any that this replica has seen. */
static uint64_t next_generation(const struct paxos *p) {
    uint64_t seen = generation_of_round(p->round_seen);
    uint64_t held = generation_of_round(paxos_ballot_round(paxos__last(p).ballot));
    uint64_t now = paxos_generation(paxos__config(p)->version);
    seen = held > seen ? held : seen;
    return (now > seen ? now : seen) + 1;
}

/* The child of a split or merge inherits its configuration's generation, but its first term is in
 * generation 0. A snapshot is therefore outdated only once the log has a later generation too. */
bool paxos_may_install(const struct paxos *p, const struct paxos_mark *at) {
    if (at->index <= p->commit)
        return at->index <= p->log.base.index || paxos__log_holds(&p->log, at);
    const uint64_t generation = paxos_ballot_generation(at->ballot);
    return generation >= paxos_generation(paxos__config(p)->version) ||
           generation >= paxos_ballot_generation(paxos__last(p).ballot);
}

/* ---- starting a forced campaign */

static tc_err check_can_force(const struct paxos *p, const struct force *f) {
    struct quorum_replica_ids left = surviving_voters(p, f);
    if (!paxos__can_lead(p) || is_lost(f, p->replica_id) || p->role == PAXOS_EXCLUDED)
        return TC_EINVAL;
    if (quorum_has(paxos__config(p), left.replica_ids, left.count))
        return TC_EEXISTS;
    if (left.count > QUORUM_MEMBERS_MAX || next_generation(p) >= PAXOS_GENERATIONS_MAX)
        return TC_ELIMIT;
    bool waits = p->role != PAXOS_FOLLOWER || paxos__hears_leader(p) || paxos__quarantined(p) ||
                 paxos__granted_until(p) > p->now_ns;
    return waits ? TC_EBUSY : TC_OK;
}

/* Archived entries were committed, so the local log must contain them before it is forced. */
static tc_err require_archived_entries(struct paxos *p, const struct paxos_mark *end) {
    if (end->index <= p->log.base.index || paxos__log_holds(&p->log, end) ||
        TC_MUTANT("recovery-ignores-archive"))
        return TC_OK;
    if (end->index <= p->commit)
        return TC_ECORRUPT;
    if (p->leader != 0)
        paxos__follow(p, 0, "its leader is given up");
    p->restore = (struct paxos_mark){end->index, PAXOS_RESTORE_ARCHIVED, end->chain};
    p->out->restore_index = end->index;
    return TC_EBUSY;
}

tc_err paxos__force(struct paxos *p, const struct paxos_event *ev) {
    struct force f = {.count = (uint32_t)ev->force.lost_count};
    if (ev->force.lost_count == 0 || ev->force.lost_count > QUORUM_VOTERS_MAX ||
        ev->force.driver.len > PAXOS_BODY_BYTES_MAX - 2 - QUORUM_ENCODED_BYTES_MAX)
        return TC_EINVAL;
    memcpy(f.lost, ev->force.lost, f.count * sizeof f.lost[0]);
    TC_TRY(check_can_force(p, &f));
    TC_TRY(require_archived_entries(p, &ev->force.archived));
    bool alone = surviving_voters(p, &f).count == 1;
    if (alone && !paxos__log_reaches_tree(p))
        return TC_ENOTFOUND;
    if (alone && p->log.faulty_count > 0)
        return TC_ECORRUPT;
    TC_PROBE("paxos: lost members are given up");
    TRACE(p, "%" PRIu32 " members are given up -> campaign without them", f.count);
    p->restore = (struct paxos_mark){0};
    tc_buf_clear(&p->force);
    tc_buf_append(&p->force, &f, sizeof f);
    tc_buf_append_slice(&p->force, ev->force.driver);
    if (!TC_MUTANT("recovery-keeps-generation"))
        p->round_seen = next_generation(p) << PAXOS_GENERATION_ROUND_BITS;
    paxos__campaign(p, /* resigned_ballot= */ 0);
    return TC_OK;
}

/* ---- finishing a forced campaign */

void paxos__force_config(struct paxos *p) {
    TC_ASSERT(p->role == PAXOS_LEADER);
    const struct force *f = force_of(p);
    const struct quorum_config *now = paxos__config(p);
    if (f == NULL)
        return;
    struct quorum_replica_ids left = surviving_voters(p, f);
    if (!quorum_has(now, left.replica_ids,
                    /* An adopted configuration may already give the survivors a quorum. */
                    left.count)) {
        uint64_t generation = generation_of_round(paxos_ballot_round(p->ballot));
        struct quorum_config next = {.version = generation << PAXOS_GENERATION_VERSION_BITS};
        if (TC_MUTANT("recovery-keeps-generation"))
            next.version = now->version + 1;
        for (uint32_t i = 0; i < left.count; i++)
            next.sets[0].members[next.sets[0].count++] = *quorum_find(now, left.replica_ids[i]);
        tc_err err = paxos__append_conf(p, &next, force_driver_data(p));
        TC_ASSERT(err == TC_OK);
    }
    tc_buf_deinit(&p->force);
}

struct paxos_mark paxos_forced(const struct paxos *p) {
    uint64_t index = paxos__log_config_forced(&p->log);
    return index ? paxos__log_mark(&p->log, index) : (struct paxos_mark){0};
}
