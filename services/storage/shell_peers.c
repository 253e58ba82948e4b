/* Streams to other nodes: storage peers (opened on first use), memds and archivers. */
#include "base/assert.h"
#include "route/route.h"
#include "shell.h"

#include <stdlib.h>

enum {
    PUSH_DEADLINE_MS = 2000,
    BULK_BYTES_MAX = 64 << 20,
    UNUSED_MS = 60000,
};

/* Replication and snapshots use separate streams, so that a snapshot never delays an ACCEPT. */
struct shell_peer {
    struct rpc_peer *data;
    struct rpc_peer *bulk;
    uint64_t used_ns;
};

static struct rpc_peer *open_peer(struct shell *s, const char *target, uint64_t bytes_max) {
    struct rpc_peer_config config = {.target = target, .bytes_max = bytes_max};
    struct rpc_peer *peer = NULL;
    tc_err err = rpc_peer_open(s->rpc, &config, &peer);
    if (err != TC_OK)
        DAEMON_WARN(s->daemon->log, "invalid peer address: target=%s err=%s", target,
                    tc_err_name(err));
    return peer;
}

static bool is_down(const struct rpc_peer *peer) {
    return peer == NULL || rpc_peer_state(peer) == RPC_PEER_BACKOFF;
}

/* Close unused streams, such as those to the old address of a node that has moved. Only streams
 * without a connection are closed, because that does not block. */
static void drop_unused(struct shell *s, uint64_t now_ns) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    if (now_ns < s->peers_ns)
        return;
    s->peers_ns = now_ns + UNUSED_MS * SHELL_MS_NS;
    while (tc_map_next(&s->peers, &at, &key, &value)) {
        struct shell_peer *p = value;
        if (now_ns < p->used_ns + UNUSED_MS * SHELL_MS_NS || !is_down(p->data) || !is_down(p->bulk))
            continue;
        rpc_peer_close(p->data);
        rpc_peer_close(p->bulk);
        (void)tc_map_del(&s->peers, key);
        free(p);
    }
}

static struct shell_peer *peer_of(struct shell *s, const char *addr) {
    struct shell_peer *p = tc_map_get(&s->peers, tc_slice_str(addr));
    if (p)
        return p;
    p = calloc(1, sizeof *p);
    TC_ASSERT(p != NULL);
    p->data = open_peer(s, addr, BULK_BYTES_MAX);
    (void)tc_map_put(&s->peers, tc_slice_str(addr), p);
    return p;
}

static uint32_t kind_of(enum store_effect_type type) {
    if (type == STORE_SEND_CHUNK)
        return TERCET__PB__FRAME_KIND__FRAME_SNAPSHOT;
    if (type == STORE_SEND_HEARTBEAT)
        return TERCET__PB__FRAME_KIND__FRAME_BEAT;
    if (type == STORE_SEND_HEARTBEAT_ACK)
        return TERCET__PB__FRAME_KIND__FRAME_BEAT_ACK;
    return TERCET__PB__FRAME_KIND__FRAME_PAXOS;
}

/* A message may be lost, because the protocol retransmits. */
void shell_peer_send(struct shell *s, const struct store_effect *e) {
    uint64_t now_ns = daemon_now_ns();
    struct shell_peer *p = peer_of(s, e->addr);
    p->used_ns = now_ns;
    drop_unused(s, now_ns);
    bool bulk = e->type == STORE_SEND_CHUNK;
    if (bulk && p->bulk == NULL)
        p->bulk = open_peer(s, e->addr, BULK_BYTES_MAX);
    struct rpc_peer *to = bulk ? p->bulk : p->data;
    if (to && rpc_peer_send(to, kind_of(e->type), tc_buf_slice(&e->payload)) != TC_OK)
        DAEMON_DEBUG(s->daemon->log, "message not sent: target=%s", e->addr);
}

/* ---- memds */

static void on_push_response(void *user, const struct rpc_reply *reply) {
    (void)user;
    (void)reply; /* the next full push repairs a loss */
}

void shell_memds_send(struct shell *s, const struct store_effect *e) {
    const struct daemon_peer_list *memds = daemon_peers_acquire(s->memds);
    for (size_t i = 0; i < memds->count; i++)
        if (rpc_peer_request(memds->at[i], TERCET__PB__FRAME_KIND__FRAME_PUSH,
                             tc_buf_slice(&e->payload), PUSH_DEADLINE_MS, on_push_response,
                             NULL) != TC_OK)
            DAEMON_DEBUG(s->daemon->log, "push not sent: target=%s", memds->targets[i]);
    daemon_peers_release(s->memds);
}

static void memds_changed(void *user, struct rpc_peer *peer, enum rpc_peer_state state) {
    struct shell *s = user;
    (void)peer;
    if (state != RPC_PEER_UP)
        return;
    struct shell_post *post = shell_post_new(SHELL_MEMDS);
    if (daemon_worker_post(s->worker, post) != TC_OK)
        shell_post_free(post); /* the periodic push covers it */
}

/* ---- calls to other storage nodes */

struct call {
    struct shell *shell;
    uint64_t token;
};

static void on_call_response(void *user, const struct rpc_reply *reply) {
    struct call *call = user;
    struct shell_post *post = shell_post_new(SHELL_CALLED);
    post->token = call->token;
    post->err = reply->err;
    tc_buf_append_slice(&post->answer, reply->payload);
    if (daemon_worker_post_reserved(call->shell->worker, post) != TC_OK)
        shell_post_free(post);
    free(call);
}

void shell_call(struct shell *s, const struct store_effect *e) {
    struct call *call = calloc(1, sizeof *call);
    TC_ASSERT(call != NULL);
    *call = (struct call){.shell = s, .token = e->token};
    tc_err err = s->quiescing ? TC_ECLOSED
                              : rpc_unary(s->rpc, e->addr, e->method, tc_buf_slice(&e->payload),
                                          e->deadline_ms, on_call_response, call);
    if (err == TC_OK) {
        s->calls_out++;
        return;
    }
    free(call);
    store_call_done(s->store, e->token, err, TC_SLICE_EMPTY);
}

void shell_handle_call_response(struct shell *s, struct shell_post *post) {
    TC_ASSERT(s->calls_out > 0);
    s->calls_out--;
    store_call_done(s->store, post->token, post->err, tc_buf_slice(&post->answer));
}

/* ---- life cycle */

tc_err shell_peers_open(struct shell *s) {
    struct daemon_peers_config config = {.rpc = s->rpc,
                                         .entries = &s->options->memds,
                                         .peer = {.on_state = memds_changed, .user = s},
                                         .log = s->daemon->log};
    TC_TRY(daemon_peers_open(&config, &s->memds));
    config.entries = &s->options->archiver;
    config.peer = (struct rpc_peer_config){.bytes_max = BULK_BYTES_MAX};
    return daemon_peers_open(&config, &s->archivers);
}

void shell_peers_close(struct shell *s) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    daemon_peers_close(s->memds);
    daemon_peers_close(s->archivers);
    route_free(s->route);
    while (tc_map_next(&s->peers, &at, &key, &value)) {
        struct shell_peer *p = value;
        rpc_peer_close(p->data);
        rpc_peer_close(p->bulk);
        free(p);
    }
    tc_map_deinit(&s->peers);
}
