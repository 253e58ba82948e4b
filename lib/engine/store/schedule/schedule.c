#include "engine/store/schedule/schedule.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "engine/store/schedule/election.h"
#include "engine/store/schedule/turns.h"

#include <stdlib.h>

/* ---- lifecycle */

void store__schedule_init(struct store *s) {
    tc_list_init(&s->schedule.active);
    tc_list_init(&s->schedule.time.held_jobs);
    turns_init(&s->schedule.time.turns);
    turns_init(&s->schedule.time.windows);
}

void store__schedule_deinit(struct store *s) {
    free((void *)s->schedule.heap);
    s->schedule.heap = NULL;
    tc_map_deinit(&s->schedule.time.tenants);
}

void store__schedule_keep_active(struct replica *r, uint64_t now_ns) {
    r->schedule.touched = true;
    r->schedule.active_until_ns = now_ns + (uint64_t)SCHEDULE_ACTIVE_MS * STORE_MS_NS;
    if (tc_list_empty(&r->schedule.active_link))
        tc_list_push_back(&r->store->schedule.active, &r->schedule.active_link);
}

void store__schedule_touch(struct replica *r, uint64_t now_ns) {
    store__schedule_keep_active(r, now_ns);
    r->store->schedule.busy = true;
}

void store__schedule_drop(struct replica *r) {
    store__turns_drop(r);
    store__election_leave(r);
    if (r->schedule.heap_at)
        store__schedule_heap_remove(&r->store->schedule, r);
    tc_list_remove(&r->schedule.active_link);
}

void store__schedule_recheck_all(struct store *s) {
    s->schedule.recheck_count = s->replica_count;
}

void store_set_backlogged(struct store *s, bool pressed) {
    s->schedule.backlogged = pressed;
}

/* ---- spare CPU time */

/* A thread that often waits for a CPU has more work than the machine allows. Postponing
 * background work then shortens the response times. */
void store__schedule_measure_cpu(struct store *s, uint64_t now_ns) {
    struct store_schedule *d = &s->schedule;
    uint64_t passed_ns = now_ns - d->measured_ns;
    if (s->env.starved_ns == NULL || passed_ns < (uint64_t)SCHEDULE_MEASURE_MS * STORE_MS_NS)
        return;
    uint64_t starved_ns = s->env.starved_ns(s->env.user);
    uint64_t percent = (starved_ns - d->starved_ns) * 100 / passed_ns;
    d->starving =
        percent >= (d->starving ? SCHEDULE_STARVED_PERCENT / 2 : SCHEDULE_STARVED_PERCENT);
    d->starved_ns = starved_ns;
    d->measured_ns = now_ns;
}

bool store__schedule_has_spare_time(const struct store *s) {
    return (!s->schedule.starving && !s->schedule.backlogged) || TC_MUTANT("leader-search-unpaced");
}

uint64_t store__schedule_deadline_ns(const struct store *s) {
    const struct store_schedule *d = &s->schedule;
    uint64_t at = UINT64_MAX;
    if (d->recheck_count > 0)
        return 0;
    if (d->busy)
        at = d->ticked_ns + (uint64_t)SCHEDULE_TICK_MS * STORE_MS_NS;
    return d->count > 0 && d->heap[1]->schedule.deadline_ns < at ? d->heap[1]->schedule.deadline_ns
                                                                 : at;
}

/* ---- the deadline heap (position 1 is the top) */

static void heap_place(struct store_schedule *d, size_t at, struct replica *r) {
    d->heap[at] = r;
    r->schedule.heap_at = at;
}

static void sift_up(struct store_schedule *d, struct replica *r) {
    size_t at = r->schedule.heap_at;
    for (; at > 1 && d->heap[at / 2]->schedule.deadline_ns > r->schedule.deadline_ns; at /= 2)
        heap_place(d, at, d->heap[at / 2]);
    heap_place(d, at, r);
}

static void sift_down(struct store_schedule *d, struct replica *r) {
    size_t at = r->schedule.heap_at;
    for (size_t child = 2 * at; child <= d->count; child = 2 * at) {
        if (child < d->count &&
            d->heap[child + 1]->schedule.deadline_ns < d->heap[child]->schedule.deadline_ns)
            child++;
        if (d->heap[child]->schedule.deadline_ns >= r->schedule.deadline_ns)
            break;
        heap_place(d, at, d->heap[child]);
        at = child;
    }
    heap_place(d, at, r);
}

static void heap_add(struct store_schedule *d, struct replica *r) {
    if (d->count + 1 >= d->cap) {
        d->cap = d->cap ? 2 * d->cap : 64;
        d->heap = realloc((void *)d->heap, d->cap * sizeof(struct replica *));
        TC_ASSERT(d->heap != NULL);
    }
    heap_place(d, ++d->count, r);
    sift_up(d, r);
}

void store__schedule_heap_remove(struct store_schedule *d, struct replica *r) {
    size_t at = r->schedule.heap_at;
    struct replica *last = d->heap[d->count--];
    r->schedule.heap_at = 0;
    if (last == r)
        return;
    heap_place(d, at, last);
    sift_up(d, last);
    sift_down(d, last);
}

void store__schedule_set(struct replica *r) {
    struct store_schedule *d = &r->store->schedule;
    if (r->schedule.election == ELECTION_PAUSED || r->schedule.election == ELECTION_WAITING) {
        if (r->schedule.deadline_ns > d->ticked_ns)
            store__election_leave(r); /* it heard its leader or promised a candidate */
        else if (r->schedule.election == ELECTION_WAITING)
            return;
        else
            r->schedule.deadline_ns = r->schedule.election_ns;
    }
    if (r->schedule.deadline_ns == UINT64_MAX) {
        if (r->schedule.heap_at)
            store__schedule_heap_remove(d, r);
        return;
    }
    if (r->schedule.heap_at == 0) {
        heap_add(d, r);
        return;
    }
    sift_up(d, r);
    sift_down(d, r);
}
