#include "cluster/route/route_private.h"

#include "base/alloc.h"

#include <stdio.h>

enum {
    CALL_BYTES = 1024,     /* what a call counts in addition to its messages */
    HEAVY_BYTES = 4 << 20, /* within the last one or two seconds */
    NAME_BYTES_MAX = 320,
};

/* Retire the stream of one node that has long been idle and disconnected. Requires peers_lock. */
static void retire_idle_peer(struct route *r, uint64_t now_ns) {
    struct tc_slice addr;
    void *value;
    for (size_t at = 0; r->retired == NULL && tc_map_next(&r->peers, &at, &addr, &value);) {
        struct route__peer *p = value;
        if (now_ns < p->used_ns + ROUTE__PEER_IDLE_S * UINT64_C(1000000000) ||
            rpc_peer_state(p->peer) == RPC_PEER_UP)
            continue;
        r->retired = p->peer;
        free(tc_map_del(&r->peers, addr));
    }
}

static struct route__peer *open_peer(struct route *r, const char *name, const char *addr,
                                     uint64_t now_ns) {
    struct rpc_peer_config config = {.target = addr, .frames_max = 16384, .bytes_max = 64 << 20};
    struct rpc_peer *peer = NULL;
    if (r->peers.count >= ROUTE__PEERS_KEPT)
        retire_idle_peer(r, now_ns);
    if (r->peers.count >= ROUTE__PEERS_MAX || rpc_peer_open(r->config.rpc, &config, &peer) != TC_OK)
        return NULL;
    struct route__peer *p = tc_calloc(1, sizeof *p);
    p->peer = peer;
    (void)tc_map_put(&r->peers, tc_slice_str(name), p);
    return p;
}

/* Requires peers_lock. */
static struct rpc_peer *use_peer(struct route *r, const char *name, const char *addr,
                                 uint64_t now_ns) {
    struct route__peer *found = tc_map_get(&r->peers, tc_slice_str(name));
    if (found == NULL)
        found = open_peer(r, name, addr, now_ns);
    if (found == NULL)
        return NULL;
    found->used_ns = now_ns;
    return found->peer;
}

/* Returns true if the table is heavy. Requires peers_lock. */
static bool add_traffic(struct route *r, uint64_t table_id, size_t bytes, uint64_t now_ns) {
    struct turns_use *traffic = &r->traffic[table_id % ROUTE__TRAFFIC_SLOTS];
    turns_use_add(traffic, TURNS_1_S, bytes, now_ns);
    return turns_use_ns(*traffic, TURNS_1_S, now_ns) >= HEAVY_BYTES;
}

void route__note_message(struct route *r, uint64_t table_id, size_t bytes) {
    if (bytes <= 4 * (size_t)CALL_BYTES)
        return;
    const uint64_t now_ns = daemon_now_ns();
    pthread_mutex_lock(&r->peers_lock);
    (void)add_traffic(r, table_id, bytes, now_ns);
    pthread_mutex_unlock(&r->peers_lock);
}

/* A connection delivers its messages in order, so a small one would wait behind megabytes. Tables
 * with heavy traffic therefore use a second connection, as soon as it is established. */
struct rpc_peer *route__peer(struct route *r, const char *addr, uint64_t table_id) {
    const uint64_t now_ns = daemon_now_ns();
    struct rpc_peer *peer = NULL;
    pthread_mutex_lock(&r->peers_lock);
    if (add_traffic(r, table_id, CALL_BYTES, now_ns)) {
        char name[NAME_BYTES_MAX];
        (void)snprintf(name, sizeof name, "heavy %s", addr);
        peer = use_peer(r, name, addr, now_ns);
    }
    if (peer == NULL || rpc_peer_state(peer) != RPC_PEER_UP)
        peer = use_peer(r, addr, addr, now_ns);
    pthread_mutex_unlock(&r->peers_lock);
    return peer;
}

void route__peers_close_retired(struct route *r) {
    pthread_mutex_lock(&r->peers_lock);
    struct rpc_peer *retired = r->retired;
    pthread_mutex_unlock(&r->peers_lock);
    if (retired == NULL)
        return;
    rpc_peer_close(retired); /* without the lock, because its callbacks may take it */
    pthread_mutex_lock(&r->peers_lock);
    r->retired = NULL;
    pthread_mutex_unlock(&r->peers_lock);
}

void route__peers_close_all(struct route *r) {
    struct tc_slice addr;
    void *value;
    for (size_t at = 0; tc_map_next(&r->peers, &at, &addr, &value);) {
        rpc_peer_close(((struct route__peer *)value)->peer);
        free(value);
    }
    tc_map_deinit(&r->peers);
    rpc_peer_close(r->retired);
}
