#include "engine/store/schedule/schedule.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "engine/store/archive/archive.h"
#include "engine/store/group/group.h"
#include "engine/store/group/log.h"
#include "engine/store/heal/heal.h"
#include "engine/store/node/upkeep.h"
#include "engine/store/report/digest.h"
#include "engine/store/reshape/presplit.h"
#include "engine/store/reshape/split.h"
#include "engine/store/schedule/election.h"
#include "engine/store/snapshot/learner.h"
#include "engine/store/snapshot/snapshot.h"
#include "engine/store/txn/txn.h"

#include <stdlib.h>

/* ---- life */

void store__due_init(struct store *s) {
    tc_list_init(&s->due.active);
}

void store__due_deinit(struct store *s) {
    free((void *)s->due.heap);
    s->due.heap = NULL;
}

void store__due_touch(struct replica *r, uint64_t now_ns) {
    tc_buf_clear(&r->info);
    r->active_until_ns = now_ns + (uint64_t)DUE_ACTIVE_MS * STORE_MS_NS;
    if (tc_list_empty(&r->active_link))
        tc_list_push_back(&r->store->due.active, &r->active_link);
    r->store->due.busy = true;
}

void store__due_drop(struct replica *r) {
    store__digest_drop(r);
    store__election_leave(r);
    if (r->heap_at)
        store__due_heap_remove(&r->store->due, r);
    tc_list_remove(&r->active_link);
}

void store__due_all(struct store *s) {
    s->due.hurry = s->replica_count;
}

void store_press(struct store *s, bool pressed) {
    s->due.pressed = pressed;
}

/* ---- whether there is time for work that can wait */

/* A thread that waits for a CPU for a good part of its time has more to do than this machine lets
 * it. Whatever it saves now comes to those who wait for an answer. */
static void judge_time(struct store *s, uint64_t now_ns) {
    struct store_due *d = &s->due;
    uint64_t passed_ns = now_ns - d->judged_ns;
    if (s->env.starved_ns == NULL || passed_ns < (uint64_t)DUE_JUDGE_MS * STORE_MS_NS)
        return;
    uint64_t starved_ns = s->env.starved_ns(s->env.user);
    uint64_t percent = (starved_ns - d->starved_ns) * 100 / passed_ns;
    d->starving = percent >= (d->starving ? DUE_STARVED_PERCENT / 2 : DUE_STARVED_PERCENT);
    d->starved_ns = starved_ns;
    d->judged_ns = now_ns;
}

bool store__due_has_time(const struct store *s) {
    return (!s->due.starving && !s->due.pressed) || TC_MUTANT("leader-search-unpaced");
}

/* ---- looking */

/* Nothing is under way that the next tick could bring on. */
static bool is_settled(const struct replica *r) {
    bool still = r->state == REPLICA_OK || r->state == REPLICA_LOG || r->state == REPLICA_LOST;
    return still && r->unit_count == 0 && r->applied.index >= r->committed &&
           r->unread_index == 0 && !r->hand_over && r->jobs_out == 0 && r->take == NULL &&
           r->sends == NULL && r->trim.index == 0 && store__heal_is_calm(r) && r->ahead == NULL &&
           (r->seal == NULL || r->seal->done) && !store__txn_has_locks(r);
}

static void run_due(struct replica *r, uint64_t now_ns) {
    if (r->paxos == NULL)
        return;
    if (r->deadline_ns <= now_ns && r->election != ELECTION_WAITS) {
        struct paxos_event ev = {.type = PAXOS_EV_TICK};
        (void)store__group_step(r, &ev);
    }
    store__group_continue(r);
    store__log_unread(r);
    if (r->state != REPLICA_OK)
        (void)store__group_resign(r, /* leaves= */ true);
    store__group_hand_over(r, now_ns);
    store__snapshot_tick(r, now_ns);
    store__ahead_tick(r, now_ns);
    store__seal_tick(r, now_ns);
    store__archive_look(r, now_ns);
}

static void look_at_active(struct store *s, uint64_t now_ns, bool upkeep) {
    struct store_due *d = &s->due;
    struct tc_list *at = d->active.next;
    d->busy = d->behind = false;
    while (at != &d->active) {
        struct replica *r = TC_CONTAINER(at, struct replica, active_link);
        run_due(r, now_ns);
        if (upkeep)
            store__upkeep_replica(r, now_ns);
        at = r->active_link.next;
        bool settled = is_settled(r);
        if (settled && now_ns >= r->active_until_ns) {
            store__digest_note(r, now_ns); /* while it is active, whoever asks notes it */
            tc_list_remove(&r->active_link);
        }
        d->busy = d->busy || !settled;
        d->behind = d->behind || r->applied.index < r->committed;
    }
}

static uint64_t sweep_round_ms(const struct store *s) {
    bool in_haste = s->due.shorts > 0 && store__due_has_time(s);
    uint64_t least_ms = in_haste ? DUE_SWEEP_SHORT_MS : DUE_SWEEP_MS;
    uint64_t paced_ms =
        s->replica_count * 1000 / (in_haste ? DUE_SWEEP_SHORT_PER_S : DUE_SWEEP_PER_S);
    return paced_ms > least_ms ? paced_ms : least_ms;
}

/* How many replicas this tick sweeps: a share of the round, by the time since the last tick. */
static size_t sweep_count(struct store *s, uint64_t now_ns) {
    struct store_due *d = &s->due;
    uint64_t round_ms = sweep_round_ms(s);
    uint64_t passed_ns = now_ns - d->sweep_ns;
    uint64_t round_ns = round_ms * STORE_MS_NS;
    uint64_t share =
        passed_ns >= round_ns ? s->replica_count : s->replica_count * passed_ns / round_ns;
    if (share > 0 || passed_ns >= round_ns)
        d->sweep_ns = now_ns;
    return (size_t)share;
}

/* Its quorum's nodes have been silent for long: others may lead, or nobody can. */
static void leave_in_vain(struct replica *r, uint64_t now_ns) {
    struct paxos_event ev = {.type = PAXOS_EV_TICK};
    if (r->paxos && r->status.role == PAXOS_LEADER && r->deadline_ns == UINT64_MAX &&
        !paxos_rests(r->paxos, now_ns))
        (void)store__group_step(r, &ev);
}

static void sweep(struct store *s, uint64_t now_ns) {
    struct store_due *d = &s->due;
    for (size_t n = sweep_count(s, now_ns); n > 0 && s->replica_count > 0; n--) {
        struct replica *r = s->replicas[d->sweep_at++ % s->replica_count];
        leave_in_vain(r, now_ns);
        run_due(r, now_ns);
        store__upkeep_replica(r, now_ns);
        store__digest_note(r, now_ns);
        store__learner_sweep(r, now_ns); /* may delete it */
    }
}

/* Support changed: what each group must do about it, its own step decides. */
static void hurry(struct store *s, uint64_t now_ns) {
    struct store_due *d = &s->due;
    size_t n =
        s->replica_count / 8 > DUE_HURRY_COUNT_MIN ? s->replica_count / 8 : DUE_HURRY_COUNT_MIN;
    for (; n > 0 && d->hurry > 0 && s->replica_count > 0; n--, d->hurry--) {
        struct replica *r = s->replicas[d->hurry_at++ % s->replica_count];
        if (r->paxos == NULL || paxos_rests(r->paxos, now_ns))
            continue;
        struct paxos_event ev = {.type = PAXOS_EV_TICK};
        if (r->status.role != PAXOS_FOLLOWER)
            (void)store__group_step(r, &ev);
        else if (r->deadline_ns == UINT64_MAX)
            store__election_pause(r, now_ns);
    }
}

void store__due_tick(struct store *s, uint64_t now_ns) {
    struct store_due *d = &s->due;
    d->ticked_ns = now_ns;
    judge_time(s, now_ns);
    hurry(s, now_ns);
    while (d->count > 0 && d->heap[1]->deadline_ns <= now_ns) {
        struct replica *r = d->heap[1];
        store__due_heap_remove(d, r);
        if (r->status.role == PAXOS_FOLLOWER && r->election != ELECTION_LOOKS)
            store__election_wait(r);
        else
            store__due_touch(r, now_ns);
    }
    store__election_tick(s, now_ns);
    bool upkeep = now_ns >= d->upkeep_ns;
    if (upkeep)
        d->upkeep_ns = now_ns + (uint64_t)UPKEEP_EVERY_MS * STORE_MS_NS;
    look_at_active(s, now_ns, upkeep);
    sweep(s, now_ns);
}

uint64_t store__due_deadline_ns(const struct store *s) {
    const struct store_due *d = &s->due;
    uint64_t at = UINT64_MAX;
    if (d->hurry > 0)
        return 0;
    if (d->busy)
        at = d->ticked_ns + (uint64_t)DUE_TICK_MS * STORE_MS_NS;
    return d->count > 0 && d->heap[1]->deadline_ns < at ? d->heap[1]->deadline_ns : at;
}

/* ---- The heap of replicas by deadline; each knows its place (1 is the top, 0 nowhere). */

static void place(struct store_due *d, size_t at, struct replica *r) {
    d->heap[at] = r;
    r->heap_at = at;
}

static void sift_up(struct store_due *d, struct replica *r) {
    size_t at = r->heap_at;
    for (; at > 1 && d->heap[at / 2]->deadline_ns > r->deadline_ns; at /= 2)
        place(d, at, d->heap[at / 2]);
    place(d, at, r);
}

static void sift_down(struct store_due *d, struct replica *r) {
    size_t at = r->heap_at;
    for (size_t child = 2 * at; child <= d->count; child = 2 * at) {
        if (child < d->count && d->heap[child + 1]->deadline_ns < d->heap[child]->deadline_ns)
            child++;
        if (d->heap[child]->deadline_ns >= r->deadline_ns)
            break;
        place(d, at, d->heap[child]);
        at = child;
    }
    place(d, at, r);
}

static void heap_add(struct store_due *d, struct replica *r) {
    if (d->count + 1 >= d->cap) {
        d->cap = d->cap ? 2 * d->cap : 64;
        d->heap = realloc((void *)d->heap, d->cap * sizeof(struct replica *));
        TC_ASSERT(d->heap != NULL);
    }
    place(d, ++d->count, r);
    sift_up(d, r);
}

void store__due_heap_remove(struct store_due *d, struct replica *r) {
    size_t at = r->heap_at;
    struct replica *last = d->heap[d->count--];
    r->heap_at = 0;
    if (last == r)
        return;
    place(d, at, last);
    sift_up(d, last);
    sift_down(d, last);
}

void store__due_set(struct replica *r) {
    struct store_due *d = &r->store->due;
    if (r->election == ELECTION_PAUSES || r->election == ELECTION_WAITS) {
        if (r->deadline_ns > d->ticked_ns)
            store__election_leave(r); /* it heard its leader, or gave somebody its word */
        else if (r->election == ELECTION_WAITS)
            return;
        else
            r->deadline_ns = r->election_ns;
    }
    if (r->deadline_ns == UINT64_MAX) {
        if (r->heap_at)
            store__due_heap_remove(d, r);
        return;
    }
    if (r->heap_at == 0) {
        heap_add(d, r);
        return;
    }
    sift_up(d, r);
    sift_down(d, r);
}
