#include "route/route_private.h"

#include <stdio.h>

/* Return a free slot, or reuse the slot of a node that has long been idle and disconnected.
 * Requires peers_lock. */
static struct route__peer *allocate_peer_slot(struct route *r, uint64_t now_ns) {
    struct route__peer *oldest = NULL;
    if (r->peer_count < ROUTE__PEERS_MAX)
        return &r->peers[r->peer_count++];
    for (size_t i = 0; i < r->peer_count && r->retired == NULL; i++) {
        struct route__peer *p = &r->peers[i];
        bool idle = now_ns >= p->used_ns + ROUTE__PEER_IDLE_S * UINT64_C(1000000000) &&
                    (p->peer == NULL || rpc_peer_state(p->peer) != RPC_PEER_UP);
        if (idle && (oldest == NULL || p->used_ns < oldest->used_ns))
            oldest = p;
    }
    if (oldest == NULL)
        return NULL;
    r->retired = oldest->peer;
    *oldest = (struct route__peer){0};
    return oldest;
}

static struct route__peer *open_peer(struct route *r, const char *addr, uint64_t now_ns) {
    struct rpc_peer_config config = {.target = addr, .frames_max = 16384, .bytes_max = 64 << 20};
    struct rpc_peer *peer = NULL;
    struct route__peer *p = strlen(addr) < sizeof p->addr ? allocate_peer_slot(r, now_ns) : NULL;
    if (p == NULL)
        return NULL;
    if (rpc_peer_open(r->config.rpc, &config, &peer) != TC_OK)
        return NULL; /* the empty slot looks the oldest, so it is reused first */
    snprintf(p->addr, sizeof p->addr, "%s", addr);
    p->peer = peer;
    return p;
}

struct rpc_peer *route__peer(struct route *r, const char *addr) {
    uint64_t now_ns = daemon_now_ns();
    struct route__peer *found = NULL;
    pthread_mutex_lock(&r->peers_lock);
    for (size_t i = 0; i < r->peer_count && !found; i++)
        if (strcmp(r->peers[i].addr, addr) == 0)
            found = &r->peers[i];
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
