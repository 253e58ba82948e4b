/* store__election: whose turn it is to look for a leader.
 *
 * A node may hold thousands of groups. When another node falls silent, or all of them start, every
 * group misses its leader in the same moment. Would all of them ask and campaign at once, no answer
 * would come in time, the nodes' beats would drown too, and nothing would ever be elected. So only
 * so many followers of a node look for a leader at a time, and the next one begins when one is
 * done: the pace is what the nodes bear, however little that is. How many may look at a time is
 * learnt as a sender learns how much a network bears: one more for each that found a leader in
 * time, half as many when one did not.
 *
 * Groups that somebody asks for go first. Those that nobody uses give a silent node a lease to come
 * back: it may only have been slow, and then nothing needs to change.
 *
 * A late tick does a follower's machine no harm (core/paxos), so waiting is always safe.
 */
#ifndef TC_ENGINE_STORE_SCHEDULE_ELECTION_H
#define TC_ENGINE_STORE_SCHEDULE_ELECTION_H

#include "engine/store/store_private.h"

enum {
    ELECTION_SLOTS_MIN = 4,
    ELECTION_SLOTS_INITIAL = 16,
    ELECTION_SLOTS_MAX = 32,
    ELECTION_SLOTS_URGENT = 32, /* beside these, for groups that are asked for */
    ELECTION_AGAIN_MS = 1000,   /* one whose members' nodes are silent looks again */
};

void store__election_init(struct store *s);
/* The machine of this follower wants a tick that may begin an election: it waits for its turn. */
void store__election_wait(struct replica *r);
/* The node of its leader fell silent while nothing went on in the group: it waits for the node. */
void store__election_pause(struct replica *r, uint64_t now_ns);
/* Somebody asked this replica for its group, and does not find the leader: it goes first. */
void store__election_prioritize(struct replica *r);
/* Its machine wants no tick any more, or it goes. */
void store__election_leave(struct replica *r);
/* It still has to look for a leader, and has not done so in vain. */
static inline bool store__election_is_pending(const struct replica *r) {
    return (r->schedule.election == ELECTION_PAUSED || r->schedule.election == ELECTION_WAITING) &&
           !r->schedule.election_lost;
}
/* Give the turns that are free. */
void store__election_tick(struct store *s, uint64_t now_ns);

#endif
