/* Blocking access to the system tables through the router's routes, for one thread. */
#ifndef TC_ROUTER_IDENTITY_TABLES_H
#define TC_ROUTER_IDENTITY_TABLES_H

#include "cluster/route/route.h"
#include "iam/registry/registry.h"

#include <pthread.h>

struct identity_route {
    struct route *route;
    uint64_t write_deadline_ns; /* set by the user; each read has its own deadline */
    struct tracing *trace;      /* set by the user while it serves a request */
    pthread_mutex_t lock;
    pthread_cond_t responded;
};

struct catalog_io identity_route_init(struct identity_route *t, struct route *route);
void identity_route_deinit(struct identity_route *t);

#endif
