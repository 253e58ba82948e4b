/* Calls to groups and to other regions. One task waits for the response, and each copy of the
 * request travels in a task of its own, which may outlive the caller. */
#include "sim/global/world.h"

#include <stdlib.h>

enum {
    GROUP_DEADLINE_MS = 3000,
    HELD_BACK_MS_MAX = 20000,
    SCRIPT_POLL_MS = 100,
};

struct call {
    struct tc_arena arena;
    unsigned tasks;
    struct replicator *caller;
    struct task *waiter; /* NULL once the call has its outcome */
    struct region *from, *to;
    unsigned restores;
    bool replayed;
    uint64_t table_id, until_ms;
    const void *request, *reply;
    tc_err err;
    global_group_done *group_done; /* only one of the two is set */
    global_region_done *region_done;
    void *arg;
};

static void release(struct call *c) {
    if (--c->tasks > 0)
        return;
    tc_arena_deinit(&c->arena);
    free(c);
}

/* Return false if the message is lost. */
static bool travel(const struct region *from, const struct region *to) {
    const uint64_t usual_ms = from == to ? world.lan_ms : world.wan_ms;
    task_sleep(draw(1, mishap() ? (uint64_t)HELD_BACK_MS_MAX >> draw(0, 6) : usual_ms));
    return from == to || (!lasts(from->cut_until_ms[to->number]) && !mishap());
}

static tc_err serve(struct call *c, void **ret_reply) {
    if (c->group_done != NULL) {
        *ret_reply = proto_arena_new(&c->arena, &tercet__pb__group_reply__descriptor);
        return c->restores == c->to->restores
                   ? group_serve(c->to, c->table_id, c->request, *ret_reply, &c->arena)
                   : TC_ECLOSED;
    }
    const Tercet__Pb__RegionRequest *request = c->request;
    if (request->rows == NULL || !lasts(c->from->rows_cut_until_ms[c->to->number]))
        *ret_reply = replicator_serve(c->to, c->from->name, request, &c->arena);
    return *ret_reply != NULL ? TC_OK : TC_EUNKNOWN;
}

static void finish(struct call *c, tc_err err, const void *reply) {
    if (c->waiter == NULL)
        return;
    c->err = err;
    c->reply = reply;
    task_wake(c->waiter);
    c->waiter = NULL;
}

static void withhold(struct call *c) {
    finish(c, TC_ETIMEOUT, NULL);
    while (world.faulty && world.withholds != NULL)
        task_sleep(SCRIPT_POLL_MS);
}

static void deliver(void *arg) {
    struct call *c = arg;
    void *reply = NULL;
    if (world.faulty && world.withholds != NULL && c->group_done != NULL &&
        world.withholds(c->request))
        withhold(c);
    if (travel(c->from, c->to) && !world.ending) {
        const tc_err err = serve(c, &reply);
        if (travel(c->to, c->from))
            finish(c, err, reply);
    }
    if (!one_in(8)) /* otherwise the caller of a lost message waits for its deadline */
        finish(c, TC_ECLOSED, NULL);
    release(c);
}

/* A late duplicate does not keep the caller waiting, so it meets the most different state. */
static void deliver_late(void *arg) {
    task_sleep(draw(0, HELD_BACK_MS_MAX >> draw(0, 3)));
    if (world.faulty)
        deliver(arg);
    else
        release(arg);
}

static void deliver_after_script(void *arg) {
    while (world.faulty)
        task_sleep(SCRIPT_POLL_MS);
    deliver(arg);
}

static void await_response(void *arg) {
    struct call *c = arg;
    while (c->waiter != NULL && task_now_ms() < c->until_ms)
        task_wait(c->until_ms);
    finish(c, TC_ETIMEOUT, NULL);
    if (!replicator_runs(c->caller))
        c->err = TC_ECLOSED;
    if (c->group_done != NULL)
        c->group_done(c->arg, c->err, c->reply);
    else
        c->region_done(c->arg, c->err, c->reply);
    replicator_release(c->caller);
    release(c);
}

static void start(struct call call, const ProtobufCMessage *request, bool repeatable) {
    struct call *c = malloc(sizeof *c);
    TC_ASSERT(c != NULL && call.to != NULL);
    *c = call;
    c->arena.first_bytes = 960;
    c->from = c->caller->region;
    c->restores = c->to->restores;
    c->request = proto_arena_copy(&c->arena, request);
    c->caller->users++;
    c->tasks = 1;
    c->waiter = task_start(await_response, c);
    if (c->caller->dead)
        return;
    c->tasks++;
    task_start(deliver, c);
    if (repeatable && world.faulty && (c->replayed || draw(1, 1000) <= world.duplicate_permille)) {
        c->tasks++;
        task_start(c->replayed ? deliver_after_script : deliver_late, c);
    }
}

void network_call_group(void *user, uint64_t table_id, const Tercet__Pb__GroupRequest *request,
                        global_group_done *done, void *arg) {
    struct replicator *p = user;
    const struct call call = {.caller = p,
                              .to = p->region,
                              .table_id = table_id,
                              .replayed = world.replays_rows && request->apply != NULL,
                              .until_ms = task_now_ms() + GROUP_DEADLINE_MS,
                              .group_done = done,
                              .arg = arg};
    start(call, &request->base, request->control != NULL || request->apply != NULL);
}

void network_call_region(void *user, const char *region, const Tercet__Pb__RegionRequest *request,
                         uint32_t deadline_ms, global_region_done *done, void *arg) {
    struct call call = {
        .caller = user, .until_ms = task_now_ms() + deadline_ms, .region_done = done, .arg = arg};
    for (EACH_REGION(r))
        if (strcmp(r->name, region) == 0)
            call.to = r;
    world.rows_sent += request->rows != NULL ? request->rows->n_rows : 0;
    start(call, &request->base, request->rows != NULL || (request->sync != NULL && one_in(4)));
}
