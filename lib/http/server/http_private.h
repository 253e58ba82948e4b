/* Connections and loops of the HTTP server, shared by its files. */
#ifndef TC_HTTP_SERVER_HTTP_PRIVATE_H
#define TC_HTTP_SERVER_HTTP_PRIVATE_H

#include "http/server/http_peer.h"
#include "http/server/http_server.h"

#include <netinet/in.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <stdatomic.h>

enum {
    HTTP__SCRATCH_BYTES = 64 * 1024,
    HTTP__READ_BUDGET_BYTES = 64 * 1024, /* per connection and loop iteration */
    HTTP__WRITE_BUDGET_BYTES = 128 * 1024,
    HTTP__INLINE_BODY_BYTES_MAX = 64 * 1024, /* bodies up to this size share their head's buffer */
    HTTP__POOL_COUNT_MAX = 256,              /* idle request structs kept per loop */
    HTTP__KEEP_BYTES_MAX = 64 * 1024,        /* larger buffers are not kept in the pool */
    HTTP__IOV_COUNT_MAX = 2 * HTTP_PIPELINE_COUNT_MAX,
    HTTP__LINGER_MS = 1000, /* keep reading after an error, so that the client receives it */
    HTTP__TICK_MS = 250,
    HTTP__SHORTAGE_MS = 1000, /* response memory counts as scarce this long after a rejection */
    HTTP__ACCEPT_BATCH = 64,
    HTTP__ACCEPT_PAUSE_MS = 100, /* after running out of file descriptors */
};

enum http__timer {
    HTTP__TIMER_NONE,
    HTTP__TIMER_IDLE,
    HTTP__TIMER_HEAD,
    HTTP__TIMER_BODY,
    HTTP__TIMER_WRITE,
    HTTP__TIMER_LINGER,
    HTTP__TIMER_COUNT,
};

enum http__state {
    HTTP__HEAD,    /* collecting a request head in `in` */
    HTTP__BODY,    /* current->bytes grows to its known end */
    HTTP__CHUNKED, /* current->decoded grows */
    HTTP__CLOSING, /* accepts no more requests, but still sends responses */
    HTTP__LINGER,  /* shut down for writing; input is discarded */
    HTTP__DEAD,    /* socket closed; waiting for dispatched requests to complete */
};

struct http_conn {
    struct http_loop *loop;
    struct tc_list link;    /* all connections of the loop */
    struct tc_list dirty;   /* in loop->dirty: to be processed in this iteration */
    struct tc_list timer;   /* in loop->timers[timer_kind] */
    struct tc_list stalled; /* in loop->stalled: its first response is blocked */
    uint64_t stalled_ms;    /* since when */
    uint64_t deadline_ms;
    enum http__timer timer_kind;
    enum http__state state;
    int fd;
    struct in6_addr sender;
    struct http_peer direct; /* the client, if there are no proxies */
    SSL *ssl;                /* NULL: plain */
    struct tc_buf in;        /* an incomplete head, or bytes buffered while the pipeline is full */
    bool held;               /* `in` holds unparsed requests rather than one incomplete head */
    bool readable;           /* the socket may have more */
    bool hung_up;            /* the peer has stopped sending; read on until end of file */
    bool peer_closed;        /* end of file was read */
    bool blocked;            /* the socket's send buffer is full */
    bool has_more;           /* the last write ended with its budget */
    bool broken;             /* a write failed on another thread */
    struct http_request *current; /* the request whose body is being read; also in queue */
    struct http_chunked chunked;
    size_t body_left_bytes;
    /* Points to `current->bytes` for a small body. For a large body it points to
     * `current->decoded`, which grows only as data arrives. */
    struct tc_buf *body;
    struct tc_list queue; /* requests in order */
    unsigned queue_count;
    size_t sent_bytes; /* of the first response in queue */
};

struct http_loop {
    struct http_server *server;
    unsigned index;
    pthread_t thread;
    pthread_t self; /* written by the loop itself, before its first request */
    int epoll_fd;
    int event_fd;
    uint64_t now_ms;
    uint64_t accept_again_ms; /* when to resume accepting; 0 if not paused */
    int64_t date_s;
    char date[64];
    struct tc_list conns;
    struct tc_list dirty;
    struct tc_list timers[HTTP__TIMER_COUNT]; /* sorted by deadline, as each has a fixed duration */
    struct tc_list stalled;                   /* connections, in order of stalled_ms */
    struct tc_list pool;
    unsigned pool_count;
    uint8_t *scratch;
    /* Protects the loop and its connections. The loop's thread releases it only to wait. */
    pthread_mutex_t turn_lock;
    pthread_mutex_t lock; /* protects the mailbox, and the closing of sockets */
    struct tc_list mailbox;
    bool accepting;
    _Atomic uint64_t accepted_count, refused_count, request_count, fault_count, timeout_count;
    _Atomic uint64_t open_count, in_flight_count, slow_reader_count;
};

struct http_server {
    struct http_options options;
    pthread_mutex_t tls_lock;
    SSL_CTX *tls; /* NULL without TLS; a connection keeps the context it started with */
    int listen_fd;
    uint16_t port;
    bool any_thread_may_write;     /* a write cannot raise SIGPIPE */
    _Atomic uint64_t open_count;   /* over all loops; limited by connection_count_max */
    _Atomic size_t large_bytes;    /* limited by options.large_bytes_max */
    _Atomic size_t response_bytes; /* limited by options.response_bytes_max */
    _Atomic uint64_t shed_count;
    _Atomic uint64_t short_until_ms; /* set when a reservation is rejected */
    _Atomic bool draining;
    _Atomic bool stopping;
    unsigned started_count;
    struct http_loop loops[HTTP_LOOP_COUNT_MAX];
};

/* http_peer.c */
union http__socket_address {
    struct sockaddr_in6 v6;
    struct sockaddr_in v4;
    struct sockaddr any;
};
struct in6_addr http__address_of(const union http__socket_address *socket);

/* http_conn.c */
void http__conn_open(struct http_loop *l, int fd, struct in6_addr sender);
/* Read, parse, dispatch and write as far as possible now; may free the connection. */
void http__conn_pump(struct http_conn *c);
/* Write a connection's only response, if that is all that the connection needs. Otherwise the
 * connection stays dirty. This neither calls the handler nor frees the connection, so any thread
 * that holds turn_lock may call it. */
void http__conn_try_send(struct http_conn *c);
void http__conn_expire(struct http_conn *c);
/* Close the socket. The struct is freed once its last dispatched request has completed. */
void http__conn_kill(struct http_conn *c);
void http__conn_mark_dirty(struct http_conn *c);
/* Called when one of the connection's requests has completed. */
void http__conn_request_done(struct http_conn *c);

/* http_feed.c: turn received bytes into requests. */
void http__feed(struct http_conn *c, struct tc_slice bytes);
/* Queue an error response and stop reading requests. */
void http__reject(struct http_conn *c, unsigned status);
struct http_request *http__request_new(struct http_conn *c);
void http__request_recycle(struct http_request *r);
void http__request_free(struct http_request *r);
/* Free a completed request's memory, except for its response. Used when the response has to wait
 * for the client to read. */
void http__request_shrink(struct http_request *r);

/* http_memory.c: the limits on response memory. */
/* Make r's reservation exactly len bytes. */
void http__reserve_exactly(struct http_request *r, size_t len);
/* Return true if the connection may start another request now. This is always true for a connection
 * with no request in progress. */
bool http__conn_has_room(const struct http_conn *c);
/* Called when the socket is full and responses remain unsent. */
void http__conn_stall(struct http_conn *c);
/* Close a connection that does not read its responses. */
void http__conn_evict(struct http_conn *c);
/* While response memory is short, close the connections that have been stalled for too long. */
void http__evict_stalled(struct http_loop *l);

/* http_send.c: write responses to the socket. Returns false if the connection must be closed. */
bool http__send(struct http_conn *c);

/* http_io.c: the socket, plain or TLS. */
enum http__io {
    HTTP__IO_OK,
    HTTP__IO_AGAIN,
    HTTP__IO_END,
    HTTP__IO_ERROR,
};
enum http__io http__io_read(struct http_conn *c, uint8_t *at, size_t cap, size_t *ret_len);
struct iovec;
enum http__io http__io_write(struct http_conn *c, const struct iovec *iov, int count,
                             size_t *ret_len);
/* Shut down the sending side. Reading continues. */
void http__io_finish(struct http_conn *c);
TC_MUST_USE tc_err http__tls_new(const char *cert_file, const char *key_file, SSL_CTX **ret_tls);

/* http_loop.c */
void *http__loop_main(void *arg);
TC_MUST_USE tc_err http__loop_init(struct http_loop *l, struct http_server *s, unsigned index);
void http__loop_deinit(struct http_loop *l);
void http__loop_wake(struct http_loop *l);

#endif
