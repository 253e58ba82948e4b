/* support: node-level leases, which replace the per-group leases of quiet groups.
 *
 * Each store has one tracker. Every `beat_ns`, the tracker sends a heartbeat to each store that
 * shares a group with this one. The receiver acknowledges the heartbeat and "supports" the sender
 * for one lease period. During that period, the receiver's quiet ("fortified") followers reject
 * other candidates. A leader on the sending node counts the receiver's acknowledgment as if it came
 * from its follower on the receiving node. One pair of messages thus renews the leases of all quiet
 * groups that two nodes share.
 *
 * Terms:
 *   peer   another store, identified by its UUID
 *   slot   a peer's local number, which never changes
 *   boot   a number that increases each time a store's process starts. No state here is durable, so
 *          agreements made under a different boot number are invalid.
 *   epoch  a per-peer counter that this store raises before a quiet follower sends a promise to
 *          another candidate. Raising it invalidates the quiet state of all groups that the peer
 *          leads.
 *
 * Wake-ups: a quiet group sends no messages, and its followers take each heartbeat from the
 * leader's node to mean that nothing has changed. When something does change, the leader's node
 * lists the group in every heartbeat to a follower's node until one of those heartbeats is
 * acknowledged. A heartbeat older than one already received is ignored and not acknowledged.
 *
 * The module does no I/O, never blocks and is not thread-safe. The caller supplies the time. Heap
 * use grows with the number of slots and unacknowledged wake-ups, both bounded by the groups on the
 * node. All times use the local monotonic clock, except a heartbeat's sent_ns and its echo, which
 * use the sender's.
 *
 * Invariant: the lease granted to a peer is never shortened until that peer restarts.
 */
#ifndef TC_CORE_SUPPORT_H
#define TC_CORE_SUPPORT_H

#include "base/err.h"
#include "base/trace.h"

#include <stdint.h>

enum {
    SUPPORT_UUID_BYTES = 16,
    SUPPORT_WAKES_MAX = 4096,      /* wake-ups per heartbeat */
    SUPPORT_SLOTS_MAX = 4096,      /* beyond this, only stores that share a group get a slot */
    SUPPORT_SHARED_BEATS_MAX = 64, /* groups that send their heartbeats with the node's */
};

struct support;

struct support_params {
    uint8_t store[SUPPORT_UUID_BYTES]; /* this store's UUID */
    uint64_t boot;                     /* this store's boot number; not 0 */
    uint64_t lease_ns;                 /* must equal paxos_options.lease_ns */
    uint64_t beat_ns;
    uint64_t suspect_ns;
    const struct tc_trace *trace; /* may be NULL; must outlive the tracker */
};

/* Reports that a group's leader is no longer quiet, or no longer leads. */
struct support_wake {
    uint64_t group_id;
    uint64_t number; /* the leader's wake-up count, which increases within a boot */
};

struct support_beat {
    uint8_t from[SUPPORT_UUID_BYTES];
    uint8_t to[SUPPORT_UUID_BYTES];
    uint64_t boot; /* of the sender */
    uint64_t sent_ns;
    bool partial; /* not all wake-ups fit, so this heartbeat does not prove any group quiet */
    const struct support_wake *wakes;
    size_t wake_count;
};

struct support_ack {
    uint8_t from[SUPPORT_UUID_BYTES];
    uint8_t to[SUPPORT_UUID_BYTES];
    uint64_t boot;    /* of the store that acknowledges */
    uint64_t epoch;   /* that store's epoch for the heartbeat's sender */
    uint64_t to_boot; /* the heartbeat's boot */
    uint64_t echo_ns; /* the heartbeat's sent_ns */
};

/* Errors  TC_EINVAL  a duration or the boot number is 0 */
TC_MUST_USE tc_err support_new(const struct support_params *params, struct support **ret_support);
void support_free(struct support *s);

/* ---- driver ---------------------------------------------------------------------------------- */

/* Detect peers that have become unreachable. Call at support_deadline_ns. */
void support_tick(struct support *s, uint64_t now_ns);
/* Return when support_tick or support_next_beat must next be called; UINT64_MAX if never. */
uint64_t support_deadline_ns(const struct support *s);
/* Return true if, since the last call, a peer became unreachable or reachable, restarted, or raised
 * its epoch. The driver must then send PAXOS_EV_TICK to every replica. */
bool support_take_changed(struct support *s);
/* Get the next heartbeat that is due; return false if there is none. It is valid until the next
 * call. Do not call this while a sync of the store's log is stalled: a leader with a failing disk
 * must lose its leases. */
bool support_next_beat(struct support *s, uint64_t now_ns, struct support_beat *ret_beat);
/* Process a heartbeat. On TC_OK the driver passes b's wake-ups to their groups (PAXOS_EV_WOKEN)
 * before it sends the acknowledgment.
 * An unknown sender gets a slot. The reason is that a local replica may have missed the membership
 * change that made the sender its leader, and that leader contacts the replica only after this node
 * has responded.
 *   Errors  TC_EINVAL  wrong recipient, stale heartbeat, or too many peers; drop the message */
TC_MUST_USE tc_err support_recv_beat(struct support *s, uint64_t now_ns,
                                     const struct support_beat *b, struct support_ack *ret_ack);
/* Process an acknowledgment. It is ignored if it is stale or was meant for another boot of this
 * store. */
void support_recv_ack(struct support *s, uint64_t now_ns, const struct support_ack *a);
/* Call after a clock jump: acknowledgments of earlier heartbeats no longer count. */
void support_void(struct support *s, uint64_t now_ns);

/* ---- groups ---------------------------------------------------------------------------------- */

/* Take a reference to a store's slot and return the slot number, which is at least 1. Heartbeats
 * are sent to the store while the slot has references. */
uint32_t support_hold(struct support *s, const uint8_t *store);
void support_drop(struct support *s, uint32_t slot);
/* Return the store's slot, or 0 if it has none. */
uint32_t support_find(const struct support *s, const uint8_t *store);
/* Return true if heartbeats are being sent to any store. */
bool support_has_peers(const struct support *s);
/* Return true if every store that gets heartbeats has acknowledged one since this process
 * started. */
bool support_all_answered(const struct support *s);
uint64_t support_own_boot(const struct support *s);
/* Switch to a higher boot number, which must be durable. Peers treat that as a restart. */
void support_raise_boot(struct support *s, uint64_t boot);
uint64_t support_lease_ns(const struct support *s);
/* Return when a group that sends its own heartbeat now should send the next one, which is in one
 * half to one whole heartbeat interval. Up to SUPPORT_SHARED_BEATS_MAX groups are moved to the time
 * of the node's heartbeats, so that all share one message. The others stay spread out. */
uint64_t support_schedule_group_beat(struct support *s, uint64_t now_ns);

/* The following functions describe the lease that this store grants to the peer in `slot`. */
uint64_t support_boot(const struct support *s, uint32_t slot); /* 0 before its first heartbeat */
uint64_t support_epoch(const struct support *s, uint32_t slot);
/* Return when the peer's lease expires; 0 if `boot` is not the peer's latest known boot. */
uint64_t support_until_ns(const struct support *s, uint32_t slot, uint64_t boot);
/* Return true if a heartbeat from the peer, with boot number `boot`, arrived within the last
 * suspect_ns. */
bool support_hears(const struct support *s, uint32_t slot, uint64_t boot, uint64_t now_ns);
/* Return the arrival time of the peer's latest heartbeat that had boot number `boot` and listed all
 * wake-ups (`partial` was false). Return 0 if there was none. */
uint64_t support_fresh_ns(const struct support *s, uint32_t slot, uint64_t boot);
/* Like support_fresh_ns, but return when the heartbeat was sent, on the local clock; 0 if there is
 * none. The result is an estimate. It is later than the true time by at most the shortest network
 * delay of any heartbeat with this boot number. */
uint64_t support_fresh_sent_ns(const struct support *s, uint32_t slot, uint64_t boot);
/* Raise this store's epoch for the peer. Call this before a quiet follower sends a promise to
 * another candidate, passing the `slot` and `epoch` under which the follower became quiet. */
void support_raise(struct support *s, uint32_t slot, uint64_t epoch);

/* The following functions describe the acknowledgments received from the peer in `slot`. */
uint64_t support_acker_boot(const struct support *s, uint32_t slot); /* 0 before its first ack */
uint64_t support_acker_epoch(const struct support *s, uint32_t slot);
/* Return the send time of the latest heartbeat that the peer acknowledged in its current boot and
 * epoch. */
uint64_t support_echo_ns(const struct support *s, uint32_t slot);
/* Return when the peer's latest acknowledgment arrived. */
uint64_t support_acked_ns(const struct support *s, uint32_t slot);
bool support_acks(const struct support *s, uint32_t slot, uint64_t now_ns);
/* Include a wake-up in the heartbeats to `slot` until one of them is acknowledged. */
void support_wake(struct support *s, uint32_t slot, struct support_wake wake);

#endif
