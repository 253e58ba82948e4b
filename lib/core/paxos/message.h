/* paxos: the messages that the replicas of a group exchange. */
#ifndef TC_CORE_PAXOS_MESSAGE_H
#define TC_CORE_PAXOS_MESSAGE_H

#include "core/paxos/entry.h"

/* These values are sent over the network: never renumber them. */
enum paxos_msg_type {
    PAXOS_PREVOTE = 1, /* asks whether the receiver still hears from a leader */
    PAXOS_PREVOTE_REPLY = 2,
    PAXOS_PREPARE = 3,
    PAXOS_PROMISE = 4,
    PAXOS_ACCEPT = 5, /* replicates entries; without entries it is a heartbeat */
    PAXOS_ACCEPTED = 6,
    PAXOS_FETCH = 7, /* requests an intact copy of one entry */
    PAXOS_FETCHED = 8,
    PAXOS_RESIGN = 9,   /* the leader has ended its lease; the receiver should campaign */
    PAXOS_REMOVED = 10, /* a committed configuration excludes the receiver */
    PAXOS_NUDGE = 11,   /* a log replica sees no leader and asks the receiver to start a pre-vote */
    PAXOS_MSG_TYPE_MAX = 11,
};

enum paxos_msg_flags {
    PAXOS_F_REFUSED = 1,  /* PROMISE, ACCEPTED: rejected; seen_ballot is the promised ballot */
    PAXOS_F_MISMATCH = 2, /* ACCEPTED: the preceding entry does not match; `mark` is a hint */
    PAXOS_F_HEARS = 4,    /* PREVOTE_REPLY: the sender hears from a leader */
    PAXOS_F_QUARANTINE =
        /* PREVOTE_REPLY, PROMISE, ACCEPTED: the sender has just started and makes no promises
         * yet. */
        8,
    PAXOS_F_RESIGNED = 16, /* PREPARE: the leader of seen_ballot has resigned */
    PAXOS_F_BTREE = 32,    /* ACCEPTED: the sender has a B-tree */
    PAXOS_F_ABSENT = 64,   /* FETCHED: the sender's log never contained `mark` */
    /* In ACCEPT: nothing is in flight, and node heartbeats replace this group's heartbeats from
     * here on. In ACCEPTED: the follower agrees, and its node's acknowledgments count as the
     * follower's own (core/support). */
    PAXOS_F_QUIET = 128,
};

/* One struct serves all message types. Fields that are not listed for a type are 0.
 *
 * PREVOTE, PREVOTE_REPLY
 *   `seen_ballot` is the sender's promised ballot, `mark` is its last entry, and `config` is its
 *   configuration. `echo_ns` is the requester's clock, which the reply echoes. The reply also sets
 *   `flags`.
 * PREPARE
 *   Sets `ballot`, `commit` and `config`. `mark` is the sender's last entry. With flag RESIGNED,
 *   seen_ballot is the ballot whose leader resigned.
 * PROMISE
 *   Sets `ballot`, `commit` and `config`. `seen_ballot` is the promised ballot. `last` is the
 *   sender's last entry (`last.chain` is unused). If the sender's log is more up to date than the
 *   candidate's, `entries` holds the entries after `mark`.
 * ACCEPT
 *   Sets `ballot`, `commit` and `archived`. `entries` holds the entries after `mark`. `echo_ns` is
 *   the leader's send time. `last` is not a log position here; it carries values for quiet groups
 *   (core/support). last.index is the leader's wake-up count. With flag QUIET, last.ballot is the
 *   boot number of the sender's node, and last.chain is the boot number of the receiver's node.
 * ACCEPTED
 *   Sets `ballot` and `commit`, and echoes `echo_ns`. `seen_ballot` is the promised ballot, `mark`
 *   is the last matching entry, and `last` is the sender's last entry. With flag MISMATCH, `mark`
 *   suggests where the leader should retry, and last.index is the mark.index of the rejected
 *   ACCEPT. With flag QUIET, last.index echoes the wake-up count, last.ballot is the boot number of
 *   the sender's node, and last.chain is that node's epoch.
 * FETCH
 *   `mark` is the requested entry.
 * FETCHED
 *   `mark` is the requested entry. The message either carries that entry, or has flag ABSENT and
 *   the promised ballot in `seen_ballot`.
 * RESIGN
 *   `ballot` is the ballot of the leader that has resigned.
 * REMOVED
 *   `config` is the committed configuration.
 * NUDGE
 *   Sets `config`. `mark` is the sender's last entry.
 */
struct paxos_msg {
    enum paxos_msg_type type;
    uint32_t from; /* `from` and `to` are replica IDs */
    uint32_t to;
    uint32_t flags;
    uint64_t ballot;
    uint64_t seen_ballot;
    struct paxos_mark mark;
    struct paxos_mark last;
    uint64_t commit;
    uint64_t archived;
    uint64_t echo_ns;
    const struct paxos_entry *entries; /* consecutive, in ascending order */
    size_t entry_count;
    const struct quorum_config *config; /* may be NULL */
};

const char *paxos_msg_name(enum paxos_msg_type type);

#endif
