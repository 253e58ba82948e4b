#include "shell_runner.h"

#include "base/array.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "env/posix/millis.h"
#include "proto/bytes.h"
#include "shell_job.h"

#include <stdio.h>

enum {
    STOP_GRACE_MS = 2000,
    WAIT_MS_MAX = 4000,
};

struct runner {
    struct job_pool pool;
    void (*replan)(void *user);
    void *user;
    pthread_t thread;
    struct job **jobs; /* a job that starts to read or send moves to the end */
    size_t job_count;
    uint64_t unserved_since_ms; /* since when a job has lacked its lease; 0: none does */
    atomic_bool stopping;

    pthread_mutex_t lock; /* protects the fields below */
    struct tc_buf plan;
    bool has_plan;
    struct runner_state state;
};

static void apply_plan(struct runner *r, const struct tc_buf *plan) {
    struct trigger_shard *shards = trigger_shards(plan);
    const size_t count = trigger_shard_count(plan);
    bool unserved = false;
    for (size_t i = 0; i < r->job_count; i++) {
        struct trigger_task *t = &r->jobs[i]->task;
        struct trigger_shard *s =
            tc_search(&t->shard.key, shards, count, sizeof *s, trigger_key_compare);
        trigger_task_replan(t, s);
        unserved |= !t->holds_lease;
        if (s)
            s->verdict = TRIGGER_SKIP; /* it has a job */
    }
    TC_RESIZE(r->jobs, r->job_count + count + 1);
    for (size_t i = 0; i < count; i++)
        if (shards[i].verdict == TRIGGER_RUN) {
            r->jobs[r->job_count++] = job_new(&r->pool, &shards[i]);
            unserved |= r->unserved_since_ms != 0;
        }
    if (!unserved || r->unserved_since_ms == 0)
        r->unserved_since_ms = unserved ? posix_mono_ms() : 0;
}

static void take_plan(struct runner *r) {
    pthread_mutex_lock(&r->lock);
    struct tc_buf plan = r->plan;
    bool has_plan = r->has_plan;
    r->plan = (struct tc_buf){0};
    r->has_plan = false;
    pthread_mutex_unlock(&r->lock);
    if (has_plan)
        apply_plan(r, &plan);
    tc_buf_deinit(&plan);
}

static void remove_job(struct runner *r, size_t index) {
    r->job_count--;
    memmove(r->jobs + index, r->jobs + index + 1, (r->job_count - index) * sizeof *r->jobs);
}

/* Advance every job, in the order of how long it has waited. Returns when to do so again. */
static uint64_t advance_jobs(struct runner *r) {
    struct trigger_conditions c = {.now_ms = posix_mono_ms(), .wall_ms = posix_wall_ms()};
    struct runner_state state = {.age_ms =
                                     r->unserved_since_ms ? c.now_ms - r->unserved_since_ms : 0};
    uint64_t due_ms = c.now_ms + WAIT_MS_MAX;
    for (size_t i = 0, left = r->job_count; left > 0; left--) {
        struct job *j = r->jobs[i];
        const enum trigger_action before = j->task.in_flight;
        if (!job_advance(j, c)) {
            if (j->task.shard.lease.finished)
                r->replan(r->user);
            remove_job(r, i);
            job_free(j);
            due_ms = c.now_ms = posix_mono_ms(); /* others may wait for what it has freed */
            continue;
        }
        due_ms = min_u64(due_ms, trigger_task_due_ms(&j->task, c.now_ms));
        state.age_ms = max_u64(state.age_ms, trigger_task_age_ms(&j->task, &c));
        state.leases += j->task.holds_lease;
        if (j->task.in_flight == before) {
            i++;
        } else {
            remove_job(r, i);
            r->jobs[r->job_count++] = j;
        }
    }
    pthread_mutex_lock(&r->lock);
    r->state = state;
    pthread_mutex_unlock(&r->lock);
    return due_ms;
}

static void run_once(struct runner *r, uint64_t deadline_ms) {
    kafka_poll(&r->pool.kafka);
    const uint64_t now_ms = posix_mono_ms();
    for (size_t i = 0; i < r->job_count; i++)
        job_collect(r->jobs[i], now_ms);
    uint64_t due_ms = min_u64(advance_jobs(r), deadline_ms);
    http_poll(&r->pool.http, due_ms - min_u64(due_ms, posix_mono_ms()));
}

static void *run(void *user) {
    struct runner *r = user;
    pthread_setname_np(pthread_self(), "runner");
    while (!r->stopping) {
        take_plan(r);
        run_once(r, UINT64_MAX);
    }
    apply_plan(r, &(struct tc_buf){0});
    const uint64_t deadline_ms = posix_mono_ms() + STOP_GRACE_MS;
    while (r->job_count > 0 && posix_mono_ms() < deadline_ms)
        run_once(r, deadline_ms);
    while (r->job_count > 0)
        job_free(r->jobs[--r->job_count]);
    kafka_close(&r->pool.kafka);
    pthread_mutex_lock(&r->lock);
    r->state = (struct runner_state){.stopped = true};
    pthread_mutex_unlock(&r->lock);
    r->replan(r->user);
    return NULL;
}

static void release(struct runner *r) {
    http_deinit(&r->pool.http);
    tercet__pb__trigger_record__free_unpacked(r->pool.definition, NULL);
    pthread_mutex_destroy(&r->lock);
    tc_buf_deinit(&r->plan);
    free(r->jobs);
    free(r);
}

struct runner *runner_start(const struct runner_config *config) {
    struct runner *r = tc_calloc(1, sizeof *r);
    struct job_pool *p = &r->pool;
    r->replan = config->replan;
    r->user = config->user;
    p->context = config->context;
    snprintf(p->name, sizeof p->name, "%s", config->name);
    p->definition = (Tercet__Pb__TriggerRecord *)proto_dup(&config->definition->base);
    p->kafka = (struct kafka){
        .name = p->name, .definition = p->definition, .log = p->context->log, .http = &p->http};
    http_init(&p->http);
    pthread_mutex_init(&r->lock, NULL);
    if (pthread_create(&r->thread, NULL, run, r) == 0)
        return r;
    release(r);
    return NULL;
}

void runner_assign(struct runner *r, struct tc_buf *shards_take) {
    pthread_mutex_lock(&r->lock);
    tc_buf_deinit(&r->plan);
    r->plan = *shards_take;
    r->has_plan = true;
    pthread_mutex_unlock(&r->lock);
    *shards_take = (struct tc_buf){0};
    http_wake(&r->pool.http);
}

struct runner_state runner_state(struct runner *r) {
    pthread_mutex_lock(&r->lock);
    const struct runner_state state = r->state;
    pthread_mutex_unlock(&r->lock);
    return state;
}

void runner_stop(struct runner *r) {
    r->stopping = true;
    http_wake(&r->pool.http);
}

void runner_free(struct runner *r) {
    runner_stop(r);
    pthread_join(r->thread, NULL);
    release(r);
}
