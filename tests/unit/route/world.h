/* One server that plays memds and storage, and a route that uses it: for tests and
 * bench/micro/route. Its callbacks and those of route run on other threads, where only TC_ASSERT
 * may fail. */
#ifndef TC_TESTS_ROUTE_WORLD_H
#define TC_TESTS_ROUTE_WORLD_H

#include "memds/map/map.h"
#include "route/route_private.h"
#include "rpc/server.h"

enum {
    PARTITIONS = 8, /* of table 7; each holds the keys of one first byte */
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
    pthread_mutex_t lock; /* over what follows */
    struct map map;
    size_t answers;         /* memds gives so many and holds back the rest */
    const tc_err *failures; /* storage responds with these first */
    size_t failure_count;
    struct held held[HELD_MAX];
    size_t held_count;
    uint64_t lookups, messages, cpu_ns; /* that memds got, and its CPU for them without gRPC's */
    uint64_t done;                      /* client requests */
};

/* A client's request: the table, then an item of it. */
struct client {
    struct world *world;
    bool busy; /* atomic: until it is answered */
    struct route_find find;
    struct route_call call;
    char key[8];
};

void world_begin(struct world *w);
void world_end(struct world *w);
/* Until a counter, which the lock guards, is so high; what it is then. Only a defect meets the end
 * of patience. */
uint64_t world_wait(struct world *w, const uint64_t *counter, uint64_t least);
/* Its n-th key; c is used again once it is not busy. */
void world_request(struct client *c, struct world *w, size_t n);
/* The second part alone, of c->key. */
void world_call(struct client *c);

#endif
