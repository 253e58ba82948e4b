/* Unreadable, possibly uncommitted entries that a candidate finds.
 *
 * Such an entry may or may not have been chosen. The candidate asks all peers for an intact copy.
 * If enough voters never had the entry that no quorum could have accepted it, it was not chosen and
 * is dropped. */
#include "core/paxos/paxos_private.h"

/* Return true if the unreadable entry is in the local log, not only in a promising peer's. */
static bool is_unreadable_locally(const struct paxos *p) {
    return p->want.index != 0 && paxos__log_holds(&p->log, &p->want);
}

/* Return true if c has no quorum without the voters that never had the entry. For a joint
 * configuration only the new set is checked, because that set alone could have chosen the entry
 * under the final configuration. */
static bool absence_blocks_quorum(struct paxos *p, const struct quorum_config *c) {
    struct quorum_config decisive = {.version = c->version,
                                     .sets[0] = c->sets[quorum_is_joint(c) ? 1 : 0]};
    struct quorum_replica_ids voters = quorum_voters(c);
    uint32_t replica_ids[QUORUM_VOTERS_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < voters.count; i++) {
        const struct peer *f = paxos__peer(p, voters.replica_ids[i]);
        bool absent =
            voters.replica_ids[i] == p->replica_id ? !is_unreadable_locally(p) : f && f->absent;
        if (!absent)
            replica_ids[count++] = voters.replica_ids[i];
    }
    return !quorum_has(&decisive, replica_ids, count);
}

/* Drop the entry and everything after it if it cannot have been chosen, under either the
 * configuration before it or the current one. Using the preceding configuration also works for an
 * unreadable CONF entry: a joint configuration needs a quorum of the old members too, and a final
 * one has the new members of its joint one. */
static bool drop_if_never_chosen(struct paxos *p) {
    const struct quorum_config *there = paxos__log_config(&p->log, p->want.index - 1);
    bool blocked = absence_blocks_quorum(p, there) && absence_blocks_quorum(p, paxos__config(p));
    if (!blocked && !TC_MUTANT("drop-unreadable-entry"))
        return false;
    TC_PROBE("paxos: an unreadable entry was dropped, a blocking set never had it");
    TRACE(p, "a blocking set never had " AT_FMT " -> drop it", AT_ARGS(p->want));
    if (is_unreadable_locally(p)) {
        TC_ASSERT(p->want.index > p->commit);
        TC_PROBE("paxos: a candidate dropped an unreadable entry of its own");
        paxos__cut(p, p->want.index);
    }
    for (size_t i = 0; i < p->peer_count; i++) /* a peer that never had it has a different log */
        if (p->peers[i].promised && !p->peers[i].absent &&
            !paxos__log_better(&p->want, &p->peers[i].last))
            p->peers[i].last = paxos__last(p);
    p->want = (struct paxos_mark){0};
    return true;
}

bool paxos__unreadable_blocks(struct paxos *p) {
    const struct peer *best = paxos__best_promiser(p);
    if (is_unreadable_locally(p) && (best || p->want.index <= p->commit))
        p->want = (struct paxos_mark){0}; /* the better log or the archive will supply the entry */
    if (p->want.index != 0 && best && p->want_replica_id != p->replica_id &&
        p->want_replica_id != best->replica_id) {
        TC_PROBE("paxos: a better log than the one with the unreadable entry was promised");
        p->want = (struct paxos_mark){0};
    }
    return p->want.index != 0 && !drop_if_never_chosen(p);
}

void paxos__fetch_unreadable(struct paxos *p, struct paxos_mark want, uint32_t replica_id) {
    TC_ASSERT(p->role == PAXOS_CANDIDATE);
    p->want = want;
    p->want_replica_id = replica_id;
    for (size_t i = 0; i < p->peer_count; i++)
        p->peers[i].absent = false;
    paxos__send_fetch(p, &p->want);
}

/* The local log is the best one but has an unreadable entry. A committed entry is repaired in the
 * usual way. An uncommitted one may or may not have been chosen, and this candidate may be the only
 * replica that can find out.
 */
void paxos__fetch_own_unreadable(struct paxos *p) {
    const struct paxos_entry *e = paxos__log_at(&p->log, p->log.faulty_first);
    TC_ASSERT(e != NULL);
    if (e->body != NULL || e->index <= p->commit)
        return; /* the repair is being written, or the usual fetch handles it */
    struct paxos_mark want = paxos__log_mark(&p->log, e->index);
    TRACE(p, "own entry " AT_FMT " is unreadable -> look for an intact copy", AT_ARGS(want));
    paxos__fetch_unreadable(p, want, p->replica_id);
}
