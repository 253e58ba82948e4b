/* Runs the real service as tercet-replicator does. All I/O of a killed replicator fails, so its
 * tasks end without any effect, and its memory can be checked for leaks. */
#include "sim/global/world.h"

#include <stdlib.h>

struct worker {
    struct replicator *replicator;
    struct task *task;
    struct global_task work;
};

bool replicator_runs(const struct replicator *p) {
    while (!p->dead && lasts(p->paused_until_ms))
        task_wait(p->paused_until_ms);
    return !p->dead;
}

void replicator_release(struct replicator *p) {
    if (--p->users > 0)
        return;
    global_service_free(p->service);
    free(p);
}

/* ---- the blocking environment */

static bool pause_task(void *user, uint64_t ms) {
    const struct worker *w = user;
    task_sleep(ms);
    return replicator_runs(w->replicator);
}

/* One direction of a call to the system group. */
static tc_err reach_records(struct worker *w) {
    const bool runs = pause_task(w, draw(0, mishap() && one_in(4) ? 2000 : 2));
    return runs && !lasts(w->replicator->region->records_down_until_ms) ? TC_OK : TC_EUNKNOWN;
}

static tc_err read_records(void *user, const char *kind, const char *first, const char *last,
                           struct tc_arena *arena, struct catalog_records *ret_records) {
    struct worker *w = user;
    const struct records *all = &w->replicator->region->now.records;
    const struct tc_slice wanted = tc_slice_str(kind);
    struct catalog_records found = {0};
    for (const struct system_record *r = all->at; r < all->at + all->count; r++) {
        if (!tc_slice_eq(r->kind, wanted) || tc_slice_cmp(r->name, tc_slice_str(first)) < 0 ||
            (last[0] != 0 && tc_slice_cmp(r->name, tc_slice_str(last)) > 0))
            continue;
        found.at = proto_arena_grow(arena, found.at, found.count, sizeof *r);
        found.at[found.count++] = *r;
    }
    *ret_records = found;
    return reach_records(w);
}

static tc_err write_record(void *user, const struct system_record *record, uint64_t expected) {
    struct worker *w = user;
    TC_TRY(reach_records(w));
    const tc_err err = records_put(w->replicator->region, *record, expected);
    TC_TRY(reach_records(w));
    return mishap() ? TC_EUNKNOWN : err;
}

static tc_err delete_record(void *user, const char *kind, struct tc_slice name, uint64_t expected) {
    return write_record(user, &(struct system_record){.kind = tc_slice_str(kind), .name = name},
                        expected);
}

static void suspend(void *user) {
    (void)user;
    task_wait(UINT64_MAX);
}

static void resume(void *user) {
    const struct worker *w = user;
    task_wake(w->task);
}

static struct global_task *begin_work(struct worker *w, struct replicator *p) {
    static const struct global_task_env env = {
        .suspend = suspend, .resume = resume, .pause = pause_task};
    *w = (struct worker){p,
                         task_self(),
                         {.service = p->service,
                          .env = &env,
                          .user = w,
                          .catalog = {read_records, write_record, delete_record, w}}};
    return &w->work;
}

static void end_work(struct worker *w, tc_err err) {
    if (err != TC_OK && !w->replicator->dead)
        trace(w->replicator->region, "error %s: %s", tc_err_name(err), w->work.problem);
    tc_arena_deinit(&w->work.arena);
}

/* ---- the rest of the environment */

static bool admits(void *user, const Tercet__Pb__TableDescriptor *d) {
    const struct replicator *p = user;
    (void)d;
    return !lasts(p->region->throttled_until_ms) || one_in(3);
}

static void report(void *user, const struct global_event *event) {
    const struct replicator *p = user;
    if (event->kind == GLOBAL_EVENT_NOTICE && !p->dead)
        trace(p->region, "notice: %s", event->text);
}

static void table_written(void *user, const Tercet__Pb__TableDescriptor *d) {
    (void)user, (void)d; /* table_administer polls */
}

static void wake_maintain(void *user) {
    struct replicator *p = user;
    p->has_work = true;
    task_wake(p->maintainer);
}

static void wake_tick(void *user) {
    const struct replicator *p = user;
    task_wake(p->ticker);
}

static uint64_t read_wall_ms(void *user) {
    const struct replicator *p = user;
    return wall_ms(p->region);
}

static uint64_t read_mono_ms(void *user) {
    (void)user;
    return task_now_ms();
}

static uint64_t read_random(void *user) {
    (void)user;
    return tc_prng_u64(&world.prng);
}

/* ---- the daemon's threads */

static void run_polls(void *arg) {
    for (struct worker w; replicator_runs(arg); task_sleep(GLOBAL_POLL_MS))
        end_work(&w, global_poll(begin_work(&w, arg)));
    replicator_release(arg);
}

static void run_ticks(void *arg) {
    struct replicator *p = arg;
    while (replicator_runs(p))
        task_wait(global_tick(p->service));
    p->ticker = NULL;
    replicator_release(p);
}

static void run_maintenance(void *arg) {
    struct replicator *p = arg;
    while (replicator_runs(p)) {
        struct worker w;
        uint64_t next_ms = 0;
        p->has_work = false;
        end_work(&w, global_maintain(begin_work(&w, p), &next_ms));
        task_wait(p->has_work ? 0 : next_ms);
    }
    p->maintainer = NULL;
    replicator_release(p);
}

void replicator_start(struct region *r, unsigned slot) {
    static const Tercet__Pb__ReplicatorRecord lease = TERCET__PB__REPLICATOR_RECORD__INIT;
    if (r->replicators[slot] != NULL || world.ending)
        return;
    struct replicator *p = r->replicators[slot] = malloc(sizeof *p);
    TC_ASSERT(p != NULL);
    const struct global_options options = {.region = r->name,
                                           .node = slot == 0 ? "first" : "second",
                                           .lease = &lease,
                                           .floor_interval_ms = world.floor_interval_ms,
                                           .memory_bytes = world.memory_bytes};
    const struct global_env env = {.call_group = network_call_group,
                                   .call_region = network_call_region,
                                   .admits = admits,
                                   .report = report,
                                   .table_written = table_written,
                                   .wake_maintain = wake_maintain,
                                   .wake_tick = wake_tick,
                                   .wall_ms = read_wall_ms,
                                   .mono_ms = read_mono_ms,
                                   .random = read_random,
                                   .user = p};
    *p = (struct replicator){.region = r, .users = 3};
    p->service = global_service_new(&options, &env);
    task_start(run_polls, p);
    p->ticker = task_start(run_ticks, p);
    p->maintainer = task_start(run_maintenance, p);
}

void replicator_kill(struct region *r, unsigned slot) {
    struct replicator *p = r->replicators[slot];
    if (p == NULL)
        return;
    r->replicators[slot] = NULL;
    p->dead = true;
    global_service_stop(p->service);
    wake_maintain(p);
    wake_tick(p);
}

/* ---- requests */

struct response {
    struct task *task; /* NULL once it has arrived */
    struct tc_arena *arena;
    Tercet__Pb__RegionReply *reply;
};

static void on_response(void *arg, tc_err err, const Tercet__Pb__RegionReply *reply) {
    struct response *response = arg;
    if (err == TC_OK)
        response->reply = proto_arena_copy(response->arena, &reply->base);
    task_wake(response->task);
    response->task = NULL;
}

static void serve(struct replicator *p, const char *from, const Tercet__Pb__RegionRequest *request,
                  struct response *response) {
    if (request->rows != NULL) {
        global_receive(p->service, from, request, on_response, response);
        while (response->task != NULL)
            task_wait(UINT64_MAX);
        return;
    }
    struct worker w;
    Tercet__Pb__RegionReply reply = TERCET__PB__REGION_REPLY__INIT;
    const tc_err err = global_serve(begin_work(&w, p), from, request, &reply);
    on_response(response, err, &reply);
    end_work(&w, err);
}

Tercet__Pb__RegionReply *replicator_serve(struct region *r, const char *from,
                                          const Tercet__Pb__RegionRequest *request,
                                          struct tc_arena *arena) {
    const bool slot = one_in(2);
    struct replicator *p = r->replicators[r->replicators[slot] != NULL ? slot : !slot];
    struct response response = {.task = task_self(), .arena = arena};
    if (p == NULL)
        return NULL;
    p->users++;
    if (replicator_runs(p))
        serve(p, from, request, &response);
    if (p->dead)
        response.reply = NULL;
    replicator_release(p);
    return response.reply;
}
