/* Runs the backups, restores, exports, imports and bulk operations that routers record in the
 * system tables (proto/recovery.proto, bulk.proto, and TableSource in table.proto).
 *
 * Any number of processes may run jobs. A job lease selects the worker for each long job, but
 * correctness does not depend on it. Every record write is conditional, and a worker that starts a
 * restore, export or import first increments the version of its record, which fences earlier
 * workers. An interrupted job starts again from the beginning, except that a bulk operation resumes
 * from its checkpoint. See docs/internals/protocols/jobs.md.
 *
 * One thread scans for jobs and another renews leases. JOBS_QUICK_WORKERS threads run quick steps,
 * and `options.workers` threads run long steps. Backup schedules and the off-site copy each have a
 * thread if they are configured. The functions below may be called from any thread.
 */
#ifndef TC_JOBS_RUNNER_JOBS_H
#define TC_JOBS_RUNNER_JOBS_H

#include "daemon/archive/archive.h"
#include "daemon/log.h"
#include "daemon/metrics.h"
#include "daemon/options.h"
#include "jobs/schedule/schedule.h"
#include "rpc/rpc.h"

enum {
    JOBS_QUICK_WORKERS = 3,
    JOBS_WORKERS_MAX = 64,
};

struct jobs_options {
    const struct daemon_addrs *storage;
    struct daemon_archive *archive; /* its URL is empty if none is configured */
    const char *buckets;            /* URL; if empty, jobs_config.dir/buckets is used */
    const char *allowed_buckets;    /* names separated by commas, or "*" */
    uint64_t workers;               /* for long jobs, 1 to JOBS_WORKERS_MAX */
    uint64_t apply_wait_ms;
    uint64_t archive_wait_ms;
    const struct backup_schedules *schedules; /* NULL: none */
    const char *copy_url;                     /* of the off-site copy; NULL: none */
    uint64_t copy_interval_ms;
    uint64_t copy_prune_interval_ms;    /* 0: never */
    const struct crypto_root *root_key; /* for the copy; may be NULL */
};

enum jobs_role {
    JOBS_REGISTERED, /* records in the system tables that the cluster has a tercet-backup */
    JOBS_FALLBACK,   /* starts jobs only while that record does not exist */
    JOBS_ALWAYS,     /* runs jobs and does not register */
};

enum jobs_event_type {
    JOBS_STARTED,
    JOBS_FINISHED, /* the attempt completed its step, possibly by recording a permanent failure */
    JOBS_FAILED,   /* the step will be retried */
};

struct jobs_event {
    enum jobs_event_type type;
    const char *kind;    /* "backup", "restore", "export", "import" or "bulk"; static */
    bool takeover;       /* the attempt took over an expired lease */
    bool restore_failed; /* the attempt ended a restore with a permanent failure */
    /* The oldest attempt that is running after this event. `kind` is "" if there is none. */
    struct {
        const char *kind;
        const char *table;
        uint64_t began_ms; /* wall clock */
    } oldest;
};

/* Everything that the pointers refer to must outlive the runner. */
struct jobs_config {
    struct rpc *rpc;
    struct daemon_log *log;
    const struct jobs_options *options;
    enum jobs_role role;
    const char *dir;  /* must exist; each worker gets a scratch directory below it */
    const char *node; /* name of this daemon */
    /* Gauge families of backup/metrics.h, which are required with options->schedules. */
    struct daemon_metric *schedule_overdue, *schedule_unmatched;
    /* Called with the runner's lock held, so it must not call the runner. */
    void (*observe)(void *user, const struct jobs_event *event);
    void *user;
};

struct jobs_stats {
    bool enabled; /* this process starts jobs */
    uint64_t running;
    uint64_t waiting;    /* includes jobs that another process runs */
    uint64_t stalled_ms; /* the longest time that a job has made no progress here */
};

/* All fields are zero if no off-site copy is configured. */
struct jobs_copy_stats {
    bool is_failing;
    bool has_point;
    uint64_t age_ms; /* of the copy's restore point; without one, the time since the start */
    uint64_t overdue_ms;
};

struct job_runner;

/* Return false and append the reason if --buckets or --allowed-buckets is not valid. */
bool jobs_check_buckets(const char *buckets, const char *allowed, struct tc_buf *ret_problem);

/* Start the job threads.
 * Errors: TC_EINVAL (invalid archive URL), TC_EIO (cannot set up the scratch directory),
 * TC_EUNAVAILABLE (cannot create a thread). */
TC_MUST_USE tc_err jobs_start(const struct jobs_config *config, struct job_runner **ret_runner);
/* jobs_halt signals the threads to stop, jobs_stop waits for them, and jobs_free frees a stopped
 * runner. All three do nothing if `r` is NULL. The remaining functions may be called until
 * jobs_free. */
void jobs_halt(struct job_runner *r);
void jobs_stop(struct job_runner *r);
void jobs_free(struct job_runner *r);

/* Return false and append the reason if the runner cannot reach the system tables. */
bool jobs_ready(struct job_runner *r, struct tc_buf *ret_why);
struct jobs_stats jobs_stats(struct job_runner *r);
struct jobs_copy_stats jobs_copy_stats(struct job_runner *r);
/* Append the JSON object of /status. */
void jobs_status(struct job_runner *r, struct tc_buf *ret_json);

#endif
