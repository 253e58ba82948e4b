/* A periodic task: a thread that alternates between a function and a pause until its stop token is
 * stopped. A thread that must also react to messages is a worker (daemon/worker.h). */
#ifndef TC_DAEMON_PERIODIC_H
#define TC_DAEMON_PERIODIC_H

#include "base/err.h"
#include "daemon/stop_token.h"

struct daemon_periodic;

struct daemon_periodic_config {
    const char *name;            /* at most 15 bytes; if NULL, the thread inherits its name */
    uint64_t (*run)(void *user); /* returns the next pause, in milliseconds */
    void *user;
    uint64_t first_pause_ms; /* if 0, `run` is called at least once */
    bool is_aligned;         /* a pause ends at the next multiple of its length (base/period.h) */
    struct stop_token *stop_token; /* the one that `run` waits on; may be NULL */
};

/* Returns TC_EUNAVAILABLE if the thread cannot be created. */
TC_MUST_USE tc_err daemon_periodic_start(const struct daemon_periodic_config *config,
                                         struct daemon_periodic **ret_task);
/* Stop the token, wait for `run` to return and free the task. NULL is a no-op. */
void daemon_periodic_stop(struct daemon_periodic *t);

#endif
