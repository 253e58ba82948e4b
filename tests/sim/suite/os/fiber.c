/* Fibers, each with its own stack, and the scheduler that picks a ready one at random. */
#include "sim/suite/suite.h"

#include "base/assert.h"
#include "sim/kit/context.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    QUEUE_BITS = 12,
};

enum fiber_state {
    FIBER_READY,
    FIBER_RUNNING,
    FIBER_PARKED,
    FIBER_ENDED,
};

struct suite_fiber {
    struct tc_list link;   /* in its process */
    struct tc_list queued; /* while it is parked, in the queue of what it waits for */
    struct suite_proc *proc;
    char name[SUITE_FIBER_NAME_BYTES];
    enum fiber_state state;
    struct sim_context context;
    void *(*fn)(void *arg);
    void *arg;
    void *result;
    const void *on;  /* the address that it waits on */
    uint64_t parked; /* identifies this wait, so that the alarm of an earlier one is ignored */
    bool timed_out;
    struct suite_cpu cpu;
};

static struct {
    struct suite_fiber *self;
    uint64_t parkings;
    int tids;
    struct tc_list queues[1 << QUEUE_BITS]; /* of parked fibers, the longest waiting first */
} fibers;

struct suite_fiber *suite_fiber_self(void) {
    return fibers.self;
}

struct suite_proc *suite_fiber_proc(const struct suite_fiber *f) {
    return f->proc;
}

struct suite_cpu *suite_fiber_cpu(struct suite_fiber *f) {
    return &f->cpu;
}

uint64_t suite_fiber_starved_ns(const struct suite_proc *p, int tid) {
    for (struct tc_list *l = p->fibers.next; l != &p->fibers; l = l->next)
        if (TC_CONTAINER(l, struct suite_fiber, link)->cpu.tid == tid)
            return TC_CONTAINER(l, struct suite_fiber, link)->cpu.starved_ns;
    return 0;
}

/* ---- switching */

static void to_scheduler(struct suite_fiber *f) {
    sim_context_leave(&f->context, f->state == FIBER_ENDED);
}

static void fiber_main(void) {
    struct suite_fiber *f = fibers.self;
    f->result = f->fn(f->arg);
    f->state = FIBER_ENDED;
    suite_wake(f->proc, f, /* all= */ true);
    to_scheduler(f);
    TC_ASSERT(!"an ended fiber was resumed");
}

static void run_fiber(struct suite *s, struct suite_fiber *f) {
    f->state = FIBER_RUNNING;
    fibers.self = f;
    s->region = f->proc->region;
    s->switch_count++;
    sim_context_enter(&f->context);
    fibers.self = NULL;
}

/* ---- creation and destruction */

static void make_ready(struct suite_fiber *f) {
    tc_list_remove(&f->queued);
    f->state = FIBER_READY;
    f->on = NULL;
    tc_buf_append(&f->proc->suite->ready, &f, sizeof(struct suite_fiber *));
}

struct suite_fiber *suite_fiber_new(struct suite_proc *proc, const char *name,
                                    void *(*fn)(void *arg), void *arg) {
    struct suite_fiber *f = calloc(1, sizeof *f);
    TC_ASSERT(f != NULL);
    tc_list_init(&f->queued);
    f->proc = proc;
    f->fn = fn;
    f->arg = arg;
    f->cpu.tid = ++fibers.tids;
    snprintf(f->name, sizeof f->name, "%s", name);
    sim_context_init(&f->context, fiber_main);
    tc_list_push_back(&proc->fibers, &f->link);
    make_ready(f);
    return f;
}

/* The struct is not freed, because a pending alarm may still point to it. */
static void release_fiber(struct suite_fiber *f) {
    tc_list_remove(&f->link);
    sim_context_deinit(&f->context);
}

void *suite_fiber_join(struct suite_fiber *f) {
    while (f->state != FIBER_ENDED)
        (void)suite_park(f, UINT64_MAX);
    release_fiber(f);
    return f->result;
}

static void forget_ready(struct suite *s, const struct suite_proc *proc) {
    struct suite_fiber **at = (struct suite_fiber **)(void *)s->ready.data;
    size_t count = s->ready.len / sizeof(struct suite_fiber *), kept = 0;
    for (size_t i = 0; i < count; i++)
        if (at[i]->proc != proc)
            at[kept++] = at[i];
    s->ready.len = kept * sizeof(struct suite_fiber *);
}

void suite_fibers_drop(struct suite_proc *proc) {
    struct tc_list *l;
    forget_ready(proc->suite, proc);
    while ((l = tc_list_pop_front(&proc->fibers)) != NULL) {
        struct suite_fiber *f = TC_CONTAINER(l, struct suite_fiber, link);
        f->state = FIBER_ENDED;
        tc_list_remove(&f->queued);
        if (f != fibers.self)
            sim_context_deinit(&f->context);
    }
}

/* ---- waiting */

struct alarm {
    struct suite_fiber *fiber;
    uint64_t parked;
};

static void fire_alarm(struct suite *s, void *arg) {
    struct alarm *a = arg;
    (void)s;
    if (a->fiber->state == FIBER_PARKED && a->fiber->parked == a->parked) {
        a->fiber->timed_out = true;
        make_ready(a->fiber);
    }
    free(a);
}

/* Return the wait queue of an address. Several addresses may share a queue. */
static struct tc_list *queue_of(const void *on) {
    struct tc_list *queue =
        &fibers.queues[(uintptr_t)on * UINT64_C(0x9e3779b97f4a7c15) >> (64 - QUEUE_BITS)];
    if (queue->next == NULL)
        tc_list_init(queue);
    return queue;
}

bool suite_park(const void *on, uint64_t until_ns) {
    struct suite_fiber *f = fibers.self;
    TC_ASSERT(f != NULL);
    struct suite *s = f->proc->suite;
    f->state = FIBER_PARKED;
    f->on = on;
    f->parked = ++fibers.parkings;
    f->timed_out = false;
    if (on != NULL) /* NULL: the process has exited, and the fiber must never wake */
        tc_list_push_back(queue_of(on), &f->queued);
    if (until_ns != UINT64_MAX) {
        struct alarm *a = malloc(sizeof *a);
        TC_ASSERT(a != NULL);
        *a = (struct alarm){f, f->parked};
        suite_after(s, until_ns > s->now_ns ? until_ns - s->now_ns : 0, fire_alarm, a);
    }
    to_scheduler(f);
    return !f->timed_out;
}

void suite_sleep(uint64_t ns) {
    struct suite_fiber *f = fibers.self;
    (void)suite_park(f, f->proc->suite->now_ns + ns); /* only the timeout ends this wait */
}

void suite_wake(struct suite_proc *proc, const void *on, bool all) {
    struct tc_list *queue = queue_of(on);
    for (struct tc_list *l = queue->next; l != queue;) {
        struct suite_fiber *f = TC_CONTAINER(l, struct suite_fiber, queued);
        l = l->next;
        if (f->on != on || f->proc != proc)
            continue;
        make_ready(f);
        if (!all)
            return;
    }
}

/* ---- the scheduler */

/* Return a random ready fiber whose process is not paused, or NULL. */
static struct suite_fiber *pick_ready_fiber(struct suite *s) {
    struct suite_fiber **at = (struct suite_fiber **)(void *)s->ready.data;
    size_t count = s->ready.len / sizeof(struct suite_fiber *);
    size_t start = count > 1 ? tc_prng_below(&s->scheduler_prng, count) : 0;
    for (size_t i = 0; i < count; i++) {
        size_t k = (start + i) % count;
        struct suite_fiber *f = at[k];
        if (f->proc->paused_until_ns > s->now_ns)
            continue;
        memmove(&at[k], &at[k + 1], (count - k - 1) * sizeof(struct suite_fiber *));
        s->ready.len -= sizeof(struct suite_fiber *);
        return f;
    }
    return NULL;
}

static bool run_step(struct suite *s, uint64_t until_ns) {
    struct suite_fiber *f;
    while (!s->failed && (f = pick_ready_fiber(s)) != NULL)
        run_fiber(s, f);
    struct sim_event ev;
    if (s->failed || !sim_heap_pop(&s->heap, &ev))
        return false;
    if (ev.at_ns > until_ns) {
        sim_heap_push(&s->heap, ev);
        s->now_ns = until_ns;
        return false;
    }
    TC_ASSERT(ev.at_ns >= s->now_ns || s->skipped_ns > 0);
    if (ev.at_ns > s->now_ns)
        s->now_ns = ev.at_ns;
    s->event_count++;
    s->hash = (s->hash ^ ev.at_ns) * UINT64_C(0x100000001b3);
    s->region = ev.node;
    ((suite_fn)(uintptr_t)ev.arg)(s, ev.data);
    return true;
}

bool suite_step(struct suite *s, uint64_t until_ns) {
    const uint32_t region = s->region;
    const bool stepped = run_step(s, until_ns);
    s->region = region;
    return stepped;
}

bool suite_run_until(struct suite *s, uint64_t ns, bool (*holds)(struct suite *s)) {
    uint64_t until_ns = s->now_ns + ns;
    while (!holds(s) && suite_step(s, until_ns)) {
    }
    return !s->failed && holds(s);
}

void suite_run_for(struct suite *s, uint64_t ns) {
    uint64_t until_ns = s->now_ns + ns;
    while (suite_step(s, until_ns)) {
    }
}

void suite_skip(struct suite *s, uint64_t ns) {
    s->now_ns += ns;
    s->skipped_ns += ns;
}

void suite_after(struct suite *s, uint64_t delay_ns, suite_fn fn, void *arg) {
    struct sim_event ev = {.at_ns = s->now_ns + delay_ns,
                           .node = s->region,
                           .arg = (uint64_t)(uintptr_t)fn,
                           .data = arg};
    sim_heap_push(&s->heap, ev);
}
