/* Paxos phase 1 on the candidate: starting a campaign, collecting promises and winning. */
#include "core/paxos/paxos_private.h"

void paxos__send_prepare(struct paxos *p, const struct peer *to, struct paxos_mark after) {
    TC_ASSERT(p->role == PAXOS_CANDIDATE && p->ballot == p->promised);
    struct paxos_msg m = {.type = PAXOS_PREPARE,
                          .to = to->replica_id,
                          .flags = p->resigned_ballot ? PAXOS_F_RESIGNED : 0,
                          .ballot = p->ballot,
                          .seen_ballot = p->resigned_ballot,
                          .mark = after,
                          .commit = p->commit,
                          .config = paxos__config(p)};
    paxos__send(p, &m, AFTER_ALL);
}

void paxos__campaign(struct paxos *p, uint64_t resigned_ballot) {
    TC_ASSERT(p->role == PAXOS_FOLLOWER && paxos__can_lead(p));
    uint64_t ballot =
        paxos_ballot(TC_MUTANT("forget-ballot-rounds") ? 1 : p->round_seen + 1, p->replica_id);
    TC_ASSERT(p->round_seen < (1ull << PAXOS_ROUND_BITS) - 1 && ballot > p->promised);
    if (resigned_ballot == 0) {
        TC_PROBE("paxos: a campaign because no leader was heard");
        paxos__revoke_node_lease(p);
    } else {
        TC_PROBE("paxos: a campaign on a resignation");
    }
    paxos__leave_quiet(p);
    p->seen_number = 0;
    p->role = PAXOS_CANDIDATE;
    p->phase = PHASE_PREPARE;
    p->ballot = ballot;
    p->leader = 0;
    p->grant_until_ns = 0;
    p->resigned_ballot = resigned_ballot;
    p->want = (struct paxos_mark){0};
    p->pulled_last = 0;
    p->retry_at_ns = p->now_ns + p->opt.beat_ns;
    p->give_up_at_ns = p->now_ns + p->opt.lease_ns + paxos__jitter(p, p->opt.beat_ns);
    p->out->role_changed = true;
    paxos__promise(p, ballot);
    TRACE(p, "campaign " B_FMT ", own log ends at " AT_FMT, B_ARGS(ballot),
          AT_ARGS(paxos__last(p)));
    for (size_t i = 0; i < p->peer_count; i++) {
        p->peers[i].promised = p->peers[i].absent = p->peers[i].pump = false;
        paxos__send_prepare(p, &p->peers[i], paxos__last(p));
    }
}

/* Send PREPARE to the voters that an adopted configuration has added. */
static void prepare_new_voters(struct paxos *p) {
    for (size_t i = 0; i < p->peer_count; i++) {
        if (!p->peers[i].pump)
            continue;
        TC_PROBE("paxos: a candidate prepared voters of an adopted configuration");
        p->peers[i].pump = false;
        paxos__send_prepare(p, &p->peers[i], paxos__last(p));
    }
}

/* Return true if a quorum has promised. This replica's promise counts only once it is durable. */
static bool promised_is_quorum(const struct paxos *p) {
    uint32_t replica_ids[PAXOS_PEERS_MAX + 1];
    size_t count = 0;
    if (p->hard_seq <= p->durable_seq)
        replica_ids[count++] = p->replica_id;
    for (size_t i = 0; i < p->peer_count; i++)
        if (p->peers[i].promised)
            replica_ids[count++] = p->peers[i].replica_id;
    return paxos__is_quorum(p, replica_ids, count) ||
           paxos__is_forced_quorum(p, replica_ids, count);
}

void paxos__abandon_campaign(struct paxos *p, const char *why) {
    TC_ASSERT(p->role == PAXOS_CANDIDATE);
    paxos__follow(p, 0, why);
    p->suspect_at_ns = p->now_ns + p->opt.lease_ns + paxos__jitter(p, p->opt.suspect_ns);
}

void paxos__candidate_advance(struct paxos *p) {
    if (p->phase != PHASE_PREPARE)
        return;
    prepare_new_voters(p);
    if (!promised_is_quorum(p)) {
        struct peer *ahead = paxos__best_promiser(p);
        if (ahead && paxos__knows_newer_config(p, ahead) && p->want.index == 0)
            paxos__request_page(p, ahead);
        return;
    }
    if (paxos__unreadable_blocks(p)) {
        p->out->stuck = true;
        return;
    }
    struct peer *best = paxos__best_promiser(p);
    if (best && !TC_MUTANT("leader-skips-adoption")) {
        paxos__request_page(p, best);
        return;
    }
    if (p->log.faulty_count > 0) {
        paxos__fetch_own_unreadable(p);
        return;
    }
    if (!promised_is_quorum(p))
        return; /* dropping an unreadable entry changed the configuration */
    if (!paxos__can_lead(p)) {
        TC_PROBE("paxos: a candidate adopted a configuration that excludes it or its B-tree");
        paxos__abandon_campaign(p, "adopted configuration gives it no B-tree");
        return;
    }
    if (!paxos__log_reaches_tree(p)) {
        TC_PROBE("paxos: survivors have a B-tree ahead of all their logs");
        paxos__abandon_campaign(p, "its B-tree holds entries that no log has");
        return;
    }
    paxos__lead(p);
    paxos__force_config(p);
}

void paxos__tick_candidate(struct paxos *p) {
    if (p->now_ns >= p->give_up_at_ns) {
        TC_PROBE("paxos: a campaign ran out of time");
        paxos__follow(p, 0, "campaign took too long");
        p->suspect_at_ns = p->now_ns + paxos__jitter(p, p->opt.beat_ns);
        return;
    }
    if (p->now_ns < p->retry_at_ns)
        return;
    p->retry_at_ns = p->now_ns + p->opt.beat_ns;
    p->pulled_last = 0;
    if (p->joined_doubt)
        p->joined_replica_id = 0;
    for (size_t i = 0; i < p->peer_count; i++)
        if (!p->peers[i].promised)
            paxos__send_prepare(p, &p->peers[i], paxos__last(p));
    if (p->want.index != 0)
        paxos__send_fetch(p, &p->want);
}

static tc_err handle_rejected_prepare(struct paxos *p, const struct paxos_msg *m) {
    paxos__see_round(p, m->seen_ballot);
    TRACE(p, "recv refusal of " B_FMT " from %" PRIu32 ", promised " B_FMT " -> %s",
          B_ARGS(m->ballot), m->from, B_ARGS(m->seen_ballot),
          m->seen_ballot > p->ballot ? "stand back" : "keep asking");
    if (m->seen_ballot > p->ballot) {
        paxos__follow(p, 0, "outbid");
        p->suspect_at_ns = p->now_ns + p->opt.beat_ns + paxos__jitter(p, p->opt.beat_ns);
    }
    return TC_OK;
}

tc_err paxos__recv_promise(struct paxos *p, const struct paxos_msg *m) {
    struct peer *from = paxos__peer(p, m->from);
    if (from == NULL || p->role != PAXOS_CANDIDATE || m->ballot != p->ballot) {
        paxos__see_round(p, m->seen_ballot);
        return TC_OK;
    }
    if (m->flags & PAXOS_F_REFUSED)
        return handle_rejected_prepare(p, m);
    if (!paxos__entries_valid(p, m, p->ballot - 1))
        return TC_ECORRUPT;
    /* Record only the first promise: dropping an unreadable entry may have lowered from->last
     * since. */
    if (!from->promised) {
        TRACE(p, "recv promise " B_FMT " from %" PRIu32 ", its log ends at " AT_FMT,
              B_ARGS(m->ballot), m->from, AT_ARGS(m->last));
        from->promised = true;
        from->last = m->last;
        from->config_version = m->config ? m->config->version : 0;
    }
    struct paxos_mark own = paxos__last(p);
    bool joins = paxos__log_holds(&p->log, &m->mark);
    bool counts = promised_is_quorum(p) || paxos__knows_newer_config(p, from);
    if ((m->entry_count > 0 || !joins) && counts && paxos__log_better(&from->last, &own) &&
        p->want.index == 0)
        return paxos__adopt(p, m);
    return TC_OK;
}
