/* Requests to the routers. All threads use the same router until it fails. */
#include "server_private.h"

#include "base/minmax.h"
#include "env/posix/posix.h"

#include <stdio.h>

enum {
    FAILOVER_MS = 1000, /* for a connection or a check, while another attempt remains */
    LAST_ATTEMPT_MS = 6000,
    OPTIONAL_ATTEMPTS_MAX = 3,
    REQUEST_MS = 25000,
    RESPONSE_BYTES_MAX = 64 << 20,
    URL_BYTES_MAX = 320,
};

struct attempt {
    const char *router;
    uint64_t patience_ms;
    const char *problem; /* NULL if the router has responded */
    long status;
    bool was_sent;
};

/* A router believes X-Forwarded-* only if the console is among its --trusted-proxies. */
static void describe_browser(const struct job *j, struct client_connection *c) {
    static const char *const passed[] = {"User-Agent", "traceparent", "tracestate"};
    struct tc_slice value;
    for (size_t i = 0; i < sizeof passed / sizeof *passed; i++)
        if (http_head_get(j->http->head, tc_slice_str(passed[i]), &value))
            client_connection_add_header(c, passed[i], value);
    client_connection_add_header(c, "X-Forwarded-For",
                                 tc_slice_str(j->peer.address[0] ? j->peer.address : "unknown"));
    client_connection_add_header(c, "X-Forwarded-Proto",
                                 tc_slice_str(j->peer.is_secure ? "https" : "http"));
}

static const char *explain_header(const struct job *j, const struct upstream_call *call,
                                  const char *name) {
    const char *value = call->is_explain ? job_header(j, name) : NULL;
    return value && value[0] ? value : NULL;
}

static tc_err prepare(struct job *j, const struct upstream_call *call, const struct attempt *a) {
    const struct console_options *o = j->server->config.options;
    struct client_connection *c = &j->worker->connection;
    char *url = tc_arena_alloc(j->arena, URL_BYTES_MAX);
    snprintf(url, URL_BYTES_MAX, "%s://%s", o->https ? "https" : "http", a->router);
    c->target = (struct client_target){
        .endpoint = url,
        .region = o->region,
        .means_endpoint = true,
        .ca = o->https_ca[0] ? o->https_ca : NULL,
        .key_id = j->session.key_id,
        .secret = j->session.secret,
        .token = j->session.token,
        .explain_principal = explain_header(j, call, "x-amz-tercet-principal"),
        .explain_source_ip = explain_header(j, call, "x-amz-tercet-source-ip"),
    };
    c->http.request = (struct http_outgoing){
        .response = call->response,
        .response_bytes_max = RESPONSE_BYTES_MAX,
        .timeout_ms = call->is_check ? a->patience_ms : REQUEST_MS,
        .connect_timeout_ms = a->patience_ms,
        .is_canceled = &j->server->is_stopping,
        .own_connection = !call->is_check, /* a change must not be sent twice */
    };
    TC_TRY(client_connection_prepare_request(c, j->worker->signer, &call->request,
                                             posix_wall_ms() / 1000));
    describe_browser(j, c);
    return TC_OK;
}

static void perform(struct job *j, const struct upstream_call *call, struct attempt *a) {
    if (prepare(j, call, a) != TC_OK) {
        a->problem = "Failed initialization";
        return;
    }
    const struct http_result *result = http_exchange_run(&j->worker->connection.http);
    a->problem = result->problem;
    a->status = result->status;
    a->was_sent = result->began_head;
    if (a->problem == NULL && (a->status < 200 || a->status > 599))
        a->problem = "Weird server reply";
    if (a->problem)
        daemon_metric_add_in(j->server->config.metrics->router_failures_total, a->router, NULL, 1);
}

unsigned upstream_send(struct job *j, const struct upstream_call *call) {
    struct server *s = j->server;
    const struct daemon_addrs *routers = &s->config.options->routers;
    const size_t first = s->router_index;
    struct attempt a = {0};
    bool may_retry = true;
    /* The first router gets a second, longer attempt, in case all of them are merely slow. */
    const size_t attempt_count =
        call->is_optional ? min_u64(routers->count, OPTIONAL_ATTEMPTS_MAX) : routers->count + 1;
    for (size_t i = 0; i < attempt_count && may_retry; i++) {
        size_t index = (first + i) % routers->count;
        a = (struct attempt){.router = routers->items[index],
                             .patience_ms = i < routers->count ? FAILOVER_MS : LAST_ATTEMPT_MS};
        perform(j, call, &a);
        if (a.problem == NULL && a.status < 500) {
            s->router_index = index;
            break;
        }
        s->router_index = (index + 1) % routers->count;
        may_retry = call->is_check || (a.problem && !a.was_sent);
    }
    if (a.problem == NULL)
        return (unsigned)a.status;
    tc_buf_clear(call->response);
    tc_buf_printf(call->response, "The router at %s did not respond: %s. %s", a.router, a.problem,
                  may_retry ? "No other router is usable. Run `tercet status`, and check the "
                              "console's --routers, --https and --https-ca."
                            : "If the request was a change, it may have been applied.");
    return 0;
}
