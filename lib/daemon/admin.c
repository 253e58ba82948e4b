#include "daemon/admin.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "daemon/listen.h"
#include "daemon/metrics/process_metrics.h"

#include <microhttpd.h>

enum {
    CONNECTIONS_MAX = 64,
    IDLE_SECONDS_MAX = 10,
    BODY_BYTES_MAX = 4096,
};

struct daemon_admin {
    struct daemon_admin_config config; /* config.listen is cleared after the start */
    struct MHD_Daemon *http;
    uint16_t port;
};

struct response {
    unsigned status;
    const char *type;
    struct tc_buf body;
};

struct resource {
    const char *path;
    const char *methods; /* "GET", "GET, PUT" */
    void (*fn)(struct daemon_admin *a, struct MHD_Connection *c, bool put, struct response *out);
};

static void get_live(struct daemon_admin *a, struct MHD_Connection *c, bool put,
                     struct response *out) {
    (void)a, (void)c, (void)put;
    tc_buf_append_str(&out->body, "ok\n");
}

static void get_ready(struct daemon_admin *a, struct MHD_Connection *c, bool put,
                      struct response *out) {
    (void)c, (void)put;
    struct tc_buf why = {0};
    bool ready = a->config.ready == NULL || a->config.ready(a->config.user, &why);
    if (!ready)
        out->status = MHD_HTTP_SERVICE_UNAVAILABLE;
    tc_buf_append_str(&out->body, ready ? "ready" : "");
    tc_buf_append_str(&out->body, ready && why.len ? "; " : "");
    tc_buf_append_slice(&out->body, tc_buf_slice(&why));
    tc_buf_append_str(&out->body, "\n");
    tc_buf_deinit(&why);
}

static void get_metrics(struct daemon_admin *a, struct MHD_Connection *c, bool put,
                        struct response *out) {
    (void)c, (void)put;
    out->type = "text/plain; version=0.0.4; charset=utf-8";
    if (a->config.on_metrics_read)
        a->config.on_metrics_read(a->config.user);
    if (a->config.metrics_lock)
        pthread_mutex_lock(a->config.metrics_lock);
    daemon_metrics_text(a->config.metrics, &out->body);
    daemon_process_metrics_text(a->config.node, a->config.zone, &out->body);
    if (a->config.metrics_lock)
        pthread_mutex_unlock(a->config.metrics_lock);
    struct tc_buf why = {0};
    bool ready = a->config.ready == NULL || a->config.ready(a->config.user, &why);
    tc_buf_printf(&out->body,
                  "# HELP process_ready " DAEMON_READY_HELP "\n# TYPE process_ready gauge\n"
                  "process_ready %d\n",
                  ready);
    tc_buf_deinit(&why);
}

static void get_status(struct daemon_admin *a, struct MHD_Connection *c, bool put,
                       struct response *out) {
    (void)c, (void)put;
    out->type = "application/json";
    if (a->config.status)
        a->config.status(a->config.user, &out->body);
    if (out->body.len == 0)
        tc_buf_append_str(&out->body, "{}");
    tc_buf_append_str(&out->body, "\n");
}

static void log_level(struct daemon_admin *a, struct MHD_Connection *c, bool put,
                      struct response *out) {
    const char *text = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "level");
    enum daemon_log_level level = DAEMON_LOG_INFO;
    if (put && (text == NULL || daemon_log_parse_level(text, &level) != TC_OK)) {
        out->status = MHD_HTTP_BAD_REQUEST;
        tc_buf_append_str(&out->body, "PUT /log-level?level= error, warn, info or debug\n");
        return;
    }
    if (put)
        daemon_log_set_level(a->config.log, level);
    tc_buf_printf(&out->body, "%s\n", daemon_log_level_name(daemon_log_level(a->config.log)));
}

static const struct resource resources[] = {
    {"/livez", "GET", get_live},           {"/readyz", "GET", get_ready},
    {"/metrics", "GET", get_metrics},      {"/status", "GET", get_status},
    {"/log-level", "GET, PUT", log_level},
};

static void dispatch_request(struct daemon_admin *a, struct MHD_Connection *c, const char *url,
                             const char *method, struct response *out) {
    bool put = strcmp(method, "PUT") == 0;
    bool get = strcmp(method, "GET") == 0 || strcmp(method, "HEAD") == 0;
    for (size_t i = 0; i < sizeof resources / sizeof resources[0]; i++) {
        if (strcmp(url, resources[i].path) != 0)
            continue;
        if (!get && !(put && strstr(resources[i].methods, "PUT"))) {
            out->status = MHD_HTTP_METHOD_NOT_ALLOWED;
            tc_buf_printf(&out->body, "allowed: %s\n", resources[i].methods);
            return;
        }
        resources[i].fn(a, c, put, out);
        return;
    }
    out->status = MHD_HTTP_NOT_FOUND;
    tc_buf_append_str(&out->body, "not found; available paths:");
    for (size_t i = 0; i < sizeof resources / sizeof resources[0]; i++)
        tc_buf_printf(&out->body, " %s", resources[i].path);
    tc_buf_append_str(&out->body, "\n");
}

static enum MHD_Result send_response(struct MHD_Connection *c, struct response *out) {
    struct MHD_Response *r =
        MHD_create_response_from_buffer(out->body.len, out->body.data, MHD_RESPMEM_MUST_COPY);
    tc_buf_deinit(&out->body);
    if (r == NULL)
        return MHD_NO;
    enum MHD_Result ok = MHD_add_response_header(r, MHD_HTTP_HEADER_CONTENT_TYPE, out->type);
    if (ok == MHD_YES)
        ok = MHD_queue_response(c, out->status, r);
    MHD_destroy_response(r);
    return ok;
}

/* libmicrohttpd calls this once for the headers, once for each part of the body (which is
 * discarded, up to a limit), and once more for the response. */
static enum MHD_Result handle_request(void *user, struct MHD_Connection *c, const char *url,
                                      const char *method, const char *version, const char *data,
                                      size_t *data_bytes, void **state) {
    (void)version, (void)data;
    uintptr_t seen = (uintptr_t)*state;
    if (seen == 0) {
        *state = (void *)1;
        return MHD_YES;
    }
    if (*data_bytes > 0) {
        seen += *data_bytes;
        *data_bytes = 0;
        *state = (void *)seen;
        return seen <= BODY_BYTES_MAX ? MHD_YES : MHD_NO;
    }
    struct response out = {.status = MHD_HTTP_OK, .type = "text/plain; charset=utf-8"};
    dispatch_request(user, c, url, method, &out);
    return send_response(c, &out);
}

tc_err daemon_admin_start(const struct daemon_admin_config *config,
                          struct daemon_admin **ret_admin) {
    struct sockaddr_storage addr;
    socklen_t len;
    TC_TRY(daemon_listen_resolve(config->listen, &addr, &len, /* ret_why= */ NULL));
    unsigned flags =
        MHD_USE_EPOLL_INTERNAL_THREAD | (addr.ss_family == AF_INET6 ? MHD_USE_IPv6 : 0u);
    struct daemon_admin *a = tc_calloc(1, sizeof *a);
    TC_ASSERT(config->metrics != NULL);
    a->config = *config;
    a->config.listen = NULL;
    a->http =
        MHD_start_daemon(flags, 0, NULL, NULL, handle_request, a, MHD_OPTION_SOCK_ADDR, &addr,
                         MHD_OPTION_CONNECTION_LIMIT, (unsigned)CONNECTIONS_MAX,
                         MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)IDLE_SECONDS_MAX, MHD_OPTION_END);
    if (a->http == NULL) {
        free(a);
        return TC_EUNAVAILABLE;
    }
    const union MHD_DaemonInfo *info = MHD_get_daemon_info(a->http, MHD_DAEMON_INFO_BIND_PORT);
    a->port = info ? info->port : 0;
    *ret_admin = a;
    return TC_OK;
}

uint16_t daemon_admin_port(const struct daemon_admin *a) {
    return a->port;
}

void daemon_admin_stop(struct daemon_admin *a) {
    if (a == NULL)
        return;
    MHD_stop_daemon(a->http);
    free(a);
}
