/* Threads for computations that would hold up an event loop, such as rendering a page of items.
 *
 * Each job has an owner, which is usually a table. Waiting jobs start in the order of core/turns.
 * One owner occupies only some of the threads, so another's job usually starts at once, and the
 * kernel then alternates between them. A job therefore needs no code to pause, however large its
 * item is. The busiest thread's load shows how close an owner is to its limit, as `tercet status`
 * assumes.
 *
 * All functions are thread-safe. Jobs must not block.
 */
#ifndef TC_DAEMON_COMPUTE_COMPUTE_H
#define TC_DAEMON_COMPUTE_COMPUTE_H

#include "base/err.h"
#include "core/turns/turns.h"

enum {
    COMPUTE_BYTES_MIN = 8 << 10, /* less data is not worth the change of threads */
};

struct compute_pool;

/* Embedded in the caller's struct, which `run` may free. */
struct compute_job {
    void (*run)(struct compute_job *job, unsigned thread_index);
    uint64_t owner;
    size_t bytes;             /* the memory that it holds, unless another limit counts that */
    struct turns_entry entry; /* private */
};

struct compute_pool_config {
    unsigned thread_count;
    unsigned threads_per_owner;
    size_t bytes_max; /* of all waiting jobs */
    /* Called on the job's thread before and after each job. Set both or neither. */
    void (*job_begin)(void *user);
    void (*job_end)(void *user);
    void *user;
};

/*   Errors   TC_ENOMEM  a thread could not be started */
TC_MUST_USE tc_err compute_pool_start(const struct compute_pool_config *config,
                                      struct compute_pool **ret_pool);
/* Returns false if the pool is NULL, full or stopped. The caller then does the work itself, which
 * also slows down its input. */
TC_MUST_USE bool compute_pool_submit(struct compute_pool *p, struct compute_job *job);
/* Run the waiting jobs and end the threads. NULL is a no-op for both functions. */
void compute_pool_stop(struct compute_pool *p);
void compute_pool_free(struct compute_pool *p);

#endif
