/* Limits how many of a node's replicas search for a leader concurrently.
 *
 * A node may hold thousands of groups. When another node fails, or the whole cluster starts,
 * they all lose their leader at the same time. If they all campaigned at once, responses and
 * heartbeats would time out and no election would finish. A follower therefore needs a slot to
 * search. The number of slots adapts like a TCP congestion window: it grows by one for each
 * search that succeeds in time, and is halved when a search does not.
 *
 * Groups with waiting requests go first. Idle groups wait one lease period for an unreachable
 * node to come back, because the node may only have been slow.
 *
 * Delaying a follower's tick is always safe (core/paxos).
 */
#ifndef TC_ENGINE_STORE_SCHEDULE_ELECTION_H
#define TC_ENGINE_STORE_SCHEDULE_ELECTION_H

#include "engine/store/store_private.h"

enum {
    ELECTION_SLOTS_MIN = 4,
    ELECTION_SLOTS_INITIAL = 16,
    ELECTION_SLOTS_MAX = 32,
    ELECTION_SLOTS_URGENT = 32, /* extra slots for groups with waiting requests */
    ELECTION_AGAIN_MS = 1000,   /* retry interval while a quorum is unreachable */
};

void store__election_init(struct store *s);
/* Queue a follower whose next tick may start an election, until a slot is free. */
void store__election_wait(struct replica *r);
/* Let an idle follower wait for its leader's unreachable node to come back. */
void store__election_pause(struct replica *r, uint64_t now_ns);
/* Move the replica to the front of the queue, because a request needs its group's leader. */
void store__election_prioritize(struct replica *r);
/* Remove the replica from the queue, or release its slot. */
void store__election_leave(struct replica *r);
/* Return true if the replica is waiting for its turn to search for a leader, unless its last search
 * failed. */
static inline bool store__election_is_pending(const struct replica *r) {
    return (r->schedule.election == ELECTION_PAUSED || r->schedule.election == ELECTION_WAITING) &&
           !r->schedule.election_lost;
}
/* Release the slots of finished leader searches, and give the free slots to waiting replicas. */
void store__election_tick(struct store *s, uint64_t now_ns);

#endif
