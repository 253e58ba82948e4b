#include "jobs/queue/queue.h"

#include "base/alloc.h"
#include "base/assert.h"

#include <string.h>

struct key {
    uint8_t bytes[1 + JOB_NAME_BYTES_MAX];
};

static struct tc_slice key_of(struct key *key, uint8_t kind, struct tc_slice name) {
    TC_ASSERT(name.len > 0 && name.len <= JOB_NAME_BYTES_MAX);
    key->bytes[0] = kind;
    memcpy(key->bytes + 1, name.data, name.len);
    return tc_slice(key->bytes, 1 + name.len);
}

static struct job *iterate_jobs(const struct job_queue *q, size_t *at) {
    struct tc_slice key;
    void *job;
    return tc_map_next(&q->jobs, at, &key, &job) ? job : NULL;
}

static void remove_job(struct job_queue *q, struct job *job) {
    struct key key;
    (void)tc_map_del(&q->jobs, key_of(&key, job->kind, tc_slice_str(job->name)));
    free(job);
}

void job_queue_deinit(struct job_queue *q) {
    size_t at = 0;
    for (struct job *job; (job = iterate_jobs(q, &at)) != NULL;)
        free(job);
    tc_map_deinit(&q->jobs);
}

void job_queue_add(struct job_queue *q, uint8_t kind, struct tc_slice name,
                   const struct job_step *step, uint64_t now_ms) {
    struct key bytes;
    struct tc_slice key = key_of(&bytes, kind, name);
    struct job *known = tc_map_get(&q->jobs, key);
    if (known && !known->running && known->step.need == step->need)
        known->step.background = step->background;
    /* A name with a zero byte comes from a damaged record and cannot be read back. */
    if (step->need == JOB_NEED_NONE || memchr(name.data, 0, name.len) || known)
        return;
    struct job *job = tc_calloc(1, sizeof *job);
    *job = (struct job){.kind = kind, .step = *step, .due_ms = now_ms};
    memcpy(job->name, name.data, name.len);
    (void)tc_map_put(&q->jobs, key, job);
}

static uint64_t elapsed_ms(uint64_t then_ms, uint64_t now_ms) {
    return now_ms > then_ms ? now_ms - then_ms : 0;
}

static bool is_background(const struct job *job, uint64_t now_ms) {
    return job->step.background ||
           (job->failures > 0 && elapsed_ms(job->failing_ms, now_ms) >= JOB_QUEUE_FAILING_MS);
}

static bool is_before(const struct job *a, const struct job *b) {
    if (b == NULL)
        return true;
    return a->due_ms != b->due_ms ? a->due_ms < b->due_ms : strcmp(a->name, b->name) < 0;
}

struct job *job_queue_next(const struct job_queue *q, enum job_need need, uint64_t now_ms) {
    enum {
        FOREGROUND,
        BACKGROUND,
        LASTING,
        CLASSES
    };
    struct job *best[CLASSES] = {0};
    size_t at = 0, running[CLASSES] = {0};
    for (struct job *job; (job = iterate_jobs(q, &at)) != NULL;) {
        if (job->step.need != need)
            continue;
        size_t c = !is_background(job, now_ms) ? FOREGROUND
                   : job->step.lasting         ? LASTING
                                               : BACKGROUND;
        if (job->running)
            running[c]++;
        else if (job->due_ms <= now_ms && is_before(job, best[c]))
            best[c] = job;
    }
    const bool has_room = running[BACKGROUND] + running[LASTING] + 1 < q->workers[need];
    if (best[FOREGROUND])
        return best[FOREGROUND];
    if (best[BACKGROUND] && (has_room || running[BACKGROUND] == 0))
        return best[BACKGROUND];
    if (running[LASTING] == 0)
        return has_room || running[BACKGROUND] == 0 ? best[LASTING] : NULL;
    return has_room && running[LASTING] + 2 < q->workers[need] ? best[LASTING] : NULL;
}

void job_queue_start(struct job *job, uint64_t now_ms) {
    TC_ASSERT(!job->running);
    job->running = true;
    job->began_ms = job->active_ms = now_ms;
}

static uint64_t retry_delay_ms(const struct job *job, uint64_t now_ms) {
    uint64_t delay_ms = JOB_QUEUE_RETRY_MIN_MS + elapsed_ms(job->failing_ms, now_ms) / 4;
    uint64_t max_ms = job->step.need == JOB_NEED_QUICK ? JOB_QUEUE_RETRY_QUICK_MAX_MS
                                                       : JOB_QUEUE_RETRY_LONG_MAX_MS;
    return delay_ms < max_ms ? delay_ms : max_ms;
}

bool job_queue_finish(struct job_queue *q, struct job *job, enum job_outcome outcome,
                      const struct job_step *next, uint64_t now_ms) {
    TC_ASSERT(job->running);
    if (next->need == JOB_NEED_NONE) {
        remove_job(q, job);
        return false;
    }
    bool failed = outcome == JOB_ATTEMPTED && next->need == job->step.need;
    job->running = false;
    job->step = *next;
    if (!failed) {
        job->failures = 0;
        job->due_ms = now_ms + (outcome == JOB_LEASED ? JOB_QUEUE_LEASED_MS : 0);
        return false;
    }
    if (job->failures++ == 0)
        job->failing_ms = now_ms;
    job->due_ms = now_ms + retry_delay_ms(job, now_ms);
    return true;
}

void job_queue_drop_waiting(struct job_queue *q) {
    size_t at = 0;
    for (struct job *job; (job = iterate_jobs(q, &at)) != NULL;)
        if (!job->running)
            remove_job(q, job);
}

uint64_t job_stalled_ms(const struct job *job, uint64_t now_ms) {
    bool recovered = job->running && elapsed_ms(job->began_ms, now_ms) >= JOB_QUEUE_RECOVERED_MS;
    if (job->failures > 0 && !recovered)
        return elapsed_ms(job->failing_ms, now_ms);
    return job->running ? elapsed_ms(job->active_ms, now_ms) : 0;
}
