/* An RPC server, which accepts streams and unary control calls on one address.
 *
 * A stream is reported once its Hello (protocol version and cluster) has been validated. The
 * callbacks are on_open once, on_frames for each message in order of arrival, and on_close once.
 * Callbacks of one connection never run concurrently. The next message is read only after on_frames
 * returns, so a slow receiver applies backpressure to its sender.
 *
 * Limits: streams beyond conns_max and unary calls beyond calls_max are rejected. If a client stops
 * reading and RPC_CONN_OUTBOX_BYTES_MAX bytes are queued for it, further responses are replaced by
 * TC_EUNKNOWN without a payload. At twice that size the connection is closed. A connection that
 * receives nothing for idle_ms is also closed; peers send a heartbeat at least every 4 s.
 */
#ifndef TC_RPC_SERVER_H
#define TC_RPC_SERVER_H

#include "rpc/frames.h"
#include "rpc/rpc.h"

enum {
    RPC_CONN_OUTBOX_BYTES_MAX = 64 << 20,
    RPC_METHODS_MAX = 64,
};

struct rpc_server;
struct rpc_conn;
struct rpc_call;

/* Handler of a unary method. It must call rpc_call_reply exactly once, from any thread, even if the
 * client has disconnected. `payload` is valid until that reply. */
typedef void (*rpc_method_fn)(void *user, struct rpc_call *call, struct tc_slice payload);

struct rpc_method {
    const char *name; /* "/tercet.Storage/CreateReplica" */
    rpc_method_fn fn;
    void *user;
};

struct rpc_server_config {
    const char *listen;                                 /* HOST:PORT; port 0 picks a free port */
    void (*on_open)(void *user, struct rpc_conn *conn); /* may be NULL */
    /* The callee owns one reference to `frames`. If the callback is NULL, streams are rejected. */
    void (*on_frames)(void *user, struct rpc_conn *conn, struct rpc_frames *frames);
    void (*on_close)(void *user, struct rpc_conn *conn); /* may be NULL */
    void *user;
    const struct rpc_method *methods; /* copied */
    size_t method_count;
    uint32_t conns_max; /* 0 means 1024 */
    uint32_t calls_max; /* 0 means 256 */
    uint32_t idle_ms;   /* 0 means 7000 */
    uint32_t grace_ms;  /* how long a stop waits for queued responses to be sent; 0 means 1000 */
};

/* Listen and serve. Errors: TC_EINVAL (address, method table), TC_EUNAVAILABLE (address in use). */
TC_MUST_USE tc_err rpc_server_start(struct rpc *rpc, const struct rpc_server_config *config,
                                    struct rpc_server **ret_server);
uint16_t rpc_server_port(const struct rpc_server *server);
/* Reject new work, wait up to grace_ms for queued responses to be sent, close every connection
 * (calling on_close) and free the server. Unfinished calls fail with TC_ECLOSED at the client, and
 * their handlers may still call rpc_call_reply. Blocks. NULL is a no-op. rpc_stop stops any servers
 * that are still running. */
void rpc_server_stop(struct rpc_server *server);

/* Take a reference, to use a connection outside its callbacks. After on_close, sends fail with
 * TC_ECLOSED. */
struct rpc_conn *rpc_conn_ref(struct rpc_conn *conn);
void rpc_conn_unref(struct rpc_conn *conn);
/* Return the identity from the client's Hello. It is valid while a reference is held. */
const struct rpc_identity *rpc_conn_identity(const struct rpc_conn *conn);
/* A per-connection pointer for the server's use. It is initially NULL; set it in on_open. */
void rpc_conn_set_user(struct rpc_conn *conn, void *user);
void *rpc_conn_user(const struct rpc_conn *conn);
/* Respond to the request with this `id`. If the connection is closed, the response is dropped; the
 * client has already seen TC_ECLOSED. */
void rpc_conn_reply(struct rpc_conn *conn, uint64_t id, uint32_t kind, tc_err err,
                    struct tc_slice payload);
/* Send a one-way frame to the client. Errors: TC_ECLOSED, TC_ELIMIT, TC_EBUSY (the outbox is full;
 * nothing was queued). */
TC_MUST_USE tc_err rpc_conn_send(struct rpc_conn *conn, uint32_t kind, struct tc_slice payload);
/* Close the connection. on_close is called later. */
void rpc_conn_close(struct rpc_conn *conn);

/* Respond to a unary call and free it. The client receives `err` and `payload` unchanged. */
void rpc_call_reply(struct rpc_call *call, tc_err err, struct tc_slice payload);
/* Return how much time remained until the client's deadline when the call arrived, or 0 if the call
 * has no deadline. */
uint32_t rpc_call_deadline_ms(const struct rpc_call *call);
/* Return the role in the client's certificate. */
enum rpc_role rpc_call_role(const struct rpc_call *call);

#endif
