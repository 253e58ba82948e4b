/* The front door: a strict HTTP/1.1 server on epoll for many keep-alive connections.
 *
 * Threads: each loop thread owns its connections. The handler runs on a loop thread and must not
 * block; it answers by filling the response fields and calling http_respond, then or later, from
 * any thread. Answers leave in the order of the requests of their connection.
 * Memory: a request and its views (head, body) live from the handler's call to http_respond. When
 * the client went away meanwhile the answer is dropped, the request stays valid all the same.
 *
 * Limits: heads of 16 KiB (431), bodies of body_bytes_max (413) and of all connections together
 * (503), slow heads and bodies (408), 16 pipelined requests per connection (then reading waits),
 * connections (refused beyond).
 *
 * Response memory: a response counts from the moment it is produced until it was written to the
 * socket. A connection starts no further request while its responses, unsent or expected, take
 * HTTP_CONN_RESPONSE_BYTES_MAX. All connections share response_bytes_max (http_response_reserve).
 * When that runs short, each connection is served one request at a time, and those that have not
 * read a response for stall_ms_max are closed.
 */
#ifndef TC_ROUTER_HTTP_SERVER_H
#define TC_ROUTER_HTTP_SERVER_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/list.h"
#include "router/http/http_parser.h"

enum {
    HTTP_LOOP_COUNT_MAX = 64,
    HTTP_PIPELINE_COUNT_MAX = 16,
    HTTP_BODY_BYTES_MAX = 16 * 1024 * 1024,
    HTTP_CONN_RESPONSE_BYTES_MAX = 8 * 1024 * 1024,
    HTTP_SMALL_RESPONSE_BYTES = 16 * 1024,       /* never refused */
    HTTP_LARGE_RESPONSE_BYTES = 2 * 1024 * 1024, /* larger ones get three quarters of the limit */
};

struct http_server;
struct http_conn;
struct http_loop;

struct http_request {
    /* For the handler to read. */
    const struct http_head *head;
    struct tc_slice body;
    unsigned fault_status; /* not 0: not a request but a refusal by the server with this status, of
                              which head and body are empty; fill the texts and answer at once */
    unsigned loop_index;
    struct tc_arena arena; /* for the handler; reset after the answer left */
    void *user;            /* the handler's */
    struct tc_buf plain;   /* the handler's: a body it has unpacked, see http_request_charge */

    /* For the handler to fill. */
    unsigned status;
    struct tc_buf headers; /* whole lines "Name: value\r\n"; framing headers are added */
    struct tc_buf answer;
    size_t expected_bytes; /* how large the answer may become; set on the loop thread */

    /* The server's own. */
    struct tc_list link; /* in the connection's queue, in request order */
    struct tc_list mail; /* in the loop's mailbox */
    struct http_conn *conn;
    struct http_loop *loop;
    struct http_head parsed;
    struct tc_buf bytes;   /* head, then a body of known length; never moves once parsed */
    struct tc_buf decoded; /* a chunked body */
    struct tc_buf out;     /* the response head */
    bool continue_due;     /* 100 Continue must be sent */
    bool dispatched;
    bool done;
    bool close_after;
    size_t charged_bytes;          /* of decoded and plain, held against large_bytes_max */
    _Atomic size_t reserved_bytes; /* held against response_bytes_max */
};

typedef void (*http_handler)(void *user, struct http_request *r);

/* How many loops suit so many processors when each has a second thread's work behind it. */
unsigned http_loops_for(unsigned cpu_count);

struct http_options {
    const char *host; /* numeric IPv4 or IPv6 */
    uint16_t port;    /* 0: any */
    unsigned loop_count;
    unsigned connection_count_max;
    size_t body_bytes_max;
    size_t large_bytes_max; /* large and chunked bodies in memory, all connections together; 503 */
    size_t response_bytes_max; /* responses being produced or unsent, all connections together */
    unsigned head_ms_max;
    unsigned body_ms_max;
    unsigned idle_ms_max;
    unsigned write_ms_max; /* without any progress of a response */
    unsigned stall_ms_max; /* for reading one response while response memory is short */
    const char *cert_file; /* PEM; with key_file: TLS */
    const char *key_file;
    http_handler handler;
    void *user;
    /* Around all handler calls of one turn of a loop, on its thread; both or neither. */
    void (*turn_begin)(void *turn_user);
    void (*turn_end)(void *turn_user);
    void *turn_user;
    uint64_t (*now_s)(void *now_user); /* Unix time of answers; NULL: the system's clock */
    void *now_user;
};

struct http_stats {
    uint64_t accepted_count;
    uint64_t refused_count; /* connections beyond the maximum */
    uint64_t request_count;
    uint64_t fault_count;   /* requests refused by the server itself */
    uint64_t timeout_count; /* slow heads, bodies and readers */
    uint64_t open_count;    /* connections now */
    uint64_t in_flight_count;
    uint64_t response_bytes;    /* held against response_bytes_max now */
    uint64_t shed_count;        /* reservations of response memory that were refused */
    uint64_t slow_reader_count; /* connections closed because they did not read */
};

/* 127.0.0.1, any port, 1 loop, 4096 connections; bodies of 16 MiB, 512 MiB in all; 10 s for a head,
 * 30 s for a body, 120 s idle, 30 s without progress of a writer; responses of 512 MiB in all, 2 s
 * for a stalled one. */
struct http_options http_options_default(void);

/* Bind, listen and start the loop threads.
 *   Errors  TC_EINVAL  the address or certificate is not usable
 *           TC_EIO     the system refused; errno says why */
TC_MUST_USE tc_err http_server_start(const struct http_options *options,
                                     struct http_server **ret_server);
uint16_t http_server_port(const struct http_server *s);
struct http_stats http_server_stats(struct http_server *s);
/* Of a server with TLS: read its certificate and key files anew, for connections from now on; open
 * ones keep what they began with. TC_EINVAL: not usable, the old certificate stays. */
TC_MUST_USE tc_err http_server_renew_cert(struct http_server *s, const char *cert_file,
                                          const char *key_file);
/* Whether the two files are a certificate and its key. */
bool http_cert_usable(const char *cert_file, const char *key_file);
/* Stop accepting, close idle connections, answer what is in flight with Connection: close. */
void http_server_drain(struct http_server *s);
/* Close everything and join. Every request must have been answered. NULL is a no-op. */
void http_server_free(struct http_server *s);

/* Hold len bytes that the handler keeps for r against large_bytes_max, until r is answered. False:
 * all connections together hold too much. */
bool http_request_charge(struct http_request *r, size_t len);

/* Count len more bytes, which the handler is about to keep for r's response, against
 * response_bytes_max. False: there is no room and nothing was counted. Any thread, concurrently.
 * http_respond replaces all reservations by the size of the response, whatever the limit. */
bool http_response_reserve(struct http_request *r, size_t len);

/* The client sends no more: it may have given r up before it was read. Only before the handler
 * returns. */
bool http_request_hung_up(const struct http_request *r);

/* Hand the filled response over; r must not be touched afterwards. */
void http_respond(struct http_request *r);

#endif
