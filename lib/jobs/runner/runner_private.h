/* The state that the job threads of one process share, and the scheduling functions. The individual
 * jobs need only jobs_private.h. */
#ifndef TC_JOBS_RUNNER_RUNNER_PRIVATE_H
#define TC_JOBS_RUNNER_RUNNER_PRIVATE_H

#include "jobs/runner/jobs_private.h"

#define JOBS_ARENA_BYTES ((size_t)256 << 20) /* for the records of one read */

enum job_kind {
    JOB_KIND_BACKUP,
    JOB_KIND_RESTORE,
    JOB_KIND_EXPORT,
    JOB_KIND_IMPORT,
    JOB_KIND_BULK,
    JOB_KINDS, /* that have records */
    JOB_KIND_COPY = JOB_KINDS,
};

struct copy_state {
    uint64_t started_ms; /* monotonic; 0: no copier runs */
    uint64_t point_ms;   /* the copy's restore point; 0: none is known */
    bool is_failing;
};

struct job_runner {
    struct jobs_config config;
    struct jobs *scanner, *keeper;
    struct jobs *scheduler; /* may be NULL */
    struct jobs *copier;    /* may be NULL; otherwise the last worker, which runs only copy_job */
    struct jobs *workers[JOBS_QUICK_WORKERS + JOBS_WORKERS_MAX + 1];
    size_t worker_count;

    pthread_mutex_t lock; /* guards what follows, and the job and lease of each worker */
    pthread_cond_t work[JOB_NEED_LONG + 1]; /* signaled when a job is due; one per job_need */
    struct job_queue queue;
    struct job copy_job; /* not in the queue */
    struct copy_state copy;
    bool stopping;
    bool enabled;
    uint64_t scanned_ms;    /* time of the last scan without a failed read; 0: none */
    tc_err scan_err;        /* result of the last scan */
    struct plan_lease gate; /* last seen state of the global lease (see lease.c) */
    uint64_t gate_shut_ms;  /* no long job starts before this time */
};

/* ---- worker.c */

/* Create the state of one thread. If `number` > 0, the thread is a worker and gets an archive
 * connection and a scratch directory. Errors: those of jobs_start. */
TC_MUST_USE tc_err jobs__new(struct job_runner *r, enum job_need serves, size_t number,
                             struct jobs **ret);
/* Close the connections. Call it before RPC stops. */
void jobs__disconnect(struct jobs *j);
void jobs__free(struct jobs *j); /* NULL is a no-op */
/* Make j->catalog usable, and refresh the list of storage nodes every few seconds. */
TC_MUST_USE tc_err jobs__connect(struct jobs *j);
/* Run one attempt of `j->job`, and set `*ret_next` to the step that the job's record needs next. */
enum job_outcome jobs__attempt(struct jobs *j, struct job_step *ret_next);

/* ---- runner.c */

/* Wake one worker for quick jobs and one for long jobs, in each case only if such a job is due. The
 * caller holds the lock. */
void jobs__wake(struct job_runner *r);
/* Report that the worker's attempt has passed its lease check and begins its work. */
void jobs__report_start(struct jobs *j, bool takeover);

/* ---- kinds.c */

struct job_kind_info {
    const char *name;
    const char *record_kind;
    const ProtobufCMessageDescriptor *type;
};

extern const struct job_kind_info jobs__kinds[JOB_KIND_COPY + 1];

/* Decode a record. Return NULL if it is damaged. */
ProtobufCMessage *jobs__unpack(enum job_kind kind, struct tc_slice data);
/* Return the step that the record needs. If `message` is NULL, no step is needed. */
struct job_step jobs__step(enum job_kind kind, const ProtobufCMessage *message, uint64_t now_ms);
/* Run the step that the record needs. Afterwards, the record shows whether the step succeeded. */
void jobs__run(struct jobs *j, enum job_kind kind, struct job_record *r, ProtobufCMessage *message);

/* ---- scan.c */

void *jobs__scan_thread(void *scanner);

/* ---- scheduler.c */

void *jobs__scheduler_thread(void *scheduler);

/* ---- copier.c */

void *jobs__copier_thread(void *copier);

/* ---- lease.c */

/* Take the lease of j->job. Errors: TC_EBUSY (another process has it), those of the catalog. */
TC_MUST_USE tc_err jobs__lease_take(struct jobs *j, bool *ret_takeover);
void jobs__lease_release(struct jobs *j);
void *jobs__keeper_thread(void *keeper);

#endif
