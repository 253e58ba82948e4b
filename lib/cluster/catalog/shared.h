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

    pthread_mutex_t lock; /* guards `catalog` */
    struct catalog catalog;

    /* Any thread may read these, and set the last two. */
    _Atomic uint64_t failures;
    const char *_Atomic leader;     /* the store that last served a request, or NULL */
    _Atomic bool store_unreachable; /* the stores should be discovered again soon */
    _Atomic bool closed;            /* further requests fail immediately */
};

void catalog_shared_init(struct catalog_shared *c, struct rpc *rpc, const char *const *seeds,
                         size_t seed_count);
/* Call it before the RPC layer stops. A zeroed struct can be freed too. */
void catalog_shared_deinit(struct catalog_shared *c);
/* Close the connections until they are needed again, to save their heartbeats. */
void catalog_shared_disconnect(struct catalog_shared *c);

/* See catalog_read_between, catalog_write and catalog_delete. */
TC_MUST_USE tc_err catalog_shared_read(struct catalog_shared *c, const char *kind,
                                       const char *first, const char *last, struct tc_arena *arena,
                                       struct catalog_records *ret_records);
TC_MUST_USE tc_err catalog_shared_write(struct catalog_shared *c,
                                        const struct system_record *record, uint64_t expected);
TC_MUST_USE tc_err catalog_shared_delete(struct catalog_shared *c, const char *kind,
                                         struct tc_slice name, uint64_t expected);

#endif
