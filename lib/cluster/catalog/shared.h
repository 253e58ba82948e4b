/* A catalog that a daemon's threads use in turn, and that keeps its list of stores up to date.
 *
 * A thread that has waited for another one's failure fails too, so that an outage does not occupy
 * the threads for long. The only errors are TC_ESTALE and TC_EUNAVAILABLE; after the latter, a
 * write may have been applied. */
#ifndef TC_CLUSTER_CATALOG_SHARED_H
#define TC_CLUSTER_CATALOG_SHARED_H

#include "cluster/catalog/stores.h"

#include <pthread.h>

struct catalog_shared {
    /* May be set after catalog_shared_init. It runs after each discovery, with `lock` held. */
    void (*on_stores)(void *user, const struct catalog_stores *stores);
    void *user;

    pthread_mutex_t *daemon_lock;
    pthread_mutex_t lock; /* guards `catalog` */
    struct catalog catalog;

    /* Any thread may read these, and set the last two. */
    _Atomic uint64_t failures;
    const char *_Atomic leader;     /* the store that last served a request, or NULL */
    _Atomic bool store_unreachable; /* the stores should be discovered again soon */
    _Atomic bool closed;            /* further requests fail immediately */
};

/* A thread must hold daemon_lock when it makes a request or disconnects. That lock is released
 * for the duration of the call, so on_stores may take it. */
void catalog_shared_init(struct catalog_shared *c, pthread_mutex_t *daemon_lock, struct rpc *rpc,
                         const char *const *seeds, size_t seed_count);
/* Call it before the RPC layer stops. A zeroed struct can be freed too. */
void catalog_shared_deinit(struct catalog_shared *c);
/* Close the connections until they are needed again, to save their heartbeats. */
void catalog_shared_disconnect(struct catalog_shared *c);

struct catalog_io catalog_shared_io(struct catalog_shared *c);

#endif
