/* The queue of jobs that one process knows to be unfinished. It decides which job runs next.
 *
 * Quick jobs and long jobs have separate workers, so neither kind waits for the other. A job is a
 * background job if no client waits for it, or if it has been failing for JOB_QUEUE_FAILING_MS.
 * Within each kind, background jobs have the lowest priority and never occupy all workers, unless
 * that kind has only one worker. The delay before a failed job is retried is a quarter of the time
 * for which the job has been failing.
 *
 * Lasting background jobs leave one more worker free, so that they cannot starve the other
 * background jobs. With only two workers, a background job may take the last one instead.
 *
 * This module is pure, except that it allocates heap memory. The caller passes in the current time
 * and provides the locking.
 */
#ifndef TC_JOBS_QUEUE_QUEUE_H
#define TC_JOBS_QUEUE_QUEUE_H

#include "base/map.h"
#include "core/item/api_limits.h"
#include "core/plan/lease.h"

enum {
    JOB_NAME_BYTES_MAX = API_NAME_BYTES_MAX,
    JOB_QUEUE_RETRY_MIN_MS = 100,
    JOB_QUEUE_RETRY_QUICK_MAX_MS = 5000,
    JOB_QUEUE_RETRY_LONG_MAX_MS = 60000,
    JOB_QUEUE_FAILING_MS = 10000,
    JOB_QUEUE_LEASED_MS = 500,       /* poll interval for a job that another process runs */
    JOB_QUEUE_RECOVERED_MS = 600000, /* an attempt that lasts this long is no longer failing */
};

/* The next step that a record needs. */
enum job_need {
    JOB_NEED_NONE,
    JOB_NEED_QUICK, /* reads no table data; its only effect is a conditional write of a record */
    JOB_NEED_LONG,  /* runs under a lease */
};

struct job_step {
    enum job_need need;
    bool background;                    /* no client waits for it */
    bool lasting;                       /* it may run for days */
    char table[JOB_NAME_BYTES_MAX + 1]; /* for status pages and logs */
};

struct job {
    uint8_t kind; /* the caller's number for the kind of record */
    char name[JOB_NAME_BYTES_MAX + 1];
    struct job_step step;
    bool running;
    uint32_t failures;       /* consecutive attempts that did not finish the step */
    uint64_t due_ms;         /* earliest start of the next attempt */
    uint64_t failing_ms;     /* when the first of these failures happened */
    uint64_t began_ms;       /* start of the running attempt */
    uint64_t active_ms;      /* when the attempt last made progress; the caller updates this */
    struct plan_lease watch; /* observed lease of another process; owned by the job's worker */
};

enum job_outcome {
    JOB_ATTEMPTED, /* the step ran, or its record could not be read */
    JOB_LEASED,    /* another process holds the lease */
};

/* A zeroed struct with the worker counts set is an empty queue. */
struct job_queue {
    struct tc_map jobs;
    size_t workers[JOB_NEED_LONG + 1]; /* by need */
};

void job_queue_deinit(struct job_queue *q);
/* Add a job, or update the priority of a waiting one. `name` has 1 to JOB_NAME_BYTES_MAX bytes. */
void job_queue_add(struct job_queue *q, uint8_t kind, struct tc_slice name,
                   const struct job_step *step, uint64_t now_ms);
/* Return the job that a free worker should run now, or NULL. */
struct job *job_queue_next(const struct job_queue *q, enum job_need need, uint64_t now_ms);
/* Mark the job as running. It stays valid until job_queue_finish. */
void job_queue_start(struct job *job, uint64_t now_ms);
/* End an attempt. `next` is the step that the job's record now calls for. If that is JOB_NEED_NONE,
 * the job is freed. Returns true if the attempt counts as a failure, because the same step still
 * has to be run. */
bool job_queue_finish(struct job_queue *q, struct job *job, enum job_outcome outcome,
                      const struct job_step *next, uint64_t now_ms);
/* Forget every job that is not running. */
void job_queue_drop_waiting(struct job_queue *q);
/* Return how long the job has been failing, or running without progress. */
uint64_t job_stalled_ms(const struct job *job, uint64_t now_ms);

#endif
