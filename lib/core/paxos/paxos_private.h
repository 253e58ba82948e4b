/* Functions shared between the files of core/paxos. The state is in paxos_state.h.
 *
 *   paxos.c                 event dispatch
 *   start.c                 creating and freeing a replica
 *   out.c                   building a step's output; tracking write units
 *   acceptor.c              handling PREPARE and ACCEPT
 *   leader.c                proposals, commit index and lease
 *   replicate.c             sending entries to followers
 *   quiet.c                 quiet groups
 *   split.c                 splits and merges
 *   check.c                 invariants
 *   election/elect.c        failure detection and pre-votes
 *   election/candidate.c    campaigns and promises
 *   election/adopt.c        adopting the most up-to-date log among the promises
 *   election/unreadable.c   unreadable entries found during a campaign
 *   election/resign.c       leadership transfer
 *   log/base.c              snapshots and trimming
 *   log/repair.c            fetching entries from peers and from the archive
 *   membership/member.c     peers and learners
 *   membership/configure.c  membership changes
 *   membership/excluded.c   removed replicas
 *   membership/force.c      forced recovery without a quorum
 */
#ifndef TC_CORE_PAXOS_PRIVATE_H
#define TC_CORE_PAXOS_PRIVATE_H

#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "core/paxos/paxos.h"
#include "core/paxos/paxos_state.h"

#include <inttypes.h>

#define PAXOS_ROUND_LEAP_MAX (1ull << 32)
/* A special value of paxos.restore.ballot. It means that paxos.restore is the last entry in the
 * archive, so all entries up to it are known to be committed. */
#define PAXOS_RESTORE_ARCHIVED UINT64_MAX

#define TRACE(p, ...) TC_TRACE((p)->trace, __VA_ARGS__)
#define B_FMT         "b=%" PRIu64 ".%" PRIu32
#define B_ARGS(b)     paxos_ballot_round(b), paxos_ballot_replica_id(b)
#define AT_FMT        "%" PRIu64 "@%" PRIu64 ".%" PRIu32
#define AT_ARGS(m)    (m).index, paxos_ballot_round((m).ballot), paxos_ballot_replica_id((m).ballot)

/* out.c */
/* Release the references to the entry bodies in the previous step's output. */
void paxos__release_bodies(struct paxos_room *room);
void paxos__out_begin(struct paxos *p, struct paxos_out *out);
/* Number the write unit, set each message's after_seq, and fill the remaining output fields. */
void paxos__out_end(struct paxos *p);
/* When a message may be sent. */
enum after {
    AFTER_NOTHING, /* immediately */
    AFTER_ALL,     /* once all write units issued so far are durable */
    AFTER_INDEX,   /* once the promised ballot and the log up to the message's `mark` are durable */
};
void paxos__send(struct paxos *p, const struct paxos_msg *msg, enum after after);
/* Append e to the log and to this step's write unit. */
TC_MUST_USE tc_err paxos__write(struct paxos *p, const struct paxos_entry *e);
/* Truncate the log from `index` onward, and lower the durable index and the last index of each
 * pending write unit accordingly. */
void paxos__cut(struct paxos *p, uint64_t index);
/* Repair a FAULTY entry with e's body. Return false if too many repairs are pending; the entry then
 * stays FAULTY and is fetched again. */
bool paxos__repair_write(struct paxos *p, const struct paxos_entry *e);
void paxos__promise(struct paxos *p, uint64_t ballot);
void paxos__request_snapshot(struct paxos *p, uint32_t replica_id);
/* Copy entries [from, from + count) for a message. p->room holds references to their bodies. */
const struct paxos_entry *paxos__copy_entries(struct paxos *p, uint64_t from, size_t count);
/* Return how many entries, starting at index `from`, fit into one message. */
size_t paxos__batch_count(const struct paxos *p, uint64_t from, size_t count_max,
                          uint64_t bytes_max);

/* paxos.c */
const struct quorum_config *paxos__config(const struct paxos *p);
struct paxos_mark paxos__last(const struct paxos *p);
uint64_t paxos__jitter(struct paxos *p, uint64_t max_ns);
void paxos__durable(struct paxos *p, uint64_t seq);
/* Return `index`, or the index just before the first FAULTY entry if that is lower. The log may be
 * acknowledged up to the result. */
uint64_t paxos__readable_prefix(const struct paxos *p, uint64_t index);
void paxos__see_round(struct paxos *p, uint64_t ballot);

static inline size_t paxos__pending_cap(const struct paxos *p) {
    return p->pending.len / sizeof(struct pending);
}
/* Return the i-th pending write unit, oldest first. */
static inline struct pending *paxos__pending(const struct paxos *p, size_t i) {
    return &(
        (struct pending *)(void *)p->pending.data)[(p->pending_head + i) % paxos__pending_cap(p)];
}

/* base.c */
tc_err paxos__installed(struct paxos *p, const struct paxos_event *ev);
tc_err paxos__trim(struct paxos *p, uint64_t index);
/* Return true if the log contains the entry at the B-tree's checkpoint. After a snapshot is
 * installed, the entries up to the checkpoint may not have arrived yet. They were chosen, so a
 * quorum always has them. A replica must not become leader without them. If it did, it would write
 * different entries at those indexes and never apply what it wrote, and the chosen entries would
 * never be archived. */
bool paxos__log_reaches_tree(const struct paxos *p);
/* Return true if this B-tree has applied entries that a forced recovery (FORCE) later discarded
 * from the group's log. */
bool paxos__tree_diverged(const struct paxos *p);

/* member.c */
struct peer *paxos__peer(struct paxos *p, uint32_t replica_id);
/* Rebuild the peer list from the current configuration, keeping the state of remaining peers. */
void paxos__sync_peers(struct paxos *p);
/* Return the log index of the current configuration. */
uint64_t paxos__config_index(const struct paxos *p);
/* quorum_reached and quorum_has for the current configuration. */
uint64_t paxos__quorum_reached(const struct paxos *p, const struct quorum_value *values,
                               size_t count);
bool paxos__is_quorum(const struct paxos *p, const uint32_t *replica_ids, size_t count);
/* Return true if this replica can lead: it is a STORAGE member and has a B-tree. */
bool paxos__can_lead(const struct paxos *p);
tc_err paxos__learn(struct paxos *p, uint32_t replica_id);
tc_err paxos__unlearn(struct paxos *p, uint32_t replica_id);

/* configure.c */
tc_err paxos__configure(struct paxos *p, const struct paxos_event *ev);
/* Append a CONF entry. The caller has validated the configuration. */
TC_MUST_USE tc_err paxos__append_conf(struct paxos *p, const struct quorum_config *c,
                                      struct tc_slice driver);
/* Called when the leader's commit index advances past `before`. If that commits the final
 * (non-joint) configuration of a membership change, notify the removed members. */
void paxos__committed(struct paxos *p, uint64_t before);
/* On the leader, append the final configuration once the joint configuration is committed. Resign
 * once a committed configuration excludes this replica.
 */
void paxos__advance_config(struct paxos *p);

/* force.c */
tc_err paxos__force(struct paxos *p, const struct paxos_event *ev);
/* Return true if a FORCE is in progress and replica_ids includes every surviving member. */
bool paxos__is_forced_quorum(const struct paxos *p, const uint32_t *replica_ids, size_t count);
/* After winning a forced election, append a configuration without the lost members. */
void paxos__force_config(struct paxos *p);
/* Return true if a FORCE has moved the group to a later generation without this replica. The
 * replica must not campaign; a peer will tell it that it was removed. */
bool paxos__is_abandoned(const struct paxos *p);

/* elect.c */
bool paxos__hears_leader(const struct paxos *p);
/* Discard the configuration that peers reported. It is valid for one pre-vote round only. */
void paxos__forget_reported_config(struct paxos *p);
/* Return the newer configuration that a peer reported in this pre-vote round, or NULL. */
const struct quorum_config *paxos__reported_config(const struct paxos *p);
void paxos__follow(struct paxos *p, uint64_t ballot, const char *why);
void paxos__tick_follower(struct paxos *p);
void paxos__tick_candidate(struct paxos *p);
bool paxos__quarantined(const struct paxos *p);
tc_err paxos__recv_prevote(struct paxos *p, const struct paxos_msg *m);
tc_err paxos__recv_prevote_reply(struct paxos *p, const struct paxos_msg *m);
tc_err paxos__recv_resign(struct paxos *p, const struct paxos_msg *m);
tc_err paxos__recv_nudge(struct paxos *p, const struct paxos_msg *m);

/* excluded.c */
/* Return true if this replica was a member and a committed configuration removed it. */
bool paxos__excluded(const struct paxos *p);
void paxos__become_excluded(struct paxos *p);
/* If a newer committed configuration excludes the sender, send it REMOVED and return true. */
bool paxos__notify_removed(struct paxos *p, const struct paxos_msg *m);
tc_err paxos__recv_removed(struct paxos *p, const struct paxos_msg *m);

/* candidate.c */
void paxos__campaign(struct paxos *p, uint64_t resigned_ballot);
/* Send a PREPARE, which requests a promise and the log entries after position `after`. */
void paxos__send_prepare(struct paxos *p, const struct peer *to, struct paxos_mark after);
tc_err paxos__recv_promise(struct paxos *p, const struct paxos_msg *m);
/* Advance the campaign with the promises received so far: adopt a peer's entries, fetch an
 * unreadable entry, or become leader. */
void paxos__candidate_advance(struct paxos *p);
/* Abandon the campaign and back off, so that other replicas can try first. */
void paxos__abandon_campaign(struct paxos *p, const char *why);

/* adopt.c */
/* Return true if a log ending at `a` is more up to date than one ending at `b`: its last ballot is
 * higher, or the ballots are equal and it is longer. */
bool paxos__log_better(const struct paxos_mark *a, const struct paxos_mark *b);
/* Among the peers that sent a promise, return the one with the most up-to-date log. Return NULL if
 * the local log is at least as up to date. */
struct peer *paxos__best_promiser(struct paxos *p);
bool paxos__knows_newer_config(const struct paxos *p, const struct peer *f);
/* Request the next page (batch of entries) of the log of peer `best`, unless that page has already
 * been requested. */
void paxos__request_page(struct paxos *p, struct peer *best);
tc_err paxos__adopt(struct paxos *p, const struct paxos_msg *m);

/* unreadable.c */
/* Return true if an unreadable entry blocks the campaign: no copy has been found, and it cannot be
 * dropped yet. */
bool paxos__unreadable_blocks(struct paxos *p);
/* Request the entry `want` from all peers. That entry is unreadable in the log of replica_id. */
void paxos__fetch_unreadable(struct paxos *p, struct paxos_mark want, uint32_t replica_id);
void paxos__fetch_own_unreadable(struct paxos *p);

/* acceptor.c */
tc_err paxos__recv_prepare(struct paxos *p, const struct paxos_msg *m);
tc_err paxos__recv_accept(struct paxos *p, const struct paxos_msg *m);
/* Return true if m's entries extend m->mark: indexes are consecutive, ballots are nondecreasing and
 * at most ballot_max, and the chain hashes match. */
bool paxos__entries_valid(const struct paxos *p, const struct paxos_msg *m, uint64_t ballot_max);
/* Store consecutive entries. The entry before the first one must already be in the log. Matching
 * local entries are kept, or repaired if they are FAULTY. The log is truncated at the first entry
 * that conflicts. */
tc_err paxos__store_entries(struct paxos *p, const struct paxos_entry *e, size_t count);

/* leader.c */
void paxos__lead(struct paxos *p);
void paxos__tick_leader(struct paxos *p);
tc_err paxos__propose(struct paxos *p, const struct paxos_event *ev);
/* Append an entry at this leader's ballot. */
TC_MUST_USE tc_err paxos__append_own(struct paxos *p, const struct paxos_proposal *item);
void paxos__leader_advance(struct paxos *p); /* advance the commit index and send entries */
bool paxos__lease_valid(const struct paxos *p);
bool paxos__serving(const struct paxos *p);
/* Return the latest time T such that a quorum of members has responded at or after T. */
uint64_t paxos__quorum_heard(const struct paxos *p);

/* replicate.c */
/* Mark every peer in PEER_REPLICATE mode as having new entries to send. */
void paxos__pump_pipelines(struct paxos *p);
/* Send entries to each peer whose `pump` flag is set, as far as the peer's mode and its limit on
 * entries in flight allow. */
void paxos__replicate(struct paxos *p);
/* Send a heartbeat to every peer, except where node-level heartbeats (core/support) replace it. */
void paxos__send_heartbeats(struct paxos *p);
/* Send an ACCEPT without entries. The response echoes its send time. */
void paxos__send_heartbeat(struct paxos *p, struct peer *f);
/* Send the commit notices that are due, and schedule the next (commit_notice.h). */
void paxos__advance_notices(struct paxos *p);
/* Ask the driver to send f a snapshot, at most once per lease period. */
void paxos__need_snapshot(struct paxos *p, struct peer *f);
tc_err paxos__recv_accepted(struct paxos *p, const struct paxos_msg *m);

/* resign.c */
tc_err paxos__resign(struct paxos *p, uint32_t target, bool leaves);
void paxos__advance_resign(struct paxos *p);
/* After a leadership transfer, if the successor has not taken over in time, campaign again and
 * return true. */
bool paxos__reclaim_leadership(struct paxos *p);

/* quiet.c */
/* Assign each peer its node's support slot, and release the slots that are no longer needed. */
void paxos__sync_slots(struct paxos *p, struct peer *peers, size_t count);
void paxos__drop_slots(struct paxos *p);
/* These two functions are for the leader. paxos__echo returns the send time of the latest message
 * that peer `f` or its node has acknowledged. paxos__heard returns the time of the latest response
 * from `f` or its node. */
uint64_t paxos__echo(const struct paxos *p, const struct peer *f);
uint64_t paxos__heard(const struct paxos *p, const struct peer *f);
void paxos__wake_peer(struct paxos *p, struct peer *f);
void paxos__wake_all(struct paxos *p);
/* Handle the heartbeat for a peer that is or may become quiet. Return false if the peer needs an
 * ordinary heartbeat. */
bool paxos__heartbeat_quiet(struct paxos *p, struct peer *f);
void paxos__recv_quiet(struct paxos *p, struct peer *f, const struct paxos_msg *m);
void paxos__advance_quiet(struct paxos *p);
void paxos__check_peers_support(struct paxos *p);
bool paxos__leader_is_quiet(const struct paxos *p);
/* On a follower, return the expiry time of the lease that it granted to the leader. Until then the
 * follower rejects other candidates. */
uint64_t paxos__granted_until(const struct paxos *p);
bool paxos__supported(const struct paxos *p);
bool paxos__follower_is_quiet(const struct paxos *p);
void paxos__leave_quiet(struct paxos *p);
void paxos__revoke_node_lease(struct paxos *p);
/* Update the quiet state on an ACCEPT from the current leader. Return true if the response should
 * carry PAXOS_F_QUIET. */
bool paxos__follow_quiet(struct paxos *p, const struct paxos_msg *m, bool matched);
void paxos__woken(struct paxos *p, uint32_t slot, uint64_t number);
/* split.c */
/* Check that the log may be sealed. The entry must be proposed alone, under a committed, non-joint
 * configuration of storage replicas only. A log replica applies no entries, so it could not create
 * the new groups.
 *   Errors  TC_ELIMIT, TC_EBUSY */
tc_err paxos__may_seal(const struct paxos *p, size_t count);
tc_err paxos__begin(struct paxos *p);

/* repair.c */
void paxos__send_fetches(struct paxos *p);
void paxos__send_fetch(struct paxos *p, const struct paxos_mark *m);
tc_err paxos__recv_fetch(struct paxos *p, const struct paxos_msg *m);
tc_err paxos__recv_fetched(struct paxos *p, const struct paxos_msg *m);
tc_err paxos__restored(struct paxos *p, const struct paxos_event *ev);

#endif
