/* Replication from the leader to its followers.
 *
 * The leader probes a follower until it finds where their logs match, then pipelines entries within
 * a window. A follower behind the log base gets a snapshot. leader.c derives the commit index and
 * the lease from the match indexes and echo times recorded here. */
#include "core/paxos/paxos_private.h"

static void send_accept(struct paxos *p, struct peer *f, uint64_t prev, size_t count) {
    TC_ASSERT(p->role == PAXOS_LEADER);
    struct paxos_msg m = {.type = PAXOS_ACCEPT,
                          .to = f->replica_id,
                          .ballot = p->ballot,
                          .mark = paxos__log_mark(&p->log, prev),
                          .last.index = p->quiet_number,
                          .commit = p->commit,
                          .archived = p->archived,
                          .echo_ns = p->now_ns,
                          .entries = paxos__copy_entries(p, prev + 1, count),
                          .entry_count = count};
    f->sent_commit = p->commit;
    f->sent_archived = p->archived;
    paxos__send(p, &m, AFTER_NOTHING);
}

static size_t batch_from(const struct paxos *p, uint64_t index) {
    return paxos__batch_count(p, index, p->opt.batch_count_max, p->opt.batch_bytes_max);
}

void paxos__need_snapshot(struct paxos *p, struct peer *f) {
    TC_ASSERT(p->role == PAXOS_LEADER);
    TC_PROBE("paxos: a follower is below the base");
    if (f->mode == PEER_SNAPSHOT && p->now_ns < f->snapshot_ns + p->opt.lease_ns)
        return;
    f->mode = PEER_SNAPSHOT;
    f->snapshot_ns = p->now_ns;
    TRACE(p, "follower %" PRIu32 " is below the base %" PRIu64 " -> snapshot", f->replica_id,
          p->log.base.index);
    paxos__request_snapshot(p, f->replica_id);
}

/* Send as many entries as the peer's mode and window allow. Return the number of messages sent. */
static size_t send_pending_entries(struct paxos *p, struct peer *f) {
    size_t sent = 0;
    f->pump = false;
    if (f->mode != PEER_SNAPSHOT && f->next - 1 < p->log.base.index)
        paxos__need_snapshot(p, f);
    if (f->mode == PEER_SNAPSHOT)
        return 0;
    if (f->mode == PEER_PROBE) {
        send_accept(p, f, f->next - 1, batch_from(p, f->next));
        return 1;
    }
    while (f->next <= paxos__log_last(&p->log) &&
           f->next - 1 - f->match < p->opt.window_count_max) {
        size_t count = batch_from(p, f->next);
        send_accept(p, f, f->next - 1, count);
        f->next += count;
        sent++;
    }
    return sent;
}

void paxos__send_heartbeat(struct paxos *p, struct peer *f) {
    uint64_t prev = f->mode == PEER_REPLICATE ? f->match : p->log.base.index;
    send_accept(p, f, prev < p->log.base.index ? p->log.base.index : prev, 0);
}

/* A heartbeat renews the lease and carries the commit index. If the peer has made no progress since
 * the previous one, the entries in flight are presumed lost and are sent again. */
static void heartbeat_peer(struct paxos *p, struct peer *f) {
    if (f->mode == PEER_REPLICATE && f->next > f->match + 1 && f->beat_match == f->match) {
        TC_PROBE("paxos: in-flight entries were sent again");
        f->next = f->match + 1;
    }
    f->beat_match = f->match;
    if (f->mode == PEER_SNAPSHOT)
        paxos__need_snapshot(p, f);
    if (send_pending_entries(p, f) > 0)
        return;
    paxos__send_heartbeat(p, f);
}

/* Lower next to where the follower's hint says that the logs may match. Stale and duplicate hints
 * are ignored, because each would trigger another retransmission. */
static void rewind_to(struct paxos *p, struct peer *f, const struct paxos_msg *m) {
    uint64_t rejected = m->last.index;
    uint64_t at = m->mark.index;
    if (f->mode == PEER_SNAPSHOT && at < p->log.base.index)
        return;
    if (m->echo_ns < f->rewound_ns)
        return; /* a response to a message sent before the last rewind */
    if (f->mode == PEER_PROBE && rejected != f->next - 1)
        return;
    if (rejected <= f->match && m->echo_ns > f->matched_ns && at < f->match) {
        /* The follower had acknowledged this index before the message was sent, so it has lost
         * data. */
        TC_PROBE("paxos: a follower lost what it had acknowledged");
        f->match = at;
    }
    if (rejected <= f->match || rejected >= f->next || at >= rejected)
        return;
    while (at > p->log.base.index && at <= paxos__log_last(&p->log) &&
           paxos__log_mark(&p->log, at).ballot > m->mark.ballot)
        at--;
    f->rewound_ns = p->now_ns;
    f->next = (at > f->match ? at : f->match) + 1;
    f->mode = PEER_PROBE;
    f->pump = true;
    TRACE(p, "recv mismatch after %" PRIu64 " from %" PRIu32 " -> try after %" PRIu64, rejected,
          m->from, f->next - 1);
}

/* The follower's log is not a prefix of the leader's. If the follower has committed that position
 * (from a snapshot or the archive), a later leader exists and this one steps down. Otherwise the
 * message is corrupt. */
static tc_err handle_conflicting_ack(struct paxos *p, const struct paxos_msg *m) {
    if (TC_MUTANT("count-old-ballot-acks"))
        return TC_OK;
    if (m->commit < m->mark.index)
        return TC_ECORRUPT;
    TC_PROBE("paxos: a leader met a follower that knows of a later one's log");
    paxos__follow(p, 0, "a follower holds a later log");
    return TC_OK;
}

static tc_err handle_matching_ack(struct paxos *p, struct peer *f, const struct paxos_msg *m) {
    uint64_t match = m->mark.index;
    bool beside = match >= p->log.base.index && !paxos__log_holds(&p->log, &m->mark);
    if (match > paxos__log_last(&p->log) || (beside && !TC_MUTANT("count-old-ballot-acks")))
        return handle_conflicting_ack(p, m);
    if (f->mode == PEER_SNAPSHOT && match < p->log.base.index)
        return TC_OK;
    bool progress = match > f->match || f->mode != PEER_REPLICATE;
    if (match > f->match) {
        f->match = match;
        f->matched_ns = p->now_ns;
    }
    if (f->next <= f->match)
        f->next = f->match + 1;
    if (progress) {
        f->mode = PEER_REPLICATE;
        f->pump = true;
    }
    return TC_OK;
}

tc_err paxos__recv_accepted(struct paxos *p, const struct paxos_msg *m) {
    struct peer *f = paxos__peer(p, m->from);
    paxos__see_round(p, m->seen_ballot);
    if (f == NULL || p->role != PAXOS_LEADER ||
        (m->ballot != p->ballot && !TC_MUTANT("count-old-ballot-acks")))
        return TC_OK;
    if (m->flags & PAXOS_F_REFUSED) {
        if (m->seen_ballot <= p->ballot)
            return TC_OK;
        TC_PROBE("paxos: a leader was told of a higher promise");
        TRACE(p, "recv refusal of " B_FMT " from %" PRIu32 ", promised " B_FMT " -> step down",
              B_ARGS(m->ballot), m->from, B_ARGS(m->seen_ballot));
        paxos__follow(p, 0, "outbid");
        return TC_OK;
    }
    f->heard_ns = p->now_ns;
    if (m->echo_ns >= f->echo_ns) { /* a delayed response must not overwrite newer state */
        f->has_tree = (m->flags & PAXOS_F_BTREE) != 0;
        f->quarantined = (m->flags & PAXOS_F_QUARANTINE) != 0;
    }
    uint64_t echo = TC_MUTANT("lease-starts-at-ack") ? p->now_ns : m->echo_ns;
    if (echo <= p->now_ns && echo >= p->echo_floor_ns && echo > f->echo_ns)
        f->echo_ns = echo;
    if (m->flags & PAXOS_F_MISMATCH) {
        rewind_to(p, f, m);
        return TC_OK;
    }
    tc_err err = handle_matching_ack(p, f, m);
    if (err == TC_OK && p->role == PAXOS_LEADER)
        paxos__recv_quiet(p, f, m);
    return err;
}

void paxos__pump_pipelines(struct paxos *p) {
    for (size_t i = 0; i < p->peer_count; i++)
        p->peers[i].pump = p->peers[i].pump || p->peers[i].mode == PEER_REPLICATE;
}

void paxos__replicate(struct paxos *p) {
    for (size_t i = 0; i < p->peer_count; i++)
        if (p->peers[i].pump)
            (void)send_pending_entries(p, &p->peers[i]);
}

void paxos__send_heartbeats(struct paxos *p) {
    for (size_t i = 0; i < p->peer_count; i++)
        if (!paxos__heartbeat_quiet(p, &p->peers[i]))
            heartbeat_peer(p, &p->peers[i]);
}
