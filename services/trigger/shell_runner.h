/* A runner is the thread of one trigger. It has its own connections and its own limits on memory
 * and requests, so a slow receiver cannot delay other triggers. The planner calls these functions.
 */
#ifndef TC_SERVICES_TRIGGER_SHELL_RUNNER_H
#define TC_SERVICES_TRIGGER_SHELL_RUNNER_H

#include "proto/trigger.pb-c.h"
#include "shell_context.h"

struct runner;

struct runner_config {
    struct context *context;
    const char *name;                            /* copied */
    const Tercet__Pb__TriggerRecord *definition; /* valid; copied */
    /* Called on the runner's thread when it has finished a shard or has stopped. */
    void (*replan)(void *user);
    void *user;
};

struct runner_state {
    uint64_t age_ms;
    size_t leases;
    bool stopped;
};

/* Returns NULL if the thread cannot be created. */
struct runner *runner_start(const struct runner_config *config);
/* Hand over the result of trigger_plan. */
void runner_assign(struct runner *r, struct tc_buf *shards_take);
struct runner_state runner_state(struct runner *r);
/* Let the batches in flight complete for a short time, release the leases and stop. Does not wait.
 */
void runner_stop(struct runner *r);
/* Stop the thread, wait for it, and free the runner. */
void runner_free(struct runner *r);

#endif
