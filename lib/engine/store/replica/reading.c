#include "engine/store/replica/reading.h"

#include "base/assert.h"

#include <stdlib.h>

struct store_suspended {
    struct store_waiter waiter;
    struct tc_list link; /* in store_reading.suspended while no attempt is running */
    struct replica *r;
    enum store_task task;
    uint64_t deadline_ns; /* 0: not suspended since its last progress */
};

static void on_ready(struct store *s, struct store_waiter *w) {
    const struct store_suspended *t = TC_CONTAINER(w, struct store_suspended, waiter);
    s->hooks->task_ready(t->r, t->task);
}

/* Most attempts read nothing from the disk, so one spare state serves them all. */
static struct store_suspended *suspended_new(struct replica *r, enum store_task task) {
    struct store_reading *all = &r->store->reading;
    struct store_suspended *t = all->spare ? all->spare : malloc(sizeof *t);
    TC_ASSERT(t != NULL);
    all->spare = NULL;
    *t = (struct store_suspended){.waiter.ready = on_ready, .r = r, .task = task};
    tc_list_init(&t->link);
    btree_waiter_init(&t->waiter.base);
    t->waiter.base.share = r->desc->partition->table_id;
    t->waiter.base.urgent = task == STORE_TASK_APPLY;
    t->waiter.base.ahead = task == STORE_TASK_APPLY ? 0 : STORE_AHEAD_PAGES;
    return t;
}

static void suspended_free(struct store_suspended *t) {
    struct store_reading *all = &t->r->store->reading;
    if (t->r->data.tasks[t->task] == t)
        t->r->data.tasks[t->task] = NULL;
    tc_list_remove(&t->link);
    btree_waiter_reset(&t->waiter.base);
    if (all->spare)
        free(t);
    else
        all->spare = t;
}

bool store__task_waits(const struct replica *r, enum store_task task) {
    return r->data.tasks[task] && btree_waiter_is_waiting(&r->data.tasks[task]->waiter.base);
}

struct store_attempt store__task_begin(struct replica *r, enum store_task task) {
    struct store_suspended *t = r->data.tasks[task] ? r->data.tasks[task] : suspended_new(r, task);
    r->data.tasks[task] = NULL;
    tc_list_remove(&t->link);
    t->waiter.base.missed = false;
    return (struct store_attempt){.r = r,
                                  .task = task,
                                  .state = t,
                                  .outer = btree_pool_set_waiter(r->store->trees, &t->waiter.base)};
}

void store__task_progress(const struct store_attempt *a) {
    btree_waiter_unpin(&a->state->waiter.base);
    a->state->deadline_ns = 0;
}

bool store__task_end(const struct store_attempt *a) {
    struct store *s = a->r->store;
    struct store_suspended *t = a->state;
    bool missed = t->waiter.base.missed;
    (void)btree_pool_set_waiter(s->trees, a->outer);
    if (!missed || a->r->data.tasks[a->task]) { /* a nested attempt may be suspended already */
        suspended_free(t);
        return missed;
    }
    if (t->deadline_ns == 0)
        t->deadline_ns = store__now_ns(s) + (uint64_t)STORE_TASK_PATIENCE_MS * STORE_MS_NS;
    a->r->data.tasks[a->task] = t;
    tc_list_push_back(&s->reading.suspended, &t->link);
    return true;
}

tc_err store__tree_load(struct replica *r, struct lsm *tree) {
    if (store__task_waits(r, STORE_TASK_LOAD))
        return TC_EPENDING;
    struct store_attempt a = store__task_begin(r, STORE_TASK_LOAD);
    tc_err err = lsm_reload(tree);
    (void)store__task_end(&a);
    return err;
}

/* The list is ordered by the last attempt, so a task can be late by one more period at most. */
void store__tasks_expire(struct store *s, uint64_t now_ns) {
    while (!tc_list_empty(&s->reading.suspended)) {
        struct store_suspended *t =
            TC_CONTAINER(s->reading.suspended.next, struct store_suspended, link);
        if (now_ns < t->deadline_ns)
            return;
        suspended_free(t);
    }
}

void store__tasks_free(struct replica *r) {
    for (size_t i = 0; i < STORE_TASK_COUNT; i++)
        if (r->data.tasks[i])
            suspended_free(r->data.tasks[i]);
}
