/* Leadership transfer. The RESIGN message proves that the leader's lease has ended, so the
 * successor can campaign immediately.
 *
 * The leader first sends a heartbeat and keeps serving. Only a peer that responds to it may take
 * over: a peer heard from just before may since have been cut off or restarted, and a wasted
 * resignation leaves the group without a leader for a lease period. If the successor fails after
 * the resignation, the old leader campaigns again, because any replica may use the proof. */
#include "core/paxos/paxos_private.h"

enum {
    ANSWER_BEATS = 2, /* heartbeat intervals allowed to respond, and again to catch up */
};

static uint64_t phase_deadline_ns(const struct paxos *p) {
    return p->now_ns + ANSWER_BEATS * p->opt.beat_ns;
}

static bool may_succeed(const struct paxos *p, const struct peer *f) {
    return !f->learner && quorum_may_lead(paxos__config(p), f->replica_id);
}

/* Return true if f could take over. A peer in its startup quarantine ignores a resignation. */
static bool can_campaign(const struct paxos *p, const struct peer *f) {
    return may_succeed(p, f) && paxos__heard(p, f) + p->opt.suspect_ns > p->now_ns &&
           !f->quarantined;
}

/* Return true if f has responded since the transfer began and lags by at most one window. */
static bool is_ready_successor(const struct paxos *p, const struct peer *f) {
    bool fresh = f->echo_ns >= p->resign_asked_ns || TC_MUTANT("transfer-without-probe");
    return can_campaign(p, f) && fresh && f->has_tree && f->mode == PEER_REPLICATE &&
           f->match + p->opt.window_count_max >= paxos__log_last(&p->log);
}

static bool is_transfer_target(const struct paxos *p, const struct peer *f) {
    return p->resign_target == 0 || p->resign_target == f->replica_id;
}

/* Send a heartbeat to every peer that could take over. Return how many there are. */
static size_t probe_successors(struct paxos *p) {
    size_t asked = 0;
    for (size_t i = 0; i < p->peer_count; i++) {
        struct peer *f = &p->peers[i];
        if (!is_transfer_target(p, f) || !can_campaign(p, f))
            continue;
        paxos__send_heartbeat(p, f);
        asked++;
    }
    return asked;
}

/* Return true if stepping down costs no availability: no other member can lead, or the leader has
 * lost contact with its quorum. */
static bool leads_alone(const struct paxos *p) {
    bool others = false;
    for (size_t i = 0; i < p->peer_count; i++)
        others = others || may_succeed(p, &p->peers[i]);
    return !others || paxos__quorum_heard(p) + p->opt.suspect_ns <= p->now_ns;
}

static void stop_serving(struct paxos *p, uint32_t successor) {
    TC_ASSERT(p->role == PAXOS_LEADER && !p->resigning);
    p->asking = false;
    p->resigning = true;
    p->resign_target = successor;
    p->resign_at_ns = phase_deadline_ns(p);
    TRACE(p, "resign " B_FMT " -> no lease, no proposals, wait for %" PRIu32, B_ARGS(p->ballot),
          successor);
}

static tc_err check_target(struct paxos *p, uint32_t target) {
    const struct peer *f = target ? paxos__peer(p, target) : NULL;
    if (target == 0)
        return TC_OK;
    if (f == NULL || !may_succeed(p, f))
        return TC_EINVAL;
    return can_campaign(p, f) ? TC_OK : TC_EBUSY;
}

tc_err paxos__resign(struct paxos *p, uint32_t target, bool leaves) {
    if (p->role != PAXOS_LEADER || p->resigning)
        return TC_ENOTLEADER;
    if (p->asking) {
        p->resign_leaves = p->resign_leaves || leaves;
        return target == 0 || target == p->resign_target ? TC_OK : TC_EBUSY;
    }
    TC_TRY(check_target(p, target));
    paxos__wake_all(p);
    p->resign_target = target;
    p->resign_asked_ns = p->now_ns;
    p->resign_at_ns = phase_deadline_ns(p);
    p->resign_leaves = leaves;
    if (probe_successors(p) == 0) {
        if (!leaves && !leads_alone(p))
            return TC_EBUSY;
        stop_serving(p, /* successor= */ 0);
        return TC_OK;
    }
    p->asking = true;
    TRACE(p, "asked to resign " B_FMT " -> serve until %s answers", B_ARGS(p->ballot),
          target ? "the successor" : "somebody");
    return TC_OK;
}

/* No peer responded, or the successor did not catch up. No RESIGN was sent, so keep leading. */
static void abandon_transfer(struct paxos *p) {
    TC_PROBE("paxos: a hand-over was given up, nobody took it");
    TRACE(p, "nobody takes over -> lead on");
    p->asking = p->resigning = false;
}

static void await_successor(struct paxos *p) {
    const struct peer *best = NULL;
    for (size_t i = 0; i < p->peer_count; i++) {
        const struct peer *f = &p->peers[i];
        if (is_transfer_target(p, f) && is_ready_successor(p, f) &&
            (best == NULL || f->match > best->match))
            best = f;
    }
    if (best)
        stop_serving(p, best->replica_id);
    else if (p->now_ns >= p->resign_at_ns && p->resign_leaves)
        stop_serving(p, /* successor= */ 0);
    else if (p->now_ns >= p->resign_at_ns)
        abandon_transfer(p);
}

static void step_down(struct paxos *p, const struct peer *successor) {
    TC_ASSERT(p->role == PAXOS_LEADER && p->resigning);
    p->resigned_to = successor ? successor->replica_id : 0;
    if (successor) {
        struct paxos_msg m = {
            .type = PAXOS_RESIGN, .to = successor->replica_id, .ballot = p->ballot};
        paxos__send(p, &m, AFTER_NOTHING);
        p->handed_ballot = p->resign_leaves ? 0 : p->ballot;
        p->take_back_at_ns = phase_deadline_ns(p);
    }
    p->resigning = false;
    if (TC_MUTANT("lease-kept-after-transfer"))
        return;
    TC_PROBE("paxos: a leader handed over");
    paxos__follow(p, 0, "resigned");
    p->suspect_at_ns += p->opt.lease_ns; /* let the successor campaign first */
}

void paxos__advance_resign(struct paxos *p) {
    if (p->asking)
        await_successor(p);
    if (!p->resigning)
        return;
    const struct peer *successor = paxos__peer(p, p->resign_target);
    bool late = p->now_ns >= p->resign_at_ns;
    if (successor == NULL || successor->match == paxos__log_last(&p->log))
        step_down(p, successor);
    else if (late && p->resign_leaves)
        step_down(p, successor);
    else if (late)
        abandon_transfer(p);
}

bool paxos__reclaim_leadership(struct paxos *p) {
    uint64_t ballot = p->handed_ballot;
    if (ballot == 0 || p->now_ns < p->take_back_at_ns)
        return false;
    p->handed_ballot = 0;
    if (p->promised != ballot || p->leader != 0 || !paxos__can_lead(p) || p->log.faulty_count > 0 ||
        paxos__is_abandoned(p))
        return false;
    TC_PROBE("paxos: a leader that handed over to nobody leads again");
    TRACE(p, "nobody took " B_FMT " over -> campaign, its end is in writing", B_ARGS(ballot));
    /* A successor whose disk hangs has taken the next round without announcing it. */
    paxos__see_round(p, paxos_ballot(p->round_seen + 1, p->replica_id));
    paxos__campaign(p, ballot);
    return true;
}
