/* The replication service: keeps this region's replicas of global tables in step with the other
 * regions (docs/internals/protocols/global.md). It keeps only caches, and any number of instances
 * may run. replicator/global/env.h has the locking rule.
 *
 * A function that takes a task may block. If it fails, it describes the cause in task->problem. */
#ifndef TC_REPLICATOR_GLOBAL_SERVICE_H
#define TC_REPLICATOR_GLOBAL_SERVICE_H

#include "replicator/global/env.h"

enum {
    GLOBAL_POLL_MS = 2000,  /* between two calls of global_poll */
    GLOBAL_LEASE_MS = 8000, /* until the other instances take over the work of a silent one */
};

/* The pointers are borrowed. */
struct global_options {
    const char *region;
    const char *node;
    const Tercet__Pb__ReplicatorRecord *lease; /* may change between calls */
    uint64_t floor_interval_ms;
    uint64_t memory_bytes; /* for rows in flight */
    /* The account quotas, as the routers have them. If tables_max is 0, none is checked. */
    uint64_t tables_max, table_units_max, account_units_max;
    const char *kms_key_names; /* see schema/kms_key.h; may be NULL */
};

/* The caller sets the first three fields, zeroes the rest, and frees the arena afterward. */
struct global_task {
    struct global_service *service;
    const struct global_task_env *env;
    void *user;
    struct catalog_io catalog; /* other tasks may run during its calls */
    struct tc_arena arena;
    char problem[512];
};

struct global_service *global_service_new(const struct global_options *options,
                                          const struct global_env *env);
/* Stop sending. Calls in flight must still be completed. */
void global_service_stop(struct global_service *s);
/* No task may be running, and no call may be in flight. NULL is a no-op. */
void global_service_free(struct global_service *s);

/* Renew the lease, and find the other instances and the changed tables. One task at a time. */
TC_MUST_USE tc_err global_poll(struct global_task *t);
/* Give up the lease before a shutdown. */
TC_MUST_USE tc_err global_resign(struct global_task *t);
/* Work on one table, if any is due. Set *ret_next_ms to the monotonic time for the next call.
 * Several tasks should run this, because it waits for other regions. */
TC_MUST_USE tc_err global_maintain(struct global_task *t, uint64_t *ret_next_ms);
/* Run the timers of the links, and return the monotonic time for the next call. */
uint64_t global_tick(struct global_service *s);

/* Serve sync, check, change, hold, group, or a forward that leaves this region. For a forward that
 * arrives, only check that the sender is a member. `from` is the authenticated region, or NULL for
 * a caller in this cluster. The caller initializes the response, which then points into t->arena.
 * A change waits for other regions, so sync and check must not queue behind it. */
TC_MUST_USE tc_err global_serve(struct global_task *t, const char *from,
                                const Tercet__Pb__RegionRequest *request,
                                Tercet__Pb__RegionReply *reply);
/* Serve `rows`. The arguments stay valid until `done`, which may be called before this returns. */
void global_receive(struct global_service *s, const char *from,
                    const Tercet__Pb__RegionRequest *request, global_region_done *done, void *arg);
/* Set status->region and status->tables. */
void global_status(struct global_service *s, struct tc_arena *arena,
                   Tercet__Pb__ReplicatorStatus *status);

#endif
