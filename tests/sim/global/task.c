#include "sim/global/task.h"

#include "base/assert.h"
#include "sim/kit/context.h"
#include "sim/kit/heap.h"

#include <stdlib.h>

struct task {
    struct sim_context context;
    struct task *next_idle;
    void (*run)(void *arg);
    void *arg;
    uint64_t turn; /* the events of earlier turns are ignored */
};

static struct {
    struct sim_heap events; /* their times are in milliseconds */
    struct task *self, *idle;
    size_t busy;
    uint64_t now_ms;
} tasks;

struct task *task_self(void) {
    return tasks.self;
}

uint64_t task_now_ms(void) {
    return tasks.now_ms;
}

static void schedule(struct task *t, uint64_t at_ms) {
    sim_heap_push(&tasks.events, (struct sim_event){.at_ns = at_ms, .arg = t->turn, .data = t});
}

void task_wake(struct task *t) {
    if (t != NULL)
        schedule(t, tasks.now_ms);
}

void task_wait(uint64_t until_ms) {
    if (until_ms != UINT64_MAX)
        schedule(tasks.self, until_ms > tasks.now_ms ? until_ms : tasks.now_ms);
    sim_context_leave(&tasks.self->context, /* forever= */ false);
}

void task_sleep(uint64_t ms) {
    for (const uint64_t until_ms = tasks.now_ms + ms; tasks.now_ms < until_ms;)
        task_wait(until_ms);
}

/* A new stack takes several system calls, so a finished task waits for another function. */
static void serve(void) {
    for (struct task *t = tasks.self;; task_wait(UINT64_MAX)) {
        t->run(t->arg);
        t->turn++;
        t->next_idle = tasks.idle;
        tasks.idle = t;
        tasks.busy--;
    }
}

struct task *task_start(void (*run)(void *arg), void *arg) {
    struct task *t = tasks.idle;
    if (t == NULL) {
        t = calloc(1, sizeof *t);
        TC_ASSERT(t != NULL);
        sim_context_init(&t->context, serve);
    }
    tasks.idle = t->next_idle;
    tasks.busy++;
    t->run = run;
    t->arg = arg;
    task_wake(t);
    return t;
}

void task_run_all(void (*first)(void *arg)) {
    tasks.now_ms = 1;
    task_start(first, NULL);
    for (struct sim_event event; sim_heap_pop(&tasks.events, &event);) {
        tasks.self = event.data;
        if (event.arg != tasks.self->turn)
            continue;
        tasks.now_ms = event.at_ns;
        tasks.self->turn++;
        sim_context_enter(&tasks.self->context);
    }
    TC_ASSERT(tasks.busy == 0);
}
