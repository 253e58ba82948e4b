/* Declarations shared by peer.c (life cycle and states), session.c (one stream) and request.c.
 *
 * A peer is referenced by the caller until rpc_peer_close, by its timer, and by each session that
 * still has gRPC batches in flight. peer->lock guards all fields, including each session's stream.
 */
#ifndef TC_RPC_PEER_PRIVATE_H
#define TC_RPC_PEER_PRIVATE_H

#include "rpc/client/name_check_private.h"
#include "rpc/client/window_private.h"
#include "rpc/rpc_private.h"

struct rpc__peer_channel {
    grpc_channel *handle;
    uint64_t created_ns;
};

/* One connection attempt and the stream that results from it. */
struct rpc__session {
    struct rpc_peer *peer;
    uint32_t number;
    bool greeted;              /* the server's Hello was accepted */
    bool refused;              /* the server's Hello was rejected; peer->problem has the reason */
    enum rpc_role role;        /* of the server */
    uint64_t unanswered_count; /* requests and heartbeats, including those that have timed out */
    struct rpc__peer_channel channel;
    struct rpc__name_check *name_check; /* set before the peer is UP; may be NULL */
    struct rpc__stream stream;
    struct rpc__tag ended;
    grpc_metadata_array trailing;
    grpc_status_code status;
    grpc_slice details;
    uint64_t started_ns, ping_sent_ns;
};

struct rpc_peer {
    struct tc_list link; /* rpc->peers */
    struct rpc *rpc;
    struct rpc_peer_config config; /* its strings point to the arrays below */
    char target[RPC_NAME_BYTES_MAX], node[RPC_NAME_BYTES_MAX];
    pthread_mutex_t lock;
    pthread_cond_t changed;
    uint32_t refs;
    enum rpc_peer_state state;
    struct rpc__session *session;      /* NULL in BACKOFF and CLOSED */
    uint32_t session_number, failures; /* `failures` counts consecutive ones */
    /* A channel that is still connecting, kept for the next attempt; its handle may be NULL. */
    struct rpc__peer_channel unfinished;
    uint32_t name_failed_at; /* the result of the previous session's name check */
    struct rpc__window window;
    struct rpc__timer timer;
    uint64_t retry_ns, heartbeat_ns; /* times of the next reconnect and heartbeat */
    bool used;                       /* a frame was sent since a heartbeat was last due */
    uint32_t unused_extra_ms; /* by how much an unused stream lengthens its heartbeat interval */
    uint64_t lengthened_until_ns; /* the end of the latest such interval */
    uint64_t rtt_us;
    char problem[128], logged[128];
    bool was_up;
};

void rpc__peer_unref(struct rpc_peer *p);

/* Start a session. The peer must be CONNECTING, and its lock must not be held. */
void rpc__session_start(struct rpc_peer *p);
/* Return true if the session's channel has not finished connecting. */
bool rpc__session_connecting(const struct rpc__session *s);
/* Handle the end of a session's stream: fail its requests and schedule the next session. */
void rpc__peer_lost(struct rpc_peer *p, struct rpc__session *s, const char *why);
/* Move the peer to the UP state after the server's Hello was accepted. */
void rpc__peer_up(struct rpc_peer *p, struct rpc__session *s);

/* These functions complete requests. rpc__peer_replies delivers the responses in `frames`.
 * rpc__peer_fail_session fails the requests of a session. rpc__peer_expire fails overdue requests
 * with TC_ETIMEOUT and returns the time of the next check. The lock must not be held. */
void rpc__peer_replies(struct rpc_peer *p, struct rpc_frames *frames);
void rpc__peer_fail_session(struct rpc_peer *p, uint32_t session, uint64_t sent_seq);
uint64_t rpc__peer_expire(struct rpc_peer *p, uint64_t now_ns);

#endif
