/* Reports the runner's readiness, statistics and status to the admin endpoint. */
#include "core/json/json.h"
#include "jobs/runner/runner_private.h"

enum {
    UNREACHABLE_MS = 10000, /* longer than an election in the system group */
    LISTED_MAX = 100,       /* waiting jobs in /status */
};

bool jobs_ready(struct job_runner *r, struct tc_buf *ret_why) {
    pthread_mutex_lock(&r->lock);
    bool ready = r->scanned_ms != 0 && jobs__mono_ms() < r->scanned_ms + UNREACHABLE_MS;
    tc_err err = r->scan_err;
    pthread_mutex_unlock(&r->lock);
    if (!ready)
        tc_buf_printf(ret_why,
                      "cannot read the job records from the system tables (%s); check --storage "
                      "and the storage nodes",
                      err != TC_OK ? tc_err_text(err) : "no response yet");
    return ready;
}

static const struct job *each_job(const struct job_runner *r, size_t *at) {
    struct tc_slice key;
    void *job;
    return tc_map_next(&r->queue.jobs, at, &key, &job) ? job : NULL;
}

static struct jobs_stats compute_stats(const struct job_runner *r) {
    struct jobs_stats stats = {.enabled = r->enabled};
    uint64_t now_ms = jobs__mono_ms();
    size_t at = 0;
    for (size_t i = 0; i < r->worker_count; i++)
        stats.running += r->workers[i]->began_ms != 0;
    stats.waiting = r->queue.jobs.count - stats.running;
    for (const struct job *job; (job = each_job(r, &at)) != NULL;) {
        uint64_t stalled_ms = job_stalled_ms(job, now_ms);
        stats.stalled_ms = stalled_ms > stats.stalled_ms ? stalled_ms : stats.stalled_ms;
    }
    return stats;
}

struct jobs_stats jobs_stats(struct job_runner *r) {
    pthread_mutex_lock(&r->lock);
    struct jobs_stats stats = compute_stats(r);
    pthread_mutex_unlock(&r->lock);
    return stats;
}

/* Append the job as a JSON object, without the closing brace. */
static void json_job(struct tc_buf *out, const struct job *job) {
    json_add_object(out, NULL);
    json_add_text(out, "kind", jobs__kinds[job->kind].name);
    json_add_text(out, "record", job->name);
    json_add_text(out, "table", job->step.table);
    json_add_text(out, "step", job->step.need == JOB_NEED_QUICK ? "quick" : "long");
    json_add_u64(out, "failures", job->failures);
    json_add_u64(out, "stalled_ms", job_stalled_ms(job, jobs__mono_ms()));
}

static void json_running(const struct job_runner *r, struct tc_buf *out) {
    for (size_t i = 0; i < r->worker_count; i++) {
        const struct jobs *j = r->workers[i];
        if (j->began_ms == 0)
            continue;
        json_job(out, j->job);
        json_add_u64(out, "began_ms", j->began_ms);
        json_close(out, "}");
    }
}

static bool is_running(const struct job_runner *r, const struct job *job) {
    for (size_t i = 0; job->running && i < r->worker_count; i++)
        if (r->workers[i]->job == job)
            return r->workers[i]->began_ms != 0;
    return false;
}

/* Failing jobs come first, so that the limit does not hide them. */
static void json_waiting(const struct job_runner *r, struct tc_buf *out) {
    size_t listed = 0;
    for (int failing = 1; failing >= 0; failing--) {
        size_t at = 0;
        for (const struct job *job; listed < LISTED_MAX && (job = each_job(r, &at)) != NULL;) {
            if ((job->failures > 0) != failing || is_running(r, job))
                continue;
            json_job(out, job);
            listed++;
            json_close(out, "}");
        }
    }
}

void jobs_status(struct job_runner *r, struct tc_buf *ret_json) {
    pthread_mutex_lock(&r->lock);
    json_begin(ret_json);
    json_add_u64(ret_json, "workers", r->queue.workers[JOB_NEED_LONG]);
    json_add_u64(ret_json, "waiting_count", compute_stats(r).waiting);
    json_add_array(ret_json, "running");
    json_running(r, ret_json);
    json_close(ret_json, "]");
    json_add_array(ret_json, "waiting");
    json_waiting(r, ret_json);
    json_close(ret_json, "]}");
    pthread_mutex_unlock(&r->lock);
}
