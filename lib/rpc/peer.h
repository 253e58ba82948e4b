/* A peer: a long-lived client stream to one target, which reconnects automatically.
 *
 *   CONNECTING -> UP          when the server's Hello has been validated
 *   UP -> BACKOFF             when the stream is lost, nothing arrives for silence_ms, or the
 *                             target's name turns out to have a different address
 *   BACKOFF -> CONNECTING     after 50, 200 and then 500 ms
 *
 * In CONNECTING and UP, requests and one-way frames are queued and sent in order. In BACKOFF they
 * are rejected immediately, so that the caller can try another node. Every peer has its own
 * connection, so use a second peer to the same target for bulk data.
 *
 * If there is no connection after connect_ms, the queued requests fail and the peer enters BACKOFF.
 * A handshake that is still running continues, and the next attempt uses it.
 *
 * Window: at most frames_max requests may be outstanding. At most bytes_max payload bytes may be
 * outstanding or queued, although a single frame always fits. Further sends fail immediately with
 * TC_EBUSY.
 *
 * A stream with traffic in both directions sends no heartbeats. Heartbeats queue behind the message
 * that is being written. A payload that takes longer than silence_ms to transmit therefore ends the
 * stream, so send bulk data in pieces. With the default timers, heartbeat_ms and silence_ms are a
 * second longer while the stream is unused.
 *
 * If rpc_peer_request returns TC_OK, its callback runs exactly once, with one of these results:
 *   from_peer is true   the server responded; err and payload are the server's
 *   TC_ETIMEOUT         the deadline passed; the outcome is unknown
 *   TC_ECLOSED          the request was sent and the stream was lost; the outcome is unknown
 *   TC_EUNAVAILABLE     the request was never sent and had no effect
 */
#ifndef TC_RPC_PEER_H
#define TC_RPC_PEER_H

#include "rpc/frames.h"
#include "rpc/rpc.h"

enum {
    RPC_PEER_FRAMES_MAX = 65536, /* upper bound of frames_max */
};

enum rpc_peer_state {
    RPC_PEER_CONNECTING,
    RPC_PEER_UP,
    RPC_PEER_BACKOFF,
    RPC_PEER_CLOSED,
};

struct rpc_reply {
    tc_err err;
    bool from_peer;
    struct tc_slice payload;   /* valid during the callback, or while `frames` is referenced */
    struct rpc_frames *frames; /* NULL unless from_peer; rpc_frames_ref keeps the payload */
};

typedef void (*rpc_reply_fn)(void *user, const struct rpc_reply *reply);

struct rpc_peer_config {
    const char *target;  /* HOST:PORT */
    const char *node;    /* node name that the server's Hello must have; NULL or "" accepts any */
    uint32_t frames_max; /* 0 means 4096 */
    uint64_t bytes_max;  /* 0 means 16 MiB */
    /* Called with frames that are not responses. The callee owns one reference. May be NULL. */
    void (*on_frames)(void *user, struct rpc_peer *peer, struct rpc_frames *frames);
    /* The server sends such frames only while it owes a response. The peer then need not receive
     * between a response and its next send, which saves a write. */
    bool frames_precede_responses;
    /* Called whenever the peer enters or leaves UP. May be NULL. */
    void (*on_state)(void *user, struct rpc_peer *peer, enum rpc_peer_state state);
    void *user;
    uint32_t heartbeat_ms; /* 0 means 1000 */
    uint32_t silence_ms;   /* close the stream if nothing is received for this long; 0 means 3000 */
    uint32_t connect_ms;   /* how long queued requests wait for a connection; 0 means 1000 */
    /* No client request depends on how soon this stream is found dead. The defaults of heartbeat_ms
     * and silence_ms are then 3 s longer, which cuts the cost of an idle stream to a quarter. */
    bool is_background;
};

struct rpc_peer_stats {
    enum rpc_peer_state state;
    uint32_t outstanding_count; /* requests waiting for a response */
    uint64_t outbox_bytes;      /* queued, not handed to gRPC yet */
    uint64_t window_bytes;      /* counted against bytes_max */
    uint64_t rtt_us;            /* round-trip time of the last heartbeat; 0 before the first */
    char problem[128];          /* why the peer is not UP, or "" */
};

/* Start connecting. Errors: TC_EINVAL (target, limits) */
TC_MUST_USE tc_err rpc_peer_open(struct rpc *rpc, const struct rpc_peer_config *config,
                                 struct rpc_peer **ret_peer);
/* Complete every outstanding request, close the stream and free the peer. Blocks; no callback of
 * this peer runs after it returns. NULL is a no-op. rpc_stop closes any peers that are still open.
 */
void rpc_peer_close(struct rpc_peer *peer);

/* Send a request. A deadline_ms of 0 means no deadline, but the request still fails if the stream
 * is lost.
 * Errors (the callback is not called): TC_EBUSY (window full), TC_EUNAVAILABLE (in BACKOFF),
 * TC_ELIMIT (payload too large), TC_ECLOSED (closing). */
TC_MUST_USE tc_err rpc_peer_request(struct rpc_peer *peer, uint32_t kind, struct tc_slice payload,
                                    uint32_t deadline_ms, rpc_reply_fn done, void *user);
/* Send a one-way frame, which is lost without notice if the stream breaks. Errors are as for
 * rpc_peer_request. */
TC_MUST_USE tc_err rpc_peer_send(struct rpc_peer *peer, uint32_t kind, struct tc_slice payload);
enum rpc_peer_state rpc_peer_state(const struct rpc_peer *peer);
const char *rpc_peer_target(const struct rpc_peer *peer);
void rpc_peer_stats(struct rpc_peer *peer, struct rpc_peer_stats *ret_stats);

#endif
