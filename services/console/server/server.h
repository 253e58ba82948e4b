/* The console's endpoints (services/console/README.md).
 *
 * The HTTP loop serves static files and checks sessions. Everything that may block runs in one of
 * three thread pools, so that API requests, views and conversions cannot delay each other. */
#ifndef TC_CONSOLE_SERVER_H
#define TC_CONSOLE_SERVER_H

#include "console/metrics.h"
#include "console/options.h"
#include "crypto/ring.h"
#include "daemon/daemon.h"
#include "http/server/http_server.h"

struct rpc;
struct server;

/* Everything is borrowed. */
struct server_config {
    const struct daemon *daemon;
    const struct console_options *options;
    const struct console_metrics *metrics;
    const struct crypto_ring *session_keys;
    struct rpc *rpc;
};

struct server *server_start(const struct server_config *config);
/* Implements http_handler. `user` is the server. */
void server_handle(void *user, struct http_request *r);
/* Complete or fail all requests and end the threads. Later API requests get status 503. */
void server_stop(struct server *s);
/* Call this after server_stop, once the HTTP server is gone. */
void server_free(struct server *s);

#endif
