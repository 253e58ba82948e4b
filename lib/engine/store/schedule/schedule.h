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
    DUE_TICK_MS = 9,          /* between two ticks while something goes on */
    DUE_ACTIVE_MS = 300,      /* after the last event */
    DUE_SWEEP_MS = 1000,      /* a round over all replicas, at least ... */
    DUE_SWEEP_PER_S = 1000,   /* ... and no more of them per second */
    DUE_SWEEP_SHORT_MS = 250, /* the same while a group lacks a member */
    DUE_SWEEP_SHORT_PER_S = 20000,
    DUE_HURRY_COUNT_MIN = 256, /* replicas looked at per tick in a hurry, at least */
    DUE_JUDGE_MS = 200,
    DUE_STARVED_PERCENT = 30, /* of its time a starving store waits for a CPU, or more */
};

void store__due_init(struct store *s);
void store__due_deinit(struct store *s);
/* Something happened to it. */
void store__due_touch(struct replica *r, uint64_t now_ns);
/* It goes. */
void store__due_drop(struct replica *r);
/* Every replica must look again soon (PAXOS_EV_TICK). */
void store__due_all(struct store *s);
/* False on a busy machine, or with a backlog: work for groups that nobody uses must wait. */
bool store__due_has_time(const struct store *s);
/* When somebody is. */
uint64_t store__due_deadline_ns(const struct store *s);

/* The replica's machine named its deadline: r->deadline_ns. UINT64_MAX: it waits for nothing. */
void store__due_set(struct replica *r);
/* Take it out; it is in the heap. */
void store__due_heap_remove(struct store_schedule *d, struct replica *r);
/* Measure how long the store waited for a CPU, for store__due_has_time. Call it in every tick. */
void store__due_measure_cpu(struct store *s, uint64_t now_ns);

#endif
