/* Quiet groups. When all replicas know that nothing is in flight, node heartbeats (core/support)
 * replace the group's own (docs/internals/protocols/heartbeats.md). */
#include "core/paxos/paxos_private.h"

#include "core/support/support.h"

enum {
    QUIET_PATIENCE_LEASES = 5, /* how long a quiet leader tolerates an unreachable quorum */
};

/* ---- slots ----------------------------------------------------------------------------------- */

static uint32_t hold_slot(struct paxos *p, uint32_t replica_id) {
    const struct quorum_member *m = quorum_find(paxos__config(p), replica_id);
    return m ? support_hold(p->support, m->store) : 0;
}

void paxos__sync_slots(struct paxos *p, struct peer *peers, size_t count) {
    if (p->support == NULL)
        return;
    for (size_t i = 0; i < count; i++)
        peers[i].slot = hold_slot(p, peers[i].replica_id);
    paxos__drop_slots(p);
    for (size_t i = 0; i < count; i++)
        p->held_slots[i] = peers[i].slot;
    p->held_count = count;
}

void paxos__drop_slots(struct paxos *p) {
    for (size_t i = 0; i < p->held_count; i++)
        if (p->held_slots[i] != 0)
            support_drop(p->support, p->held_slots[i]);
    p->held_count = 0;
}

/* ---- leader ---------------------------------------------------------------------------------- */

/* Return true if the peer's node still has the boot number and epoch that the peer confirmed: it
 * has not restarted or promised to another candidate since. */
static bool is_confirmation_current(const struct paxos *p, const struct peer *f) {
    bool boot = support_acker_boot(p->support, f->slot) == f->fort_boot ||
                TC_MUTANT("support-ignores-boot-id");
    bool epoch = support_acker_epoch(p->support, f->slot) == f->fort_epoch ||
                 TC_MUTANT("support-ignores-epoch");
    return boot && epoch;
}

uint64_t paxos__echo(const struct paxos *p, const struct peer *f) {
    if (!f->quiet || !is_confirmation_current(p, f))
        return f->echo_ns;
    return max_u64(f->echo_ns, support_echo_ns(p->support, f->slot));
}

uint64_t paxos__heard(const struct paxos *p, const struct peer *f) {
    if (!f->quiet || !is_confirmation_current(p, f))
        return f->heard_ns;
    return max_u64(f->heard_ns, support_acked_ns(p->support, f->slot));
}

/* Stop counting the node's acknowledgments for this peer. The peer learns of the wake-up from the
 * next message or node heartbeat. */
void paxos__wake_peer(struct paxos *p, struct peer *f) {
    if (!f->asked_quiet)
        return;
    f->echo_ns = paxos__echo(p, f);
    f->heard_ns = paxos__heard(p, f);
    f->asked_quiet = f->quiet = false;
    p->quiet_number++;
    if (TC_MUTANT("woken-group-not-listed"))
        return;
    struct support_wake wake = {.group_id = p->group_id, .number = p->quiet_number};
    support_wake(p->support, f->slot, wake);
}

void paxos__wake_all(struct paxos *p) {
    for (size_t i = 0; i < p->peer_count; i++) {
        if (p->peers[i].asked_quiet)
            p->beat_at_ns = p->now_ns + p->opt.beat_ns;
        paxos__wake_peer(p, &p->peers[i]);
    }
}

/* Return true if nothing is in flight and the leader has nothing new to send. */
static bool is_idle(const struct paxos *p) {
    uint64_t last = paxos__log_last(&p->log);
    if (!paxos__serving(p) || p->asking || p->commit != last || p->durable != last ||
        p->pending_count > 0 || p->log.faulty_count > 0 || p->archived != p->reported_archived)
        return false;
    if (quorum_is_joint(paxos__config(p)) || !quorum_may_lead(paxos__config(p), p->replica_id))
        return false;
    for (size_t i = 0; i < p->peer_count; i++)
        if (p->peers[i].learner || p->peers[i].mode == PEER_SNAPSHOT)
            return false;
    return true;
}

static bool may_become_quiet(const struct paxos *p) {
    return p->support != NULL && is_idle(p) && p->active_ns + p->opt.lease_ns <= p->now_ns;
}

static bool quorum_is_quiet(const struct paxos *p) {
    uint32_t replica_ids[PAXOS_PEERS_MAX + 1] = {p->replica_id};
    size_t count = 1;
    for (size_t i = 0; i < p->peer_count; i++)
        if (p->peers[i].quiet)
            replica_ids[count++] = p->peers[i].replica_id;
    return paxos__is_quorum(p, replica_ids, count);
}

/* Return true if neither the peer nor its node has responded for a long time. The leader then waits
 * for the node to respond before contacting the peer again. */
static bool is_peer_unreachable(const struct paxos *p, const struct peer *f) {
    return f->slot != 0 && !support_acks(p->support, f->slot, p->now_ns) &&
           f->heard_ns + 2 * p->opt.lease_ns < p->now_ns;
}

bool paxos__leader_is_quiet(const struct paxos *p) {
    if (!may_become_quiet(p) || !quorum_is_quiet(p))
        return false;
    for (size_t i = 0; i < p->peer_count; i++)
        if (!p->peers[i].quiet && !is_peer_unreachable(p, &p->peers[i]))
            return false;
    return true;
}

static void ask_quiet(struct paxos *p, struct peer *f) {
    TC_ASSERT(p->role == PAXOS_LEADER && p->commit == paxos__log_last(&p->log));
    struct paxos_msg m = {.type = PAXOS_ACCEPT,
                          .to = f->replica_id,
                          .flags = PAXOS_F_QUIET,
                          .ballot = p->ballot,
                          .mark = paxos__last(p),
                          .last = {.index = p->quiet_number,
                                   .ballot = support_own_boot(p->support),
                                   .chain = support_acker_boot(p->support, f->slot)},
                          .commit = p->commit,
                          .archived = p->archived,
                          .echo_ns = p->now_ns};
    f->asked_quiet = true;
    paxos__send(p, &m, AFTER_NOTHING);
}

bool paxos__heartbeat_quiet(struct paxos *p, struct peer *f) {
    if (f->quiet)
        return true;
    if (!may_become_quiet(p))
        return false;
    if (is_peer_unreachable(p, f) && quorum_is_quiet(p)) {
        TC_PROBE("paxos: a quiet leader waits for a peer's node");
        return true;
    }
    if (f->slot == 0 || f->mode != PEER_REPLICATE || f->match != paxos__log_last(&p->log) ||
        f->next != f->match + 1 || !support_acks(p->support, f->slot, p->now_ns))
        return false;
    ask_quiet(p, f);
    return true;
}

void paxos__recv_quiet(struct paxos *p, struct peer *f, const struct paxos_msg *m) {
    if (!(m->flags & PAXOS_F_QUIET) || !f->asked_quiet || f->quiet ||
        m->last.index != p->quiet_number)
        return;
    f->fort_boot = m->last.ballot;
    f->fort_epoch = m->last.chain;
    f->quiet = is_confirmation_current(p, f);
    if (f->quiet)
        TRACE(p, "follower %" PRIu32 " is quiet -> its node's word counts", f->replica_id);
}

void paxos__advance_quiet(struct paxos *p) {
    if (p->support == NULL || is_idle(p))
        return;
    paxos__wake_all(p);
    p->reported_archived = p->archived;
}

/* A peer stays quiet until its node restarts or promises to another candidate. The groups of a node
 * that is merely unreachable are not woken: that would add load when the node returns, and the
 * lease expires on its own in the meantime. */
static bool still_quiet(const struct paxos *p, const struct peer *f) {
    return f->quiet ? is_confirmation_current(p, f) : support_acks(p->support, f->slot, p->now_ns);
}

void paxos__check_peers_support(struct paxos *p) {
    for (size_t i = 0; i < p->peer_count; i++) {
        struct peer *f = &p->peers[i];
        if (!f->asked_quiet || still_quiet(p, f))
            continue;
        TC_PROBE("paxos: a quiet peer's node forgot, or one that was asked fell silent");
        if (f->quiet)
            TRACE(p, "node of %" PRIu32 " is new, or promised away -> beats of its own",
                  f->replica_id);
        paxos__wake_peer(p, f);
        p->beat_at_ns = p->now_ns;
    }
}

/* ---- follower -------------------------------------------------------------------------------- */

uint64_t paxos__granted_until(const struct paxos *p) {
    if (!p->fortified || TC_MUTANT("promise-during-node-support"))
        return p->grant_until_ns;
    return max_u64(p->grant_until_ns, support_until_ns(p->support, p->fort_slot, p->fort_boot));
}

bool paxos__supported(const struct paxos *p) {
    return p->fortified && support_hears(p->support, p->fort_slot, p->fort_boot, p->now_ns);
}

bool paxos__follower_is_quiet(const struct paxos *p) {
    return paxos__supported(p) && !p->restless;
}

bool paxos_rests(const struct paxos *p, uint64_t now_ns) {
    if (p->role == PAXOS_FOLLOWER)
        return p->fortified && !p->restless &&
               support_hears(p->support, p->fort_slot, p->fort_boot, now_ns);
    if (p->role != PAXOS_LEADER || !paxos__leader_is_quiet(p) ||
        paxos__quorum_heard(p) + QUIET_PATIENCE_LEASES * p->opt.lease_ns < now_ns)
        return false;
    for (size_t i = 0; i < p->peer_count; i++)
        if (p->peers[i].quiet && !is_confirmation_current(p, &p->peers[i]))
            return false;
    return true;
}

void paxos__leave_quiet(struct paxos *p) {
    if (!p->fortified)
        return;
    p->grant_until_ns = paxos__granted_until(p);
    p->fortified = p->restless = false;
}

/* Call before promising to another candidate when the leader has not resigned. Raising the epoch
 * keeps the leader from counting this node's later acknowledgments for this replica. */
void paxos__revoke_node_lease(struct paxos *p) {
    if (p->fortified && !TC_MUTANT("promise-without-epoch-bump"))
        support_raise(p->support, p->fort_slot, p->fort_epoch);
}

static bool follower_may_become_quiet(const struct paxos *p, const struct paxos_msg *m,
                                      uint32_t slot) {
    uint64_t last = paxos__log_last(&p->log);
    if (m->mark.index != last || m->commit != last || p->commit != last ||
        p->log.faulty_count > 0 || m->entry_count > 0 || slot == 0 || paxos__quarantined(p))
        return false;
    if (m->last.chain != support_own_boot(p->support) ||
        m->last.ballot != support_boot(p->support, slot))
        return false;
    return true;
}

/* Node heartbeats can overtake group messages, so a later wake-up may already have been
 * reported. */
static bool woke_since(const struct peer *leader, const struct paxos_msg *m) {
    return leader->woken_boot == m->last.ballot && leader->woken_number > m->last.index;
}

static void become_quiet(struct paxos *p, const struct paxos_msg *m, uint32_t slot) {
    TC_ASSERT(p->role == PAXOS_FOLLOWER && slot != 0);
    TC_PROBE("paxos: a follower became quiet");
    TRACE(p, "recv accept " B_FMT ", quiet, from %" PRIu32 " -> quiet while its node beats",
          B_ARGS(m->ballot), m->from);
    p->fortified = true;
    p->restless = false;
    p->fort_slot = slot;
    p->fort_boot = m->last.ballot;
    p->fort_epoch = support_epoch(p->support, slot);
}

bool paxos__follow_quiet(struct paxos *p, const struct paxos_msg *m, bool matched) {
    if (p->support == NULL || m->last.index < p->seen_number)
        return false;
    if (m->last.index > p->seen_number)
        paxos__leave_quiet(p);
    p->seen_number = m->last.index;
    if (!(m->flags & PAXOS_F_QUIET) || !matched)
        return false;
    if (p->fortified && !p->restless)
        return true;
    const struct peer *leader = paxos__peer(p, m->from);
    uint32_t slot = leader ? leader->slot : 0;
    if (!follower_may_become_quiet(p, m, slot) || woke_since(leader, m))
        return false;
    become_quiet(p, m, slot);
    return true;
}

static void note_woken(struct paxos *p, uint32_t slot, uint64_t number) {
    uint64_t boot = support_boot(p->support, slot);
    for (size_t i = 0; i < p->peer_count; i++) {
        struct peer *f = &p->peers[i];
        if (f->slot != slot || (f->woken_boot == boot && f->woken_number >= number))
            continue;
        f->woken_boot = boot;
        f->woken_number = number;
    }
}

void paxos__woken(struct paxos *p, uint32_t slot, uint64_t number) {
    note_woken(p, slot, number);
    if (p->role != PAXOS_FOLLOWER || !p->fortified || p->fort_slot != slot ||
        number <= p->seen_number)
        return;
    TC_PROBE("paxos: a beat told of a group that woke");
    TRACE(p, "leader's node says awake -> expect beats of its own");
    paxos__leave_quiet(p);
    p->seen_number = number;
    p->woken_until_ns = p->now_ns + p->opt.beat_ns;
    p->suspect_at_ns = p->now_ns + p->opt.suspect_ns + paxos__jitter(p, p->opt.beat_ns);
}

uint64_t paxos_fresh_ns(const struct paxos *p) {
    if (p->role != PAXOS_FOLLOWER || !p->fortified || p->restless)
        return 0;
    return support_fresh_ns(p->support, p->fort_slot, p->fort_boot);
}

uint64_t paxos_complete_ns(const struct paxos *p) {
    if (paxos_fresh_ns(p) == 0)
        return 0;
    return support_fresh_sent_ns(p->support, p->fort_slot, p->fort_boot);
}
