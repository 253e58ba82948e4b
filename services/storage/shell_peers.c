/* Streams to memds and archivers, and unary calls to other storage nodes. */
#include "base/alloc.h"
#include "base/assert.h"
#include "cluster/route/route.h"
#include "shell.h"

enum {
    PUSH_DEADLINE_MS = 2000,
};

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
    struct call *call = tc_calloc(1, sizeof *call);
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
    struct daemon_peers_config config = {
        .rpc = s->rpc,
        .entries = &s->options->memds,
        .peer = {.on_state = memds_changed, .user = s, .is_background = true},
        .log = s->daemon->log};
    TC_TRY(daemon_peers_open(&config, &s->memds));
    config.entries = &s->options->archiver;
    config.peer =
        (struct rpc_peer_config){.bytes_max = SHELL_BULK_BYTES_MAX, .is_background = true};
    return daemon_peers_open(&config, &s->archivers);
}

void shell_peers_close(struct shell *s) {
    daemon_peers_close(s->memds);
    daemon_peers_close(s->archivers);
    route_free(s->route);
    shell_nodes_close(s);
}
