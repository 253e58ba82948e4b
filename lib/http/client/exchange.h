/* Outgoing HTTP and HTTPS requests. Only this library calls libcurl.
 *
 * Zero an exchange, fill in its request, add headers, and pass it to http_exchange_run or to a
 * driver. It can be sent again once it has ended. Only one thread may use it at a time, and it must
 * not move after it was first sent.
 *
 * Redirects are never followed, and failures are not retried, with one exception: libcurl sends a
 * request again if a reused connection breaks before the first byte of the response. Either
 * `own_connection` or `may_send` can prevent that. */
#ifndef TC_HTTP_CLIENT_EXCHANGE_H
#define TC_HTTP_CLIENT_EXCHANGE_H

#include "base/buf.h"
#include "base/err.h"

#include <stdatomic.h>

enum {
    HTTP_DETAIL_BYTES = 256,
};

/* The authorities for a server's certificate. The default is the system's bundle together with its
 * certificate directory. A string that is NULL or empty is not set. */
struct http_trust {
    const char *ca_file, *ca_pem; /* either one replaces the bundle */
    bool is_exclusive;            /* if one of them is set, ignore the directory too */
    /* Optional. Receives OpenSSL's SSL_CTX and the request's `user` before a handshake. */
    void (*configure_tls)(void *ssl_ctx, void *user);
};

/* Strings are copied when the request starts. Everything else is borrowed until it ends. */
struct http_outgoing {
    const char *method, *url;
    struct tc_slice body;    /* of a POST or PUT */
    struct tc_buf *response; /* is cleared, and then receives the response's body */
    size_t response_bytes_max;
    uint64_t timeout_ms; /* for the entire exchange */

    /* The rest is optional. */
    uint64_t connect_timeout_ms;
    uint32_t idle_timeout_s;
    const atomic_bool *is_canceled; /* checked about once a second */
    struct http_trust trust;
    const char *bearer_token;
    bool uses_proxy; /* obey http_proxy and the related environment variables */
    bool https_only;
    bool own_connection;   /* open a new connection, and close it afterward */
    bool path_as_is;       /* do not resolve "." and ".." */
    bool decodes_response; /* undo the response's Content-Encoding */
    /* Called before each transmission, once there is a connection. False fails the request. */
    bool (*may_send)(void *user);
    /* Receives each line of the response's head, including the line ending. */
    void (*on_header)(void *user, struct tc_slice line);
    /* Required by a driver, which calls it at the end. It may start or free the exchange. */
    void (*on_done)(void *user);
    void *user;
};

/* `err` is TC_OK after a complete response with any status.
 *   Errors   TC_EINVAL        the URL is malformed, or its scheme is not allowed
 *            TC_EUNAVAILABLE  no connection could be established
 *            TC_EAUTH         the certificate is not trusted, or the authorities are unreadable
 *            TC_ELIMIT        the response is too long
 *            TC_ETIMEOUT
 *            TC_ECLOSED       any other failure, including cancellation */
struct http_result {
    tc_err err;
    long status;                    /* 0 unless the response is complete */
    long head_status;               /* also set if the response broke off after its status line */
    bool began_head, began_body;    /* at least one byte of that part of the request was sent */
    uint64_t retry_after_s;         /* 0 unless the server has asked for a delay */
    const char *problem;            /* after a failure: a static string */
    char detail[HTTP_DETAIL_BYTES]; /* after a failure: may also name hosts and files */
};

struct http_exchange {
    struct http_outgoing request;
    struct http_result result;
    /* private */
    void *curl, *headers;
    struct http_driver *driver; /* NULL unless the request is in flight there */
};

/* Set up and release libcurl's global state while no other thread uses this library. A program that
 * calls neither is set up by its first request. */
void http_client_init(void);
void http_client_deinit(void);

/* Headers are sent with every request until they are cleared, which wipes them. The caller must
 * reject line breaks. An empty value suppresses a header that libcurl would add, such as Expect. */
void http_exchange_add_header(struct http_exchange *x, struct tc_slice name, struct tc_slice value);
/* Like http_exchange_add_header, except that an empty value is sent. */
void http_exchange_forward_header(struct http_exchange *x, const char *name, const char *value);
void http_exchange_clear_headers(struct http_exchange *x);

/* Send the request, wait for its end, and return &x->result. The exchange keeps the connection. */
const struct http_result *http_exchange_run(struct http_exchange *x);
/* Return a header of the last response, or NULL. It is valid until the next call on `x`. */
const char *http_exchange_response_header(const struct http_exchange *x, const char *name);
/* Close connections and clear the headers. The result stays. The request must not be in flight. */
void http_exchange_close(struct http_exchange *x);

/* Return an HTTP date in Unix seconds, or -1 if the text is NULL or malformed. */
int64_t http_parse_date(const char *text);

/* ---- A driver runs many exchanges on one thread, which share its connections. */

struct http_driver *http_driver_new(uint32_t connections_kept);
void http_driver_free(struct http_driver *d);
void http_driver_start(struct http_driver *d, struct http_exchange *x);
/* Abandon the request without calling on_done. Does nothing unless it is in flight. */
void http_driver_cancel(struct http_driver *d, struct http_exchange *x);
/* Make progress on all requests. If none has ended, call http_driver_wait. */
void http_driver_poll(struct http_driver *d, uint64_t wait_ms);
/* Wait until a request can make progress, at most wait_ms. */
void http_driver_wait(struct http_driver *d, uint64_t wait_ms);
/* End the current or next wait. Any thread may call this. */
void http_driver_wake(struct http_driver *d);

#endif
