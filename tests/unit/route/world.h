/* A fixture for the route tests and bench/micro/route: one server that acts as both memds and
 * storage, and a route connected to it. Callbacks run on other threads, so they must use TC_ASSERT
 * rather than cmocka's assertions. */
#ifndef TC_TESTS_ROUTE_WORLD_H
#define TC_TESTS_ROUTE_WORLD_H

#include "cluster/route/route_private.h"
#include "memds/map/map.h"
#include "rpc/server.h"

enum {
    PARTITIONS = 8, /* of table 7; each holds the keys with one first byte */
    HELD_MAX = 16,
    PATIENCE_S = 20,
};

struct held {
    struct rpc_conn *conn;
    uint64_t id;
    struct tc_buf answer;
};

struct world {
    struct rpc *rpc;
    struct rpc_server *server;
    struct route *route;
    struct daemon_addrs memds;
    char addr[64];
    pthread_mutex_t lock; /* guards the fields below */
    struct map map;
    size_t answers;         /* memds sends this many responses and holds the rest */
    const tc_err *failures; /* storage responds with these first */
    size_t failure_count;
    const struct rpc_conn *last_conn; /* of the last storage request; only for comparisons */
    const struct rpc_conn *only_conn; /* if set, a storage request breaks any other connection */
    uint64_t broken;                  /* requests that did so */
    struct held held[HELD_MAX];
    size_t held_count;
    uint64_t lookups, messages, cpu_ns; /* memds' load, and its CPU time excluding gRPC */
    uint64_t done;                      /* completed client requests */
};

/* A client request: finds the table, then reads one of its items. */
struct client {
    struct world *world;
    bool busy; /* atomic: true until the request completes */
    struct route_find find;
    struct route_call call;
    char key[8];
};

void world_begin(struct world *w);
void world_end(struct world *w);
/* Wait until a counter guarded by w->lock reaches `least`, and return its value. The PATIENCE_S
 * timeout expires only if there is a bug. */
uint64_t world_wait(struct world *w, const uint64_t *counter, uint64_t least);
/* Start a request for the n-th key. c can be reused once it is no longer busy. */
void world_request(struct client *c, struct world *w, size_t n);
/* Send only the storage request, for c->key. */
void world_call(struct client *c);

#endif
