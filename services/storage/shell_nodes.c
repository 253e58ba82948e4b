/* Streams to other storage nodes, which are opened on first use.
 *
 * Two nodes have one stream in each direction. gRPC acknowledges each message with a write of its
 * own unless a message travels back on the same stream (rpc/rpc_private.h). Acknowledgments of
 * ACCEPTs and heartbeats therefore return on the stream of the node that waits for them:
 *
 *   - A node sends a message as a request if it has no request outstanding on that stream.
 *   - The receiver handles the message as usual and keeps the request open.
 *   - When the receiver has only acknowledgments for that node in a round, it sends them back on
 *     that stream, followed by the response. Otherwise it uses its own stream for everything.
 *
 * All other messages stay on their sender's stream, and so keep their order. Releases that do not
 * know this protocol never send such a request and never respond to one.
 */
#include "base/alloc.h"
#include "base/assert.h"
#include "base/probe.h"
#include "pings.h"
#include "rpc/buffer.h"
#include "shell.h"

enum {
    UNUSED_MS = 60000,
};

struct shell_node {
    struct rpc_peer *data;
    struct rpc_peer *bulk; /* snapshots use their own stream, so that they never delay an ACCEPT */
    uint64_t used_ns;
    _Atomic bool is_asking;   /* a request is outstanding on `data` */
    uint64_t sent_in_flush;   /* the value of shell.flush_count when `data` was last used */
    struct rpc_conn *inbound; /* a reference to the node's stream to this node, or NULL */
    uint64_t request_id;      /* of the open request on `inbound`; 0 if there is none */
    uint32_t request_kind;
    struct shell_node *next_to_respond;
    bool must_respond;
};

/* ---- the other node's stream */

static void respond(struct shell_node *n) {
    if (n->request_id != 0)
        rpc_conn_reply(n->inbound, n->request_id, n->request_kind, TC_OK, TC_SLICE_EMPTY);
    n->request_id = 0;
}

static void forget_inbound(struct shell_node *n) {
    if (n->inbound == NULL)
        return;
    respond(n);
    rpc_conn_set_user(n->inbound, NULL);
    rpc_conn_unref(n->inbound);
    n->inbound = NULL;
}

void shell_node_identify(struct shell *s, struct rpc_conn *conn, const char *addr) {
    if (rpc_conn_user(conn) != NULL)
        return;
    struct shell_node *n = tc_map_get(&s->nodes, tc_slice_str(addr));
    if (n == NULL)
        return;
    forget_inbound(n);
    n->inbound = rpc_conn_ref(conn);
    rpc_conn_set_user(conn, n);
}

void shell_node_keep_request(struct rpc_conn *conn, const struct shell_work *work) {
    struct shell_node *n = rpc_conn_user(conn);
    if (n == NULL) {
        rpc_conn_reply(conn, work->id, work->kind, TC_OK, TC_SLICE_EMPTY);
        return;
    }
    respond(n);
    n->request_id = work->id;
    n->request_kind = work->kind;
}

/* ---- this node's streams */

static struct rpc_peer *open_peer(struct shell *s, const char *target) {
    uint32_t ping_ms = pings_interval_ms(s->options);
    struct rpc_peer_config config = {.target = target,
                                     .bytes_max = SHELL_BULK_BYTES_MAX,
                                     .on_frames = shell_on_acknowledgments,
                                     .frames_precede_responses = true,
                                     .user = s,
                                     .heartbeat_ms = ping_ms,
                                     .silence_ms = PINGS_CLIENT_TIMEOUT * ping_ms,
                                     .connect_ms = ping_ms};
    struct rpc_peer *peer = NULL;
    tc_err err = rpc_peer_open(s->rpc, &config, &peer);
    if (err != TC_OK)
        DAEMON_WARN(s->daemon->log, "invalid peer address: target=%s err=%s", target,
                    tc_err_name(err));
    return peer;
}

static void close_node(struct shell_node *n) {
    forget_inbound(n);
    rpc_peer_close(n->data);
    rpc_peer_close(n->bulk);
    free(n);
}

static bool is_down(const struct rpc_peer *peer) {
    return peer == NULL || rpc_peer_state(peer) == RPC_PEER_BACKOFF;
}

/* Close unused streams, such as those to the old address of a node that has moved. Only streams
 * without a connection are closed, because that does not block. */
static void drop_unused(struct shell *s) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    if (s->round_ns < s->nodes_ns)
        return;
    s->nodes_ns = s->round_ns + UNUSED_MS * SHELL_MS_NS;
    while (tc_map_next(&s->nodes, &at, &key, &value)) {
        struct shell_node *n = value;
        if (s->round_ns < n->used_ns + UNUSED_MS * SHELL_MS_NS || !is_down(n->data) ||
            !is_down(n->bulk))
            continue;
        close_node(n);
        (void)tc_map_del(&s->nodes, key);
    }
}

static struct shell_node *use_node(struct shell *s, const char *addr) {
    struct shell_node *n = tc_map_get(&s->nodes, tc_slice_str(addr));
    if (n == NULL) {
        n = tc_calloc(1, sizeof *n);
        n->data = open_peer(s, addr);
        (void)tc_map_put(&s->nodes, tc_slice_str(addr), n);
    }
    n->used_ns = s->round_ns;
    return n;
}

void shell_nodes_close(struct shell *s) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&s->nodes, &at, &key, &value))
        close_node(value);
    tc_map_deinit(&s->nodes);
}

/* ---- sending. A message may be lost, because the protocols retransmit. */

static uint32_t kind_of(enum store_effect_type type) {
    if (type == STORE_SEND_CHUNK)
        return TERCET__PB__FRAME_KIND__FRAME_SNAPSHOT;
    if (type == STORE_SEND_HEARTBEAT)
        return TERCET__PB__FRAME_KIND__FRAME_BEAT;
    if (type == STORE_SEND_HEARTBEAT_ACK)
        return TERCET__PB__FRAME_KIND__FRAME_BEAT_ACK;
    return TERCET__PB__FRAME_KIND__FRAME_PAXOS;
}

static void send_one_way(struct shell *s, struct rpc_peer *to, struct store_effect *e) {
    if (to && rpc_peer_send_buffer(to, kind_of(e->type), &e->payload) != TC_OK)
        DAEMON_DEBUG(s->daemon->log, "message not sent: target=%s", e->addr);
}

static void on_response(void *user, const struct rpc_reply *reply) {
    struct shell_node *n = user;
    (void)reply;
    n->is_asking = false;
}

/* Returns false if the message was not sent. */
static bool send_as_request(struct shell_node *n, struct store_effect *e) {
    if (n->data == NULL || n->is_asking)
        return false;
    n->is_asking = true;
    if (rpc_peer_request_buffer(n->data, kind_of(e->type), &e->payload, /* deadline_ms= */ 0,
                                on_response, n) == TC_OK)
        return true;
    n->is_asking = false;
    return false;
}

void shell_node_send(struct shell *s, struct store_effect *e) {
    struct shell_node *n = use_node(s, e->addr);
    if (e->type == STORE_SEND_CHUNK) {
        if (n->bulk == NULL)
            n->bulk = open_peer(s, e->addr);
        send_one_way(s, n->bulk, e);
        return;
    }
    n->sent_in_flush = s->flush_count;
    if (!send_as_request(n, e))
        send_one_way(s, n->data, e);
}

/* Returns false if the acknowledgment must use this node's own stream. That includes the case that
 * the stream is down, so that a node that cannot be reached at its address does not seem to work
 * some of the time. */
static bool send_back(const struct shell *s, struct shell_node *n, const struct store_effect *e) {
    return n->request_id != 0 && n->sent_in_flush != s->flush_count && n->data &&
           rpc_peer_state(n->data) == RPC_PEER_UP &&
           rpc_conn_send(n->inbound, kind_of(e->type), tc_buf_slice(&e->payload)) == TC_OK;
}

void shell_nodes_flush(struct shell *s, struct tc_list *acknowledgments) {
    struct shell_node *to_respond = NULL;
    for (struct tc_list *l; (l = tc_list_pop_front(acknowledgments)) != NULL;) {
        struct store_effect *e = TC_CONTAINER(l, struct store_effect, link);
        struct shell_node *n = use_node(s, e->addr);
        if (!send_back(s, n, e)) {
            send_one_way(s, n->data, e);
        } else if (!n->must_respond) {
            TC_PROBE("storage: an acknowledgment returns on its sender's stream");
            n->must_respond = true;
            n->next_to_respond = to_respond;
            to_respond = n;
        }
        store_effect_free(e);
    }
    for (struct shell_node *n = to_respond; n; n = n->next_to_respond) {
        n->must_respond = false;
        respond(n);
    }
    s->flush_count++;
    drop_unused(s);
}
