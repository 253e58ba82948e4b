#include "cluster/route/route_private.h"

#include "base/alloc.h"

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

static struct route__peer *open_peer(struct route *r, const char *addr, uint64_t now_ns) {
    struct rpc_peer_config config = {.target = addr, .frames_max = 16384, .bytes_max = 64 << 20};
    struct rpc_peer *peer = NULL;
    if (r->peers.count >= ROUTE__PEERS_KEPT)
        retire_idle_peer(r, now_ns);
    if (r->peers.count >= ROUTE__PEERS_MAX || rpc_peer_open(r->config.rpc, &config, &peer) != TC_OK)
        return NULL;
    struct route__peer *p = tc_calloc(1, sizeof *p);
    p->peer = peer;
    (void)tc_map_put(&r->peers, tc_slice_str(addr), p);
    return p;
}

struct rpc_peer *route__peer(struct route *r, const char *addr) {
    uint64_t now_ns = daemon_now_ns();
    pthread_mutex_lock(&r->peers_lock);
    struct route__peer *found = tc_map_get(&r->peers, tc_slice_str(addr));
    if (found == NULL)
        found = open_peer(r, addr, now_ns);
    struct rpc_peer *peer = found ? found->peer : NULL;
    if (found)
        found->used_ns = now_ns;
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
