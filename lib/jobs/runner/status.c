/* Reports the runner's readiness, statistics and status to the admin endpoint. */
#include "core/json/json.h"
#include "jobs/runner/runner_private.h"

#include <inttypes.h>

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
static void json_job(struct tc_buf *out, const struct job *job, bool first) {
    tc_buf_printf(out, "%s{\"kind\":\"%s\",\"record\":", first ? "" : ",",
                  jobs__kinds[job->kind].name);
    json_put_string(out, tc_slice_str(job->name));
    tc_buf_append_str(out, ",\"table\":");
    json_put_string(out, tc_slice_str(job->step.table));
    tc_buf_printf(out, ",\"step\":\"%s\",\"failures\":%" PRIu32 ",\"stalled_ms\":%" PRIu64,
                  job->step.need == JOB_NEED_QUICK ? "quick" : "long", job->failures,
                  job_stalled_ms(job, jobs__mono_ms()));
}

static void json_running(const struct job_runner *r, struct tc_buf *out) {
    size_t listed = 0;
    for (size_t i = 0; i < r->worker_count; i++) {
        const struct jobs *j = r->workers[i];
        if (j->began_ms == 0)
            continue;
        json_job(out, j->job, listed++ == 0);
        tc_buf_printf(out, ",\"began_ms\":%" PRIu64 "}", j->began_ms);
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
            json_job(out, job, listed++ == 0);
            tc_buf_append_u8(out, '}');
        }
    }
}

void jobs_status(struct job_runner *r, struct tc_buf *ret_json) {
    pthread_mutex_lock(&r->lock);
    tc_buf_printf(ret_json, "{\"workers\":%zu,\"waiting_count\":%" PRIu64 ",\"running\":[",
                  r->queue.workers[JOB_NEED_LONG], compute_stats(r).waiting);
    json_running(r, ret_json);
    tc_buf_append_str(ret_json, "],\"waiting\":[");
    json_waiting(r, ret_json);
    tc_buf_append_str(ret_json, "]}");
    pthread_mutex_unlock(&r->lock);
}
