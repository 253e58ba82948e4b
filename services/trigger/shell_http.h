/* Concurrent HTTP POST requests on one thread, without retries or redirects. */
#ifndef TC_SERVICES_TRIGGER_SHELL_HTTP_H
#define TC_SERVICES_TRIGGER_SHELL_HTTP_H

#include "http/apiclient/connection.h"

struct http {
    struct http_driver *driver;
    struct sigv4 *signer;
};

/* Zero the struct, fill `body`, set up `connection` and call http_start. It must not move until
 * http_reset. */
struct http_call {
    struct tc_buf body, response;
    struct client_connection connection;
    bool done;
    long status; /* 0 unless a complete response arrived */
};

void http_init(struct http *h);
void http_deinit(struct http *h);
/* Make progress on all calls. If none has become done, wait for an event, at most wait_ms. */
void http_poll(struct http *h, uint64_t wait_ms);
/* End the current or next wait. Any thread may call this. */
void http_wake(struct http *h);

/* For requests that do not use client_connection_prepare. */
void http_add_header(struct http_call *call, const char *name, const char *value);
/* Send `body`, and receive into `response`. */
void http_start(struct http *h, struct http_call *call);
/* Abandon the request if it is in flight, free its memory and zero the struct. */
void http_reset(struct http *h, struct http_call *call);

/* Why a request failed, for the log. It never quotes a response's text, which may contain items. */
struct http_problem {
    char text[256];
};
struct http_problem http_problem(const struct http_call *call);

#endif
