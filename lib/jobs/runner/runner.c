/* Starts and stops the job threads of one process, and hands jobs to workers. */
#include "base/alloc.h"
#include "base/assert.h"
#include "jobs/runner/runner_private.h"

/* ---- events */

static void emit_event(struct job_runner *r, struct jobs_event event) {
    const struct jobs *oldest = NULL;
    for (size_t i = 0; i < r->worker_count; i++) {
        const struct jobs *j = r->workers[i];
        if (j->began_ms != 0 && (oldest == NULL || j->began_ms < oldest->began_ms))
            oldest = j;
    }
    event.oldest.kind = oldest ? jobs__kinds[oldest->job->kind].name : "";
    event.oldest.table = oldest ? oldest->job->step.table : "";
    event.oldest.began_ms = oldest ? oldest->began_ms : 0;
    r->config.observe(r->config.user, &event);
}

void jobs__report_start(struct jobs *j, bool takeover) {
    pthread_mutex_lock(&j->runner->lock);
    j->began_ms = jobs__now_ms(j);
    emit_event(j->runner, (struct jobs_event){.type = JOBS_STARTED,
                                              .kind = jobs__kinds[j->job->kind].name,
                                              .takeover = takeover});
    pthread_mutex_unlock(&j->runner->lock);
}

/* ---- workers */

static struct job *next_job(const struct job_runner *r, enum job_need need) {
    uint64_t now_ms = jobs__mono_ms();
    if (!r->enabled || (need == JOB_NEED_LONG && now_ms < r->gate_shut_ms))
        return NULL;
    return job_queue_next(&r->queue, need, now_ms);
}

void jobs__wake(struct job_runner *r) {
    if (next_job(r, JOB_NEED_QUICK))
        pthread_cond_signal(&r->work[JOB_NEED_QUICK]);
    if (next_job(r, JOB_NEED_LONG))
        pthread_cond_signal(&r->work[JOB_NEED_LONG]);
}

static void finish_attempt(struct jobs *j, enum job_outcome outcome, const struct job_step *next) {
    struct job_runner *r = j->runner;
    const char *kind = jobs__kinds[j->job->kind].name;
    bool announced = j->began_ms != 0;
    bool failed = job_queue_finish(&r->queue, j->job, outcome, next, jobs__mono_ms());
    j->job = NULL;
    j->began_ms = 0;
    if (announced)
        emit_event(r, (struct jobs_event){.type = failed ? JOBS_FAILED : JOBS_FINISHED,
                                          .kind = kind,
                                          .restore_failed = j->restore_failed});
    j->restore_failed = false;
}

static void *worker_thread(void *user) {
    struct jobs *j = user;
    struct job_runner *r = j->runner;
    pthread_mutex_lock(&r->lock);
    while (!r->stopping) {
        j->job = next_job(r, j->serves);
        if (j->job)
            job_queue_start(j->job, jobs__mono_ms());
        jobs__wake(r);
        if (j->job == NULL) {
            pthread_cond_wait(&r->work[j->serves], &r->lock);
            continue;
        }
        struct job_step next;
        pthread_mutex_unlock(&r->lock);
        enum job_outcome outcome = jobs__attempt(j, &next);
        pthread_mutex_lock(&r->lock);
        finish_attempt(j, outcome, &next);
    }
    pthread_mutex_unlock(&r->lock);
    return NULL;
}

/* ---- starting and stopping */

static tc_err create_copier(struct job_runner *r) {
    TC_TRY(jobs__new(r, JOB_NEED_LONG, r->worker_count + 1, &r->copier));
    r->copy_job = (struct job){.kind = JOB_KIND_COPY, .name = "archive", .step.table = "*"};
    r->copier->job = &r->copy_job;
    r->workers[r->worker_count++] = r->copier;
    return TC_OK;
}

static tc_err create_all(struct job_runner *r) {
    TC_TRY(jobs__new(r, JOB_NEED_NONE, 0, &r->scanner));
    TC_TRY(jobs__new(r, JOB_NEED_NONE, 0, &r->keeper));
    for (size_t i = 0; i < JOBS_QUICK_WORKERS + r->config.options->workers; i++) {
        enum job_need serves = i < JOBS_QUICK_WORKERS ? JOB_NEED_QUICK : JOB_NEED_LONG;
        TC_TRY(jobs__new(r, serves, i + 1, &r->workers[i]));
        r->worker_count++;
        r->queue.workers[serves]++;
    }
    if (r->config.options->schedules)
        TC_TRY(jobs__new(r, JOB_NEED_NONE, 0, &r->scheduler));
    return r->config.options->copy_url ? create_copier(r) : TC_OK;
}

static tc_err start_thread(struct jobs *j, void *(*run)(void *)) {
    j->started = pthread_create(&j->thread, NULL, run, j) == 0;
    return j->started ? TC_OK : TC_EUNAVAILABLE;
}

static tc_err start_all(struct job_runner *r) {
    for (size_t i = 0; i < r->worker_count; i++)
        TC_TRY(start_thread(r->workers[i],
                            r->workers[i] == r->copier ? jobs__copier_thread : worker_thread));
    if (r->scheduler)
        TC_TRY(start_thread(r->scheduler, jobs__scheduler_thread));
    TC_TRY(start_thread(r->keeper, jobs__keeper_thread));
    return start_thread(r->scanner, jobs__scan_thread);
}

tc_err jobs_start(const struct jobs_config *config, struct job_runner **ret_runner) {
    TC_ASSERT(config->options->workers > 0 && config->options->workers <= JOBS_WORKERS_MAX);
    struct job_runner *r = tc_calloc(1, sizeof *r);
    r->config = *config;
    pthread_mutex_init(&r->lock, NULL);
    pthread_cond_init(&r->work[JOB_NEED_QUICK], NULL);
    pthread_cond_init(&r->work[JOB_NEED_LONG], NULL);
    tc_err err = create_all(r);
    if (err == TC_OK)
        err = start_all(r);
    if (err != TC_OK) {
        jobs_stop(r);
        jobs_free(r);
        return err;
    }
    *ret_runner = r;
    return TC_OK;
}

static void for_each_thread(struct job_runner *r, void (*visit)(struct jobs *j)) {
    for (size_t i = 0; i < r->worker_count; i++)
        visit(r->workers[i]);
    if (r->scheduler)
        visit(r->scheduler);
    if (r->keeper)
        visit(r->keeper);
    if (r->scanner)
        visit(r->scanner);
}

static void interrupt_thread(struct jobs *j) {
    stop_token_stop(j->stop_token);
}

void jobs_halt(struct job_runner *r) {
    if (r == NULL)
        return;
    pthread_mutex_lock(&r->lock);
    r->stopping = true;
    pthread_cond_broadcast(&r->work[JOB_NEED_QUICK]);
    pthread_cond_broadcast(&r->work[JOB_NEED_LONG]);
    pthread_mutex_unlock(&r->lock);
    for_each_thread(r, interrupt_thread);
}

static void join_thread(struct jobs *j) {
    if (j->started)
        pthread_join(j->thread, NULL);
    j->started = false;
    jobs__disconnect(j);
}

void jobs_stop(struct job_runner *r) {
    jobs_halt(r);
    if (r)
        for_each_thread(r, join_thread);
}

void jobs_free(struct job_runner *r) {
    if (r == NULL)
        return;
    for_each_thread(r, jobs__free);
    job_queue_deinit(&r->queue);
    pthread_cond_destroy(&r->work[JOB_NEED_QUICK]);
    pthread_cond_destroy(&r->work[JOB_NEED_LONG]);
    pthread_mutex_destroy(&r->lock);
    free(r);
}
