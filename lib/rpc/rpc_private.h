/* Internals of lib/rpc: the instance, completion tags, timers, the outbox, and the stream that
 * underlies both a server's connection and a client's peer. */
#ifndef TC_RPC_RPC_PRIVATE_H
#define TC_RPC_RPC_PRIVATE_H

#include "base/assert.h"
#include "base/buf.h"
#include "base/list.h"
#include "base/map.h"
#include "rpc/batch_private.h"
#include "rpc/rpc.h"
#include "rpc/server.h"

#include <grpc/grpc.h>
#include <pthread.h>

#define RPC__ERR_KEY     "tercet-err"
#define RPC__CLUSTER_KEY "tercet-cluster-bin" /* key in a unary call's initial metadata */

/* The target of a completion queue event; `fn` runs on a queue thread. Always pass a tag to gRPC
 * through rpc__tag_give. gRPC already synchronizes the handover, but ThreadSanitizer cannot see
 * inside gRPC and needs this release/acquire pair. */
struct rpc__tag {
    void (*fn)(struct rpc__tag *tag, bool ok);
    uint32_t given;
    bool failed; /* the result of an event that rpc__poll_repost has put back into the queue */
};

static inline void *rpc__tag_give(struct rpc__tag *tag) {
    __atomic_store_n(&tag->given, 1, __ATOMIC_RELEASE);
    return tag;
}

static inline struct rpc__tag *rpc__tag_take(void *from_queue) {
    struct rpc__tag *tag = from_queue;
    uint32_t given = __atomic_load_n(&tag->given, __ATOMIC_ACQUIRE);
    TC_ASSERT(given == 1);
    return tag;
}

/* A timer that is embedded in an object. `fn` runs on the timer thread and returns the time of its
 * next run. If it returns 0, the timer is unlinked and `forget` drops the timer's reference to the
 * object. To end its timer, an object makes the timer due immediately and lets `fn` return 0. */
struct rpc__timer {
    struct tc_list link;
    uint64_t due_ns;
    uint64_t (*fn)(struct rpc__timer *t, uint64_t now_ns);
    void (*forget)(struct rpc__timer *t);
};

struct rpc__timers {
    pthread_mutex_t lock;
    pthread_cond_t wake;
    struct tc_list all;
    uint64_t wake_ns; /* when the timer thread next wakes */
    bool stop;
    pthread_t thread;
    const char *thread_name;
};

/* File metadata, used to detect that a file has changed without reading it. */
struct rpc__stamp {
    int64_t s, ns; /* modification time */
    uint64_t inode, bytes;
};

enum {
    RPC__TLS_FILES = 3, /* certificate, key, CA */
};

/* Empty unless the instance talks to other regions. All strings are on the heap. */
struct rpc__trust {
    char *own_ca;
    struct tc_map cas;      /* PEM, by region */
    struct tc_map verified; /* region, by the PEM of a client's certificates */
    uint64_t verified_until_ns;
};

struct rpc__tls {
    char *paths[RPC__TLS_FILES];              /* NULL without TLS */
    pthread_mutex_t lock;                     /* guards the fields below */
    struct tc_buf texts[RPC__TLS_FILES];      /* PEM, NUL-terminated */
    struct rpc__stamp stamps[RPC__TLS_FILES]; /* of the files at the last load attempt */
    uint32_t version;                         /* atomic; incremented when `texts` or CAs change */
    struct rpc__trust trust;
};

/* poll.c: tracks which threads poll for events. Either the queue threads poll, or they are parked
 * while one of the caller's threads polls. */
struct rpc__polling {
    pthread_mutex_t lock; /* guards parked_count and writes to caller_polls */
    pthread_cond_t changed;
    uint32_t parked_count; /* number of parked queue threads */
    bool caller_polls;     /* atomic; `thread` is polling */
    pthread_t thread;      /* atomic */
    bool woken;            /* atomic; rpc_poll must return */
    bool waking;           /* atomic; the `wake` tag is in the queue */
    grpc_channel *channel; /* a lame channel that exists only for `call` */
    grpc_call *call;       /* its empty batches serve as user events */
    struct rpc__tag wake;
    struct rpc__tag call_back; /* makes a queue thread park */

    /* The remaining fields belong to the polling thread. */
    struct rpc__stream *postponed; /* streams whose next receive waits for a send */
    uint64_t message_count;        /* messages received */
    uint64_t returned_ns;          /* when rpc_poll last returned */
    uint32_t load;                 /* rises when a check finds another message, and falls if not */
    uint32_t unchecked_count;      /* consecutive polls that did not check for more messages */
    bool skipped;                  /* the last poll did not call gRPC at all */
};

struct rpc {
    char cluster[RPC_NAME_BYTES_MAX], daemon[RPC_NAME_BYTES_MAX];
    char node[RPC_NAME_BYTES_MAX], zone[RPC_NAME_BYTES_MAX];
    struct rpc_identity self; /* points to the four arrays above */
    void (*log)(void *user, tc_err err, const char *text);
    void *log_user;
    struct rpc__tls tls;
    char server_name[RPC_NAME_BYTES_MAX];
    char region[RPC_NAME_BYTES_MAX]; /* "" unless rpc_region_start created the instance */
    struct tc_buf hello;             /* the batch that opens each stream */
    grpc_completion_queue *cq;
    pthread_t threads[RPC_THREAD_COUNT_MAX];
    uint32_t thread_count;
    struct rpc__polling polling;
    bool any_cluster;
    uint32_t connect_wait_ms;
    struct rpc__timers timers;
    struct rpc_stats stats; /* relaxed atomics */
    pthread_mutex_t lock;   /* guards the lists below */
    pthread_cond_t changed;
    struct tc_list servers, peers, unary_calls;
    struct tc_list unary_targets; /* the least recently used first */
    struct tc_map unary_targets_by_name;
    uint32_t unary_call_count;
    bool stopping;
};

#define RPC__COUNT(rpc, field, n) __atomic_fetch_add(&(rpc)->stats.field, (n), __ATOMIC_RELAXED)

uint64_t rpc__now_ns(void);
__attribute__((format(printf, 3, 4))) void rpc__log(struct rpc *rpc, tc_err err, const char *fmt,
                                                    ...);
/* Return a grpc_slice that points to `text`, which must outlive the slice. */
grpc_slice rpc__slice_static(const char *text);
/* Copy a grpc_slice as a string, truncating it to fit. */
void rpc__slice_text(grpc_slice s, char *to, size_t to_bytes);

/* timer.c */
void rpc__timers_start(struct rpc__timers *ts, const char *thread_name);
void rpc__timers_stop(struct rpc__timers *ts); /* waits until all timers have ended */
void rpc__timer_add(struct rpc__timers *ts, struct rpc__timer *t, uint64_t due_ns);
/* Move the timer to due_ns if that is earlier than its current time. */
void rpc__timer_sooner(struct rpc__timers *ts, struct rpc__timer *t, uint64_t due_ns);

/* poll.c */
void *rpc__queue_main(void *rpc);
void rpc__polling_start(struct rpc *rpc);
void rpc__polling_stop(struct rpc *rpc);   /* before the queue is shut down */
void rpc__polling_deinit(struct rpc *rpc); /* after all threads have exited */
/* Call these around any wait for RPC events. If the caller is the polling thread, the queue threads
 * take over polling between the two calls. */
bool rpc__poll_pause(struct rpc *rpc);
void rpc__poll_resume(struct rpc *rpc, bool paused);
/* Put an event that the calling thread must not handle back into the queue. */
void rpc__poll_repost(struct rpc *rpc, struct rpc__tag *tag, bool ok);
/* Count a received message. Returns true if the caller is the polling thread and is lightly loaded,
 * so that the stream's next receive may be postponed. */
bool rpc__poll_note_message(struct rpc *rpc);

/* server/role.c: return the role in the certificate of the call's other end. */
enum rpc_role rpc__role_of(grpc_call *call);

/* tls.c: loads and validates the TLS files and creates client and server credentials. If TLS is not
 * configured, it creates gRPC's insecure credentials. */
TC_MUST_USE tc_err rpc__tls_load(struct rpc *rpc, const struct rpc_tls *tls);
void rpc__tls_deinit(struct rpc__tls *t);
/* Return a number that increases whenever new files take effect. Does no file I/O. */
uint32_t rpc__tls_version(const struct rpc *rpc);
grpc_channel_credentials *rpc__client_creds(struct rpc *rpc);
/* Return NULL if the region is not trusted. */
grpc_channel_credentials *rpc__region_creds(struct rpc *rpc, const char *region);
/* The version of the TLS files that a server's handshakes use. This struct must live as long as the
 * server. */
struct rpc__tls_served {
    struct rpc *rpc;
    uint32_t version;
};
grpc_server_credentials *rpc__server_creds(struct rpc__tls_served *served);

/* trust.c. A returned string is the reason for a rejection, and NULL means success. */
void rpc__trust_deinit(struct rpc__trust *t);
/* Check this region's own files. For these two functions, the caller holds rpc->tls.lock. */
const char *rpc__trust_adopt_files(struct rpc *rpc, struct tc_slice cert, struct tc_slice ca);
void rpc__trust_append_cas(const struct rpc__trust *t, struct tc_buf *ret_pem);
const char *rpc__trust_check_client(struct rpc *rpc, grpc_call *call,
                                    char ret_region[RPC_NAME_BYTES_MAX]);
/* A verify_peer_callback, which gRPC calls after it has verified the chain and the host name. */
int rpc__trust_check_server(const char *host, const char *pem, void *user);

/* channel.c */
enum {
    RPC__HANDSHAKE_TIMEOUT_MS = 20000,
    RPC__CONNECT_WAIT_MS = 3000,
};
/* Return true if target is HOST:PORT with a port up to 65535. */
bool rpc__target_ok(const char *target);
/* Return true if the HOST of a valid target is not an IP address. */
bool rpc__target_has_name(const char *target);
/* Create a channel that has its own connection. */
grpc_channel *rpc__channel_new(struct rpc *rpc, const char *target);
/* The same for another region. Returns NULL if the region is not trusted. */
grpc_channel *rpc__region_channel_new(struct rpc *rpc, const char *region, const char *target);
grpc_server *rpc__server_new(const struct rpc *rpc, const char *listen, uint32_t streams_max);
/* Returns the bound port, or 0 on failure. */
int rpc__server_bind(struct rpc__tls_served *served, grpc_server *server, const char *listen);

/* frames.c: decode one received message. Takes ownership of the buffer. */
TC_MUST_USE tc_err rpc__frames_new(grpc_byte_buffer *message, struct rpc_frames **ret_frames);
/* Remove, in place, the frames for which `keep` returns false. */
void rpc__frames_filter(struct rpc_frames *f,
                        bool (*keep)(void *user, const struct rpc_frame *frame), void *user);
/* Return a new batch with the frames for which `keep` returns true. Takes over the reference to
 * f. */
struct rpc_frames *rpc__frames_view_take(struct rpc_frames *f,
                                         bool (*keep)(void *user, const struct rpc_frame *frame),
                                         void *user);
/* Return the buffer's bytes as one contiguous slice, which the caller must unref. */
TC_MUST_USE tc_err rpc__flatten(grpc_byte_buffer *message, grpc_slice *ret_slice);

/* hello.c: encodes and validates the Hello message. If the Hello is rejected, `problem` has the
 * reason. */
void rpc__hello_encode(const struct rpc_identity *self, struct tc_buf *ret_batch);
struct rpc__hello {
    char cluster[RPC_NAME_BYTES_MAX], daemon[RPC_NAME_BYTES_MAX];
    char node[RPC_NAME_BYTES_MAX], zone[RPC_NAME_BYTES_MAX];
};
TC_MUST_USE tc_err rpc__hello_check(const struct rpc *rpc, const struct rpc_frames *frames,
                                    struct rpc__hello *ret_hello, char *problem,
                                    size_t problem_bytes);

/* outbox.c: frames that wait to be sent, grouped into chunks. Each chunk becomes one message. */
struct rpc__chunk {
    struct rpc__chunk *next;
    struct tc_buf bytes;
    struct tc_buf moved;    /* the last frame's payload, if it was not copied to `bytes` */
    uint64_t seq;           /* increasing sequence number within the outbox */
    uint64_t release_bytes; /* window bytes of one-way frames, released when it is sent */
    uint32_t frames;
};

static inline size_t rpc__chunk_bytes(const struct rpc__chunk *c) {
    return c->bytes.len + c->moved.len;
}

struct rpc__outbox {
    struct rpc__chunk *head, *tail;
    uint64_t bytes;
    uint64_t next_seq;
    size_t hint_bytes; /* size of the last message, reserved for the next */
};

/* Queue a frame and return the seq of its chunk. */
uint64_t rpc__outbox_push(struct rpc__outbox *o, const struct rpc_frame *head,
                          const struct rpc__payload *p, uint64_t release_bytes);
struct rpc__chunk *rpc__outbox_pop(struct rpc__outbox *o);
/* Drop all chunks, and return the number of bytes that this frees in the peer's window. */
uint64_t rpc__outbox_clear(struct rpc__outbox *o);
void rpc__chunk_free(struct rpc__chunk *c);
/* Move the chunk's bytes into a send buffer. */
grpc_byte_buffer *rpc__chunk_take_buffer(struct rpc__chunk *c);

/* stream.c: one bidirectional call, on the client or the server.
 *
 * At most one receive and one send are in flight. `ops` counts the batches that gRPC has not
 * completed yet. When the last one completes after `over` was set, the call is released and on_gone
 * runs once. `lock` belongs to the owner and guards every field; each function says whether the
 * caller must hold it.
 *
 * If a receive starts while no message is buffered, gRPC immediately writes a WINDOW_UPDATE frame
 * for the bytes that arrived since its last write (StreamFlowControl::UpdateAction in gRPC 1.51).
 * That costs as many system calls and wake-ups as a message. A receive that starts right after a
 * send costs nothing, because the send has carried the update. A stream therefore pauses between a
 * message and its next send if it expects nothing, or if the polling thread is about to respond.
 */
struct rpc__stream {
    struct rpc *rpc;
    grpc_call *call;
    pthread_mutex_t *lock;
    struct rpc__outbox outbox;
    bool open;     /* both Hellos were exchanged, so the outbox may be sent */
    bool sending;  /* a send is in flight */
    bool over;     /* the stream is ending; no new batch may start */
    bool deferred; /* a thread in rpc_hold will flush it soon */
    struct rpc__stream *next_deferred;
    bool paused;    /* the next send also starts the next receive */
    bool postponed; /* the stream is in rpc__polling.postponed */
    struct rpc__stream *next_postponed;
    uint32_t ops;
    uint64_t sent_seq; /* highest chunk handed to gRPC */
    uint64_t last_received_ns, last_sent_ns;
    struct rpc__chunk *in_flight;
    grpc_byte_buffer *send_buffer, *receive_buffer;
    struct rpc__tag sent, received;
    grpc_metadata_array initial;
    bool receives_initial; /* set on a client until its first receive */
    /* Called for each message; the callee owns `frames`. Returns false to end the stream. */
    bool (*on_message)(struct rpc__stream *s, struct rpc_frames *frames);
    /* Called with the lock held when window bytes are released, because their frames were sent or
     * dropped with the stream. May be NULL. */
    void (*on_sent)(struct rpc__stream *s, uint64_t release_bytes);
    void (*on_gone)(struct rpc__stream *s);
    /* Called with the lock held. Returns true if no message can arrive before the next send. May be
     * NULL. */
    bool (*expects_nothing)(struct rpc__stream *s);
};

void rpc__stream_init(struct rpc__stream *s, struct rpc *rpc, pthread_mutex_t *lock);
/* Start a gRPC batch that the caller has already counted in s->ops. The lock must not be held. */
void rpc__stream_start(struct rpc__stream *s, const grpc_op *ops, size_t count,
                       struct rpc__tag *tag);
/* Start the next receive. The lock must not be held, and no receive may be in flight. */
void rpc__stream_receive(struct rpc__stream *s);
/* Start the receives that the polling thread has postponed. Only that thread may call this. */
void rpc__stream_resume_postponed(struct rpc *rpc);
/* Send the queued frames unless a send is in flight. The lock is held on entry and released on
 * return. On a queue thread the send is deferred until the ready events have been handled
 * (rpc__deferred_flush), so that the responses to many messages are sent as one. */
void rpc__stream_flush_unlock(struct rpc__stream *s);
/* These functions manage the sends that the calling thread holds back (see rpc_hold). rpc__deferred
 * returns true if there are any. */
bool rpc__deferred(void);
void rpc__deferred_idle(bool idle); /* set if a queue thread had to sleep for its event */
void rpc__deferred_flush(void);
void rpc__deferred_begin(struct rpc *rpc); /* make the polling thread hold its sends */
void rpc__deferred_end(void);
/* Mark the stream as ending. Returns the call, which the caller must pass to rpc__cancel, or NULL
 * if the stream was already ending. The caller holds the lock; the stream may be freed as soon as
 * the lock is released. */
grpc_call *rpc__stream_end(struct rpc__stream *s);
void rpc__cancel(grpc_call *call, grpc_status_code status, const char *why);
/* rpc__stream_end followed by rpc__cancel; on_gone runs later. The lock must not be held. */
void rpc__stream_cancel(struct rpc__stream *s, grpc_status_code status, const char *why);
/* Record that a batch has completed. May call on_gone. The lock must not be held. */
void rpc__stream_op_done(struct rpc__stream *s);

/* Close all peers and cancel all unary calls. rpc->stopping must be set. */
void rpc__peers_stop(struct rpc *rpc);
void rpc__unary_stop(struct rpc *rpc);

#endif
