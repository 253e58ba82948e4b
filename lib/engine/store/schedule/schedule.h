/* store__due: which replicas a tick has to look at, so that a quiet group costs nothing.
 *
 * A replica that did anything is *active* and looked at in each tick, until it has been calm for a
 * while. One whose machine wants a tick at some time waits in a heap by that time. All the others
 * are swept: each is looked at about once per second, or once in ten seconds where there are ten
 * thousand, a few per tick, for whatever has no time of its own (request ids that expire,
 * checkpoints by age, logs to be trimmed, removed replicas). When the nodes' support changed, the
 * sweep hurries: everybody is looked at within a few ticks.
 *
 * A follower whose time has come may have to look for a leader: it gets its tick when its turn
 * comes (election.h).
 *
 * Invariant: a replica with an unfinished unit, unapplied entries, a copy or a change of members
 * under way is active.
 */
#ifndef TC_ENGINE_STORE_SCHEDULE_SCHEDULE_H
#define TC_ENGINE_STORE_SCHEDULE_SCHEDULE_H

#include "engine/store/store_private.h"

enum {
    SCHEDULE_TICK_MS = 9,             /* between two ticks while something goes on */
    SCHEDULE_ACTIVE_MS = 300,         /* after the last event */
    SCHEDULE_SWEEP_MS = 1000,         /* a round over all replicas, at least ... */
    SCHEDULE_SWEEP_PER_S = 1000,      /* ... and no more of them per second */
    SCHEDULE_SWEEP_DEGRADED_MS = 250, /* the same while a group lacks a member */
    SCHEDULE_SWEEP_DEGRADED_PER_S = 20000,
    SCHEDULE_RECHECK_COUNT_MIN = 256, /* replicas looked at per tick in a hurry, at least */
    SCHEDULE_MEASURE_MS = 200,
    SCHEDULE_STARVED_PERCENT = 30, /* of its time a starving store waits for a CPU, or more */
};

void store__schedule_init(struct store *s);
void store__schedule_deinit(struct store *s);
/* Something happened to it. */
void store__schedule_touch(struct replica *r, uint64_t now_ns);
/* It goes. */
void store__schedule_drop(struct replica *r);
/* Every replica must look again soon (PAXOS_EV_TICK). */
void store__schedule_recheck_all(struct store *s);
/* False on a busy machine, or with a backlog: work for groups that nobody uses must wait. */
bool store__schedule_has_spare_time(const struct store *s);
/* When somebody is. */
uint64_t store__schedule_deadline_ns(const struct store *s);

/* The replica's machine named its deadline: r->deadline_ns. UINT64_MAX: it waits for nothing. */
void store__schedule_set(struct replica *r);
/* Take it out; it is in the heap. */
void store__schedule_heap_remove(struct store_schedule *d, struct replica *r);
/* Measure how long the store waited for a CPU, for store__schedule_has_spare_time. Call it in every
 * tick. */
void store__schedule_measure_cpu(struct store *s, uint64_t now_ns);

#endif
