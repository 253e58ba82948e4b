/* wire: the interface of lib/rpc, implemented on the simulated network by rpc_*.c.
 *
 * A stream is a session between a peer (the client side) and a connection (the server side).
 * Like TCP with heartbeats, it is ordered and lossless, stalls while a link is cut, and closes
 * when heartbeats time out. Frames that are queued at the same time travel as one message.
 * Callbacks run on one fiber per struct rpc, or on the fiber that polls it.
 */
#ifndef TC_SIM_SUITE_WIRE_H
#define TC_SIM_SUITE_WIRE_H

#include "rpc/frames.h"
#include "rpc/message.h"
#include "rpc/peer.h"
#include "rpc/server.h"
#include "rpc/unary.h"
#include "sim/suite/suite.h"

enum {
    WIRE_PORT_BASE = 7000,
    REGION_PORT_BASE = 7500, /* plus a replicator's process ID */
    HTTP_PORT_BASE = 8000,   /* a router listens for HTTP on this port plus its process ID */
    WIRE_METHODS_MAX = RPC_METHODS_MAX,
};

enum wire_direction {
    WIRE_UP,   /* peer to connection */
    WIRE_DOWN, /* connection to peer */
};

/* A frame that is queued or in flight. */
struct wire_frame {
    struct tc_list link;
    struct rpc_frame head;
    struct tc_buf payload;
};

struct wire_packet {
    struct tc_list link;
    uint64_t at_ns;
    struct rpc_frames *frames;
};

/* Both ends of a stream. It is never freed. */
struct wire_session {
    struct tc_list link; /* in all sessions */
    uint32_t ends[2];    /* process IDs of the peer and of the connection */
    uint64_t incarnations[2];
    struct rpc_peer *peer; /* NULL: that end is gone */
    struct rpc_conn *conn;
    struct tc_list outbox[2]; /* wire_frame, by direction */
    bool flushing[2];
    struct tc_list in_flight[2]; /* wire_packet */
    uint64_t stalled_ns[2];      /* the last retry delay, by direction */
    uint64_t heard_ns[2];        /* last receive time of the peer and of the connection */
};

typedef void (*wire_fn)(void *arg);

struct rpc {
    struct tc_list link; /* in its process */
    struct suite_proc *proc;
    uint64_t incarnation;
    char cluster[RPC_NAME_BYTES_MAX];
    char daemon[RPC_NAME_BYTES_MAX];
    char node[RPC_NAME_BYTES_MAX];
    char zone[RPC_NAME_BYTES_MAX];
    struct rpc_identity self;
    struct tc_list posts; /* callbacks that wait to run */
    struct suite_fiber *fiber;
    bool running;               /* the fiber is running callbacks */
    struct suite_fiber *poller; /* runs the callbacks instead of `fiber`, or NULL */
    bool woken;                 /* rpc_poll must return */
    bool is_busy;               /* the last poll ran several callbacks */
    bool stopping;
    struct tc_list peers;
    struct tc_list servers;
    struct tc_list calls; /* unary, outstanding */
    struct rpc_stats stats;
    bool trusts[SUITE_REGIONS_MAX];
};

struct wire_slot {
    struct tc_list link;
    uint64_t id;
    bool sent;
    rpc_reply_fn done;
    void *user;
};

struct rpc_peer {
    struct tc_list link;
    struct rpc *rpc;
    struct rpc_peer_config config;
    char target[128];
    char expected[RPC_NAME_BYTES_MAX];
    enum rpc_peer_state state;
    uint64_t number; /* unique in the run; events use it instead of a pointer */
    uint32_t failures;
    struct wire_session *session;
    struct tc_list early; /* wire_frame queued while connecting */
    struct tc_list slots;
    uint32_t slot_count;
    bool finished;
};

struct rpc_server {
    struct tc_list link;
    struct rpc *rpc;
    struct rpc_server_config config;
    uint32_t port;
    struct rpc_method methods[WIRE_METHODS_MAX];
    struct tc_list conns;
    bool finished;
};

struct rpc_conn {
    struct tc_list link; /* in its server, while open */
    int refs;
    struct rpc_server *server;
    struct wire_session *session; /* NULL: closed */
    struct rpc_identity identity;
    char names[4][RPC_NAME_BYTES_MAX];
    void *user;
};

/* rpc_core.c */
/* Run fn on the rpc's fiber; nothing happens if its process has ended since. */
void wire_post(struct rpc *rpc, wire_fn fn, void *arg);
bool wire_alive(const struct rpc *rpc);
bool wire_poll_pause(struct rpc *rpc);
void wire_poll_resume(struct rpc *rpc, bool paused);
/* Return the live server that listens on HOST:PORT, or NULL. */
struct rpc_server *wire_listener(struct suite *s, const char *target);
/* Return the RPC port of a process's store. Pass store 0 for daemons that have no stores. */
uint32_t wire_port(const struct suite *s, uint32_t proc, uint32_t store);
uint32_t wire_proc_of(const char *target);

/* rpc_frames.c */
struct wire_frame *wire_frame_new(struct rpc_frame head, struct tc_slice payload);
struct wire_frame *wire_frame_new_message(struct rpc_frame head, const ProtobufCMessage *message);
/* Move the queued frames into one batch. */
struct rpc_frames *wire_frames_take(struct tc_list *frames);
/* Return a batch of only the replies, or only the other frames, that shares f's payloads. Return
 * NULL if it would be empty. */
struct rpc_frames *wire_frames_filter(struct rpc_frames *f, bool replies);
void wire_frames_drop(struct tc_list *frames);

/* rpc_session.c */
struct wire_session *wire_session_new(struct rpc_peer *peer, struct rpc_server *server);
void wire_session_push(struct wire_session *w, enum wire_direction direction, struct wire_frame *f);
/* Close one end. The other end receives a reset unless the link is cut. */
void wire_session_leave(struct wire_session *w, enum wire_direction from_end);

/* rpc_peer.c */
/* Events refer to a peer by number, because it may be freed before they run. */
struct wire_peer_ref {
    struct suite_proc *proc;
    uint64_t incarnation;
    uint64_t number;
};
/* Return the peer, or NULL if it was closed or its process has ended. */
struct rpc_peer *wire_peer_find(const struct wire_peer_ref *a);
void wire_peer_up(struct rpc_peer *p, struct wire_session *w);
void wire_peer_lost(struct rpc_peer *p, struct wire_session *w);
void wire_peer_finish(struct rpc_peer *p);

/* rpc_request.c */
/* Return a number that is unique in the run. */
uint64_t wire_next_id(void);
/* Fail all outstanding requests of the peer. */
void wire_peer_fail(struct rpc_peer *p);
void wire_peer_take(struct rpc_peer *p, struct rpc_frames *frames);
void wire_peer_sent(struct rpc_peer *p, const struct rpc_frames *frames);

/* rpc_server.c */
struct rpc_conn *wire_conn_new(struct rpc_server *server, const struct rpc *client,
                               struct wire_session *w);
void wire_conn_lost(struct rpc_conn *c);

/* rpc_unary.c */
void wire_calls_killed(struct suite_proc *p);
void wire_calls_finish(struct rpc *rpc);

#endif
