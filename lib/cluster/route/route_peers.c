#include "cluster/route/route_private.h"

#include "base/alloc.h"

enum {
    CALL_BYTES = 1024,     /* what a call counts in addition to its messages */
    HEAVY_BYTES = 4 << 20, /* within the last one or two seconds */
};

/* Retire the streams of one node that has long been idle and disconnected. Requires peers_lock. */
static void retire_idle_peer(struct route *r, uint64_t now_ns) {
    struct tc_slice addr;
    void *value;
    for (size_t at = 0; r->retired == NULL && tc_map_next(&r->peers, &at, &addr, &value);) {
        struct route__peer *p = value;
        if (now_ns < p->used_ns + ROUTE__PEER_IDLE_S * UINT64_C(1000000000) ||
            rpc_peer_state(p->light) == RPC_PEER_UP)
            continue;
        r->retired = tc_map_del(&r->peers, addr);
    }
}

static struct rpc_peer *open_stream(const struct route *r, const char *addr) {
    struct rpc_peer_config config = {.target = addr, .frames_max = 16384, .bytes_max = 64 << 20};
    struct rpc_peer *stream = NULL;
    return rpc_peer_open(r->config.rpc, &config, &stream) == TC_OK ? stream : NULL;
}

static struct route__peer *open_peer(struct route *r, const char *addr, uint64_t now_ns) {
    if (r->peers.count >= ROUTE__PEERS_KEPT)
        retire_idle_peer(r, now_ns);
    struct rpc_peer *light = r->peers.count < ROUTE__PEERS_MAX ? open_stream(r, addr) : NULL;
    if (light == NULL)
        return NULL;
    struct route__peer *p = tc_calloc(1, sizeof *p);
    p->light = light;
    (void)tc_map_put(&r->peers, tc_slice_str(addr), p);
    return p;
}

static void close_peer(struct route__peer *p) {
    if (p == NULL)
        return;
    rpc_peer_close(p->heavy);
    rpc_peer_close(p->light);
    free(p);
}

/* Returns true if the table is heavy. Requires peers_lock. */
static bool add_traffic(struct route *r, uint64_t table_id, size_t bytes, uint64_t now_ns) {
    struct turns_use *traffic = &r->traffic[table_id % ROUTE__TRAFFIC_SLOTS];
    turns_use_add(traffic, TURNS_1_S, bytes, now_ns);
    return turns_use_at(*traffic, TURNS_1_S, now_ns) >= HEAVY_BYTES;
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
 * with heavy traffic therefore use a second connection whenever it is up. Requires peers_lock. */
static struct rpc_peer *choose_stream(struct route *r, const char *addr, bool is_heavy,
                                      uint64_t now_ns) {
    struct route__peer *p = tc_map_get(&r->peers, tc_slice_str(addr));
    if (p == NULL)
        p = open_peer(r, addr, now_ns);
    if (p == NULL)
        return NULL;
    p->used_ns = now_ns;
    if (!is_heavy)
        return p->light;
    if (p->heavy == NULL)
        p->heavy = open_stream(r, addr);
    return p->heavy && rpc_peer_state(p->heavy) == RPC_PEER_UP ? p->heavy : p->light;
}

struct rpc_peer *route__peer(struct route *r, const char *addr, uint64_t table_id) {
    const uint64_t now_ns = daemon_now_ns();
    pthread_mutex_lock(&r->peers_lock);
    const bool is_heavy = add_traffic(r, table_id, CALL_BYTES, now_ns);
    struct rpc_peer *stream = choose_stream(r, addr, is_heavy, now_ns);
    pthread_mutex_unlock(&r->peers_lock);
    return stream;
}

void route__peers_close_retired(struct route *r) {
    pthread_mutex_lock(&r->peers_lock);
    struct route__peer *retired = r->retired;
    r->retired = NULL;
    pthread_mutex_unlock(&r->peers_lock);
    close_peer(retired); /* without the lock, because its callbacks may take it */
}

void route__peers_close_all(struct route *r) {
    struct tc_slice addr;
    void *value;
    for (size_t at = 0; tc_map_next(&r->peers, &at, &addr, &value);)
        close_peer(value);
    tc_map_deinit(&r->peers);
    close_peer(r->retired);
}
