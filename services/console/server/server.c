/* Checks each request and dispatches it to its endpoint. */
#include "server_private.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/crc32c.h"
#include "cluster/status/roster.h"
#include "console/assets/assets.h"
#include "console/guard/origin.h"
#include "daemon/worker.h"
#include "env/posix/posix.h"
#include "proto/arena.h"

#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>

#define API_PREFIX "/api/"

static const struct endpoint {
    const char *method;
    const char *name;
    void (*run)(struct job *j);
    enum pool_kind pool;
    bool takes_name; /* the path continues with the name of an operation or a view */
    bool is_public;  /* no session is needed */
} endpoints[] = {
    {"POST", "session", serve_sign_in, .pool = POOL_API, .is_public = true},
    {"GET", "session", serve_identity, .pool = POOL_VIEWS},
    {"DELETE", "session", serve_sign_out, .pool = POOL_VIEWS},
    {"POST", "dynamodb", serve_operation, .pool = POOL_API, .takes_name = true},
    {"POST", "streams", serve_operation, .pool = POOL_API, .takes_name = true},
    {"POST", "explain", serve_explain, .pool = POOL_API, .takes_name = true},
    {"POST", "iam", serve_form, .pool = POOL_API},
    {"POST", "sts", serve_form, .pool = POOL_API},
    {"POST", "convert", serve_convert, .pool = POOL_CONVERT, .takes_name = true},
    {"GET", "views", serve_view, .pool = POOL_VIEWS, .takes_name = true},
};

static const struct failure not_found = {404, "NotFound",
                                         "The console has nothing for this method and path."};
static const struct failure unknown_host = {
    403, "HostNotAllowed",
    "The console does not accept this host name. Add it to --console-hosts."};
static const struct failure other_origin = {
    403, "OriginNotAllowed",
    "The request came from another origin. A proxy must pass on the browser's Host header, "
    "including the port."};
static const struct failure no_session = {401, "NotSignedIn",
                                          "The session is missing or has expired. Sign in again."};

static bool has_method(const struct job *j, const char *method) {
    return tc_slice_eq(j->http->head->method, tc_slice_str(method));
}

static void serve_asset(struct job *j) {
    struct http_request *r = j->http;
    j->endpoint = "assets";
    j->media_type = has_method(j, "GET") || has_method(j, "HEAD")
                        ? assets_get(j->server->config.options->assets, r->head->path, &r->answer)
                        : NULL;
    if (j->media_type == NULL) {
        job_fail(j, not_found);
        return;
    }
    char tag[sizeof "'01234567'"];
    snprintf(tag, sizeof tag, "\"%08" PRIx32 "\"", tc_crc32c(0, r->answer.data, r->answer.len));
    tc_buf_printf(&r->headers, "Cache-Control: no-cache\r\nETag: %s\r\n", tag);
    const char *cached = job_header(j, "if-none-match");
    if (cached && strstr(cached, tag)) {
        r->status = 304;
        tc_buf_clear(&r->answer);
    }
}

static const struct endpoint *find_endpoint(struct job *j) {
    const struct tc_slice path = j->http->head->path;
    TC_ASSERT(path.data != NULL && path.len >= strlen(API_PREFIX));
    struct tc_slice rest = tc_slice_from(path, strlen(API_PREFIX));
    const struct tc_slice first = tc_slice_cut(&rest, '/');
    for (size_t i = 0; i < sizeof endpoints / sizeof *endpoints; i++) {
        const struct endpoint *e = &endpoints[i];
        if (has_method(j, e->method) && tc_slice_eq(first, tc_slice_str(e->name)) &&
            e->takes_name == (rest.len > 0)) {
            j->endpoint = e->name;
            j->name = proto_arena_text(j->arena, rest);
            j->run = e->run;
            return e;
        }
    }
    return NULL;
}

/* Return the pool that must run the job, or NULL after failing it. */
static struct pool *admit(struct job *j) {
    const struct http_head *head = j->http->head;
    const struct endpoint *e = find_endpoint(j);
    j->peer = http_request_peer(j->http);
    tc_buf_append_str(&j->http->headers, "Cache-Control: no-store\r\n");
    if (!origin_is_same(head))
        job_fail(j, other_origin);
    else if (e == NULL)
        job_fail(j, not_found);
    else if (!e->is_public && !session_of_request(head, j->server->config.session_keys,
                                                  posix_wall_ms(), j->arena, &j->session))
        job_fail(j, no_session);
    else
        return &j->server->pools[e->pool];
    return NULL;
}

static const char *describe_fault(unsigned status) {
    switch (status) {
    case 408:
        return "The request did not arrive in time.";
    case 413:
        return "The request is larger than 16 MB.";
    case 431:
        return "The request's headers are too large. Delete the browser's cookies for this host.";
    case 503:
        return "The console is receiving too many large requests. Try again.";
    default:
        return "The request is not valid HTTP/1.1.";
    }
}

void server_handle(void *user, struct http_request *r) {
    r->arena.max_bytes = 0;
    r->status = 200;
    struct job *j = tc_arena_alloc(&r->arena, sizeof *j);
    TC_ASSERT(j != NULL);
    *j = (struct job){
        .server = user, .http = r, .arena = &r->arena, .endpoint = "none", .media_type = JSON_TYPE};
    struct pool *pool = NULL;
    if (r->fault_status != 0)
        job_fail(j,
                 (struct failure){r->fault_status, "HttpError", describe_fault(r->fault_status)});
    else if (!origin_host_allowed(r->head, tc_buf_slice(&j->server->hosts)))
        job_fail(j, unknown_host);
    else if (tc_slice_has_prefix(r->head->path, TC_SLICE_LIT(API_PREFIX)))
        pool = admit(j);
    else
        serve_asset(j);
    if (pool)
        pool_submit(pool, j);
    else
        job_respond(j);
}

/* A local cluster's list of daemons is DIRECTORY/NODE/daemons. */
static struct deployment detect_deployment(const struct server_config *config) {
    const struct console_options *o = config->options;
    char path[DEPLOYMENT_PATH_BYTES];
    snprintf(path, sizeof path, "%s", o->daemons_file);
    return deployment_detect(
        (struct deployment_facts){.local_directory = o->local ? dirname(dirname(path)) : NULL,
                                  .cluster = config->daemon->common.cluster,
                                  .storage = o->storage.items[0]});
}

struct server *server_start(const struct server_config *config) {
    const struct console_options *o = config->options;
    struct server *s = tc_calloc(1, sizeof *s);
    s->config = *config;
    s->deployment = detect_deployment(config);
    struct origin_authority listen;
    if (origin_parse_authority(tc_slice_str(o->console_listen.items[0]), &listen))
        tc_buf_printf(&s->hosts, "%.*s,", TC_SLICE_ARGS(listen.host));
    tc_buf_append_str(&s->hosts, o->console_hosts);
    s->roster = roster_new(&(struct roster_config){.rpc = config->rpc,
                                                   .daemons_file = o->daemons_file,
                                                   .storage = o->storage.items,
                                                   .storage_count = o->storage.count});
    s->cache = cache_new(daemon_now_ns);
    pool_start(&s->pools[POOL_API], "api", POOL_THREAD_COUNT);
    pool_start(&s->pools[POOL_VIEWS], "views", POOL_THREAD_COUNT);
    pool_start(&s->pools[POOL_CONVERT], "convert", CONVERT_THREAD_COUNT);
    connector_start(s);
    return s;
}

void server_stop(struct server *s) {
    s->is_stopping = true;
    for (size_t i = 0; i < POOL_COUNT; i++)
        pool_stop(&s->pools[i]);
    connector_stop(s);
}

void server_free(struct server *s) {
    TC_ASSERT(s->is_stopping);
    cache_free(s->cache);
    roster_free(s->roster);
    tc_buf_deinit(&s->hosts);
    free(s);
}
