/* The client side of streams: connecting and reconnecting. rpc_request.c does the sending. */
#include "sim/suite/net/wire.h"

#include "base/assert.h"
#include "base/map.h"

#include <stdio.h>
#include <stdlib.h>

static struct tc_map open_peers; /* by number; includes the peers of dead processes */

/* ---- connecting */

struct rpc_peer *wire_peer_find(const struct wire_peer_ref *a) {
    if (!a->proc->alive || a->proc->incarnation != a->incarnation)
        return NULL;
    struct rpc_peer *p = tc_map_get(&open_peers, tc_map_u64_key(&a->number));
    return p && p->state != RPC_PEER_CLOSED ? p : NULL;
}

static void schedule_peer_event(struct rpc_peer *p, uint64_t ns, suite_fn fn) {
    struct wire_peer_ref *a = calloc(1, sizeof *a);
    TC_ASSERT(a != NULL);
    *a = (struct wire_peer_ref){p->rpc->proc, p->rpc->incarnation, p->number};
    suite_after(suite_current, ns, fn, a);
}

static void connect_peer(struct suite *s, void *arg);

static uint64_t backoff_ns(const struct rpc_peer *p) {
    return (p->failures <= 1 ? 50 : p->failures == 2 ? 200 : 500) * SUITE_MS;
}

static void set_state(struct rpc_peer *p, enum rpc_peer_state state) {
    bool was_up = p->state == RPC_PEER_UP;
    p->state = state;
    if ((was_up || state == RPC_PEER_UP) && p->config.on_state)
        p->config.on_state(p->config.user, p, state);
}

static void enter_backoff(void *arg) {
    struct wire_peer_ref *a = arg;
    struct rpc_peer *p = wire_peer_find(a);
    free(a);
    if (p == NULL || p->state == RPC_PEER_UP)
        return;
    wire_frames_drop(&p->early);
    set_state(p, RPC_PEER_BACKOFF);
    wire_peer_fail(p);
}

static void retry_connect(struct suite *s, void *arg) {
    struct wire_peer_ref *a = arg;
    struct rpc_peer *p = wire_peer_find(a);
    (void)s;
    free(a);
    if (p == NULL)
        return;
    p->state = RPC_PEER_CONNECTING;
    schedule_peer_event(p, suite_net_delay_ns(suite_current), connect_peer);
}

static void on_connect_refused(struct rpc_peer *p) {
    struct wire_peer_ref *a = calloc(1, sizeof *a);
    TC_ASSERT(a != NULL);
    *a = (struct wire_peer_ref){p->rpc->proc, p->rpc->incarnation, p->number};
    p->failures++;
    wire_post(p->rpc, enter_backoff, a);
    schedule_peer_event(p, backoff_ns(p), retry_connect);
}

static struct rpc_server *find_server(struct suite *s, const struct rpc_peer *p) {
    struct rpc_server *server = wire_listener(s, p->target);
    uint32_t from = p->rpc->proc->id, to = wire_proc_of(p->target);
    if (server == NULL || !suite_net_open(s, from, to) || !suite_net_open(s, to, from))
        return NULL;
    const struct rpc_identity *id = &server->rpc->self;
    bool same = strcmp(id->cluster, p->rpc->self.cluster) == 0;
    return same && (p->expected[0] == 0 || strcmp(p->expected, id->node) == 0) ? server : NULL;
}

static void on_connected(void *arg) {
    struct wire_session *w = arg;
    if (w->peer)
        wire_peer_up(w->peer, w);
}

static void connect_peer(struct suite *s, void *arg) {
    struct wire_peer_ref *a = arg;
    struct rpc_peer *p = wire_peer_find(a);
    free(a);
    if (p == NULL)
        return;
    struct rpc_server *server = find_server(s, p);
    if (server == NULL || server->config.on_frames == NULL) {
        on_connect_refused(p);
        return;
    }
    p->failures = 0;
    p->session = wire_session_new(p, server);
    wire_post(p->rpc, on_connected, p->session);
}

void wire_peer_up(struct rpc_peer *p, struct wire_session *w) {
    struct tc_list *l;
    p->rpc->stats.peers_up++;
    set_state(p, RPC_PEER_UP);
    while ((l = tc_list_pop_front(&p->early)) != NULL)
        wire_session_push(w, WIRE_UP, TC_CONTAINER(l, struct wire_frame, link));
}

void wire_peer_lost(struct rpc_peer *p, struct wire_session *w) {
    if (p->session != w || p->state == RPC_PEER_CLOSED)
        return;
    p->session = NULL;
    p->failures = 1;
    p->rpc->stats.reconnects++;
    wire_frames_drop(&w->outbox[WIRE_UP]);
    wire_frames_drop(&p->early);
    schedule_peer_event(p, backoff_ns(p), retry_connect);
    set_state(p, RPC_PEER_BACKOFF);
    wire_peer_fail(p);
}

/* ---- opening and closing */

static void copy_text(char *to, size_t cap, const char *from) {
    snprintf(to, cap, "%s", from ? from : "");
}

tc_err rpc_peer_open(struct rpc *rpc, const struct rpc_peer_config *config,
                     struct rpc_peer **ret_peer) {
    struct rpc_peer *p = calloc(1, sizeof *p);
    TC_ASSERT(p != NULL);
    p->rpc = rpc;
    p->config = *config;
    p->number = wire_next_id();
    copy_text(p->target, sizeof p->target, config->target);
    copy_text(p->expected, sizeof p->expected, config->node);
    p->config.frames_max = config->frames_max ? config->frames_max : 4096;
    tc_list_init(&p->early);
    tc_list_init(&p->slots);
    tc_list_push_back(&rpc->peers, &p->link);
    tc_map_put(&open_peers, tc_map_u64_key(&p->number), p);
    schedule_peer_event(p, suite_net_delay_ns(suite_current), connect_peer);
    *ret_peer = p;
    return TC_OK;
}

static void finish_close(void *arg) {
    struct rpc_peer *p = arg;
    wire_peer_fail(p);
    p->finished = true;
    suite_wake(p->rpc->proc, p, /* all= */ true);
}

void rpc_peer_close(struct rpc_peer *peer) {
    if (peer == NULL)
        return;
    peer->state = RPC_PEER_CLOSED;
    if (peer->session)
        wire_session_leave(peer->session, WIRE_UP);
    peer->session = NULL;
    wire_frames_drop(&peer->early);
    bool paused = wire_poll_pause(peer->rpc);
    wire_post(peer->rpc, finish_close, peer);
    while (!peer->finished)
        (void)suite_park(peer, UINT64_MAX);
    wire_poll_resume(peer->rpc, paused);
    tc_list_remove(&peer->link);
    tc_map_del(&open_peers, tc_map_u64_key(&peer->number));
    free(peer);
}

enum rpc_peer_state rpc_peer_state(const struct rpc_peer *peer) {
    return peer->state;
}

const char *rpc_peer_target(const struct rpc_peer *peer) {
    return peer->target;
}

void rpc_peer_stats(struct rpc_peer *peer, struct rpc_peer_stats *ret_stats) {
    *ret_stats =
        (struct rpc_peer_stats){.state = peer->state, .outstanding_count = peer->slot_count};
}
