/* Selects the replicas that a tick must visit, so that quiet groups cost almost nothing.
 *
 * A replica that has had an event is active, and is visited in every tick until it has been idle
 * for a while. A replica with a Paxos deadline waits in a heap. In addition, a sweep visits
 * every replica about once per second (once per ten seconds with ten thousand replicas), a few
 * per tick. The sweep handles work that has no deadline: expiring request ids, age-based
 * checkpoints, trimming, and deleting removed replicas. When a node becomes reachable or
 * unreachable, all replicas are rechecked within a few ticks.
 *
 * A follower whose deadline has passed may start an election, so it first waits for a slot
 * (election.h).
 *
 * Invariant: a replica is active while it has log records that are not durable, unapplied
 * entries, a snapshot transfer or a membership change.
 */
#ifndef TC_ENGINE_STORE_SCHEDULE_SCHEDULE_H
#define TC_ENGINE_STORE_SCHEDULE_SCHEDULE_H

#include "engine/store/store_private.h"

enum {
    SCHEDULE_TICK_MS = 9,             /* tick interval while any replica is busy */
    SCHEDULE_ACTIVE_MS = 300,         /* how long a replica stays active after an event */
    SCHEDULE_SWEEP_MS = 1000,         /* minimum duration of one sweep over all replicas */
    SCHEDULE_SWEEP_PER_S = 1000,      /* maximum replicas swept per second */
    SCHEDULE_SWEEP_DEGRADED_MS = 250, /* the same two limits while a group lacks a member */
    SCHEDULE_SWEEP_DEGRADED_PER_S = 20000,
    SCHEDULE_RECHECK_COUNT_MIN = 256, /* minimum replicas rechecked per tick */
    SCHEDULE_MEASURE_MS = 200,
    /* The process counts as starved if it spends this percentage of its time waiting for a CPU. */
    SCHEDULE_STARVED_PERCENT = 30,
};

void store__schedule_init(struct store *s);
void store__schedule_deinit(struct store *s);
/* Mark the replica as active after an event that leaves no work for the next tick. */
void store__schedule_keep_active(struct replica *r, uint64_t now_ns);
/* Mark the replica as active, and request a tick within SCHEDULE_TICK_MS. */
void store__schedule_touch(struct replica *r, uint64_t now_ns);
/* Remove a replica that is being freed from all queues. */
void store__schedule_drop(struct replica *r);
/* Recheck every replica soon, because a node has become reachable or unreachable. */
void store__schedule_recheck_all(struct store *s);
/* Return false if the process is short of CPU or has a backlog. Work for idle groups must then
 * wait. */
bool store__schedule_has_spare_time(const struct store *s);
/* Return the earliest time at which a replica needs a tick. */
uint64_t store__schedule_deadline_ns(const struct store *s);

/* Update the heap after r->schedule.deadline_ns has changed. UINT64_MAX means no deadline. */
void store__schedule_set(struct replica *r);
/* Remove a replica from the deadline heap. The replica must be in the heap. */
void store__schedule_heap_remove(struct store_schedule *d, struct replica *r);
/* Measure how long the store waited for a CPU, for store__schedule_has_spare_time. Call it in every
 * tick. */
void store__schedule_measure_cpu(struct store *s, uint64_t now_ns);

#endif
