/* The types and functions that the files of the console's server share. */
#ifndef TC_CONSOLE_SERVER_PRIVATE_H
#define TC_CONSOLE_SERVER_PRIVATE_H

#include "cluster/catalog/catalog.h"
#include "cluster/status/deployment.h"
#include "console/cache/cache.h"
#include "console/guard/session.h"
#include "daemon/pool.h"
#include "http/apiclient/connection.h"
#include "http/server/http_peer.h"
#include "server.h"

#define JSON_TYPE "application/json"
#define MS_NS     UINT64_C(1000000)

enum {
    POOL_THREAD_COUNT = 12,
    CONVERT_THREAD_COUNT = 2, /* each may hold 128 MB */
};

enum pool_kind {
    POOL_API,
    POOL_VIEWS,
    POOL_CONVERT,
    POOL_COUNT,
};

/* The clients that only one thread uses. */
struct worker {
    struct pool *pool;
    struct sigv4 *signer;
    struct client_connection connection;
    struct catalog catalog;
    struct tc_arena catalog_addresses;
};

struct pool {
    struct daemon_pool threads;
    _Atomic size_t queued_count;
    size_t thread_count;
    struct worker workers[POOL_THREAD_COUNT];
};

struct server {
    struct server_config config;
    struct tc_buf hosts; /* see origin_host_allowed */
    struct deployment deployment;
    struct roster *roster;
    struct daemon_periodic *connector; /* keeps the roster's connections open; may be NULL */
    struct cache *cache;
    _Atomic size_t router_index; /* the router to try first */
    _Atomic bool is_stopping;
    struct pool pools[POOL_COUNT];
};

/* A request in progress. It lives in the request's arena. */
struct job {
    struct tc_list link;
    struct server *server;
    struct http_request *http;
    struct tc_arena *arena;
    const char *endpoint; /* /api/ENDPOINT/NAME */
    const char *name;
    struct http_peer peer;
    struct session session;
    void (*run)(struct job *j); /* sets the response */
    uint64_t queued_ns;
    struct worker *worker;
    struct cache_holds holds; /* released after `run` */
    const char *media_type;
};

struct failure {
    unsigned status;
    const char *type;
    const char *message;
};

static inline struct failure failure_unavailable(const char *message) {
    return (struct failure){503, "ServiceUnavailable", message};
}

static inline struct failure failure_invalid(const char *message) {
    return (struct failure){400, "ValidationException", message};
}

/* connector.c */
void connector_start(struct server *s);
void connector_stop(struct server *s);

/* job.c */
/* Return a header of the request, or NULL. */
const char *job_header(const struct job *j, const char *name);
/* Replace the response with an error. */
void job_fail(struct job *j, struct failure failure);
/* Send the response, which frees the job. */
void job_respond(struct job *j);

/* pool.c */
void pool_start(struct pool *p, const char *name, size_t thread_count);
void pool_stop(struct pool *p);
/* Run the job on a worker and respond, or respond with an error if the pool is overloaded. */
void pool_submit(struct pool *p, struct job *j);

/* upstream.c */
struct upstream_call {
    struct client_request request;
    bool is_check;    /* quick and without effect, so it may be retried at another router */
    bool is_optional; /* a check that the console can decide itself, so it gives up sooner */
    bool is_explain;
    struct tc_buf *response;
};
/* Send a request to a router as the job's user, and return the HTTP status. If that is 0, there was
 * no response, and call->response is a message for the user. */
unsigned upstream_send(struct job *j, const struct upstream_call *call);

/* permit.c. These return NULL after failing the job. The result is valid while the job runs. */
struct permit {
    const char *arn;
    bool may_scan, may_view_cluster; /* set only in the permit for a table */
    struct failure failure;          /* private */
};
const struct permit *permit_sign_in(struct job *j);
/* `table` is a valid table name, or NULL for the cluster. */
const struct permit *permit_view(struct job *j, const char *table);

/* root_keys.c */
/* Return true if the session has one of the keys in --credentials or --credentials-file. */
bool root_keys_include(const struct server_config *config, const struct session *session);

/* serve_session.c */
void serve_sign_in(struct job *j);
void serve_identity(struct job *j);
void serve_sign_out(struct job *j);

/* serve_api.c */
void serve_operation(struct job *j);
void serve_explain(struct job *j);
void serve_form(struct job *j);
void serve_convert(struct job *j);

/* serve_view.c */
void serve_view(struct job *j);

#endif
