/* Replaces the daemons' HTTP server, admin endpoint and wait for SIGTERM. Requests reach the API
 * as a parsed head and a body, on a thread of the router. */
#include "sim/suite/suite.h"

#include "base/assert.h"
#include "daemon/daemon.h"
#include "http/server/http_peer.h"
#include "http/server/http_server.h"

#include <stdlib.h>

/* ---- HTTP */

struct http_server {
    struct suite_proc *proc;
    struct http_options options;
    struct suite_fiber *loop;
    struct tc_list queue; /* struct exchange */
    uint64_t in_flight;
    uint64_t count;
    bool draining;
    bool stopping;
};

struct exchange {
    struct http_request request; /* must be first; the API holds this part */
    struct tc_list link;
    struct http_server *server;
    uint64_t date_s;
    suite_response_fn done;
    void *user;
    const bool *hung_up; /* set by the client; NULL: it never disconnects */
};

struct http_options http_options_default(void) {
    return (struct http_options){.loop_count = 1};
}

static void serve_queue(struct http_server *h) {
    struct tc_list *l;
    h->options.turn_begin(h->options.turn_user);
    while ((l = tc_list_pop_front(&h->queue)) != NULL)
        h->options.handler(h->options.user, &TC_CONTAINER(l, struct exchange, link)->request);
    h->options.turn_end(h->options.turn_user);
}

static void *run_loop(void *arg) {
    struct http_server *h = arg;
    while (!h->stopping) {
        if (tc_list_empty(&h->queue))
            (void)suite_park(h, UINT64_MAX);
        else
            serve_queue(h);
    }
    serve_queue(h); /* requests that arrived while the process was paused */
    return NULL;
}

unsigned http_loops_for(unsigned cpu_count) {
    (void)cpu_count;
    return 1;
}

tc_err http_server_start(const struct http_options *options, struct http_server **ret_server) {
    struct suite_proc *p = suite_proc_self();
    struct http_server *h = calloc(1, sizeof *h);
    TC_ASSERT(h != NULL && p->http == NULL);
    h->proc = p;
    h->options = *options;
    tc_list_init(&h->queue);
    h->loop = suite_fiber_new(p, "http", run_loop, h);
    p->http = h;
    *ret_server = h;
    return TC_OK;
}

uint16_t http_server_port(const struct http_server *s) {
    return s->options.port;
}

struct http_stats http_server_stats(struct http_server *s) {
    return (struct http_stats){.request_count = s->count, .in_flight_count = s->in_flight};
}

bool http_cert_usable(const char *cert_file, const char *key_file) {
    (void)cert_file, (void)key_file;
    return false;
}

tc_err http_server_renew_cert(struct http_server *s, const char *cert_file, const char *key_file) {
    (void)s, (void)cert_file, (void)key_file;
    return TC_EINVAL; /* simulated routers do not use TLS */
}

void http_server_drain(struct http_server *s) {
    s->draining = true;
}

void http_server_free(struct http_server *s) {
    if (s == NULL)
        return;
    s->stopping = true;
    s->proc->http = NULL;
    suite_wake(s->proc, s, /* all= */ true);
    (void)suite_fiber_join(s->loop);
    TC_ASSERT(s->in_flight == 0);
    free(s);
}

static void deliver_response(struct suite *s, void *arg) {
    struct exchange *v = arg;
    (void)s;
    struct suite_response a = {v->request.status, v->date_s, tc_buf_slice(&v->request.answer)};
    v->done(v->user, &a);
    tc_buf_deinit(&v->request.headers);
    tc_buf_deinit(&v->request.answer);
    tc_buf_deinit(&v->request.bytes);
    tc_arena_deinit(&v->request.arena);
    free(v);
}

struct http_peer http_request_peer(const struct http_request *r) {
    return http_peer_of(NULL, r->head, in6addr_loopback, /* has_tls= */ false);
}

bool http_request_hung_up(const struct http_request *r) {
    const struct exchange *v = TC_CONTAINER(r, struct exchange, request);
    return v->hung_up && *v->hung_up;
}

bool http_request_is_abandoned(const struct http_request *r) {
    return http_request_hung_up(r);
}

/* Simulated clients read every response, so memory is never short. */
bool http_request_charge(struct http_request *r, size_t len) {
    (void)r, (void)len;
    return true;
}

bool http_response_reserve(struct http_request *r, size_t len) {
    (void)r, (void)len;
    return true;
}

void http_respond(struct http_request *r) {
    struct exchange *v = TC_CONTAINER(r, struct exchange, request);
    v->server->in_flight--;
    v->date_s = v->server->options.now_s(v->server->options.now_user);
    suite_after(suite_current, suite_net_delay_ns(suite_current), deliver_response, v);
}

bool suite_http_request(struct suite_proc *router, struct tc_slice head, struct tc_slice body,
                        const bool *hung_up, suite_response_fn done, void *user) {
    struct http_server *h = router->alive ? router->http : NULL;
    if (h == NULL || h->draining)
        return false;
    struct exchange *v = calloc(1, sizeof *v);
    TC_ASSERT(v != NULL);
    v->server = h;
    v->hung_up = hung_up;
    v->done = done;
    v->user = user;
    tc_buf_append_slice(&v->request.bytes, head);
    tc_buf_append_slice(&v->request.bytes, body);
    struct tc_slice all = tc_buf_slice(&v->request.bytes);
    unsigned fault = http_head_parse(tc_slice(all.data, head.len), &v->request.parsed);
    TC_ASSERT(fault == 0);
    v->request.head = &v->request.parsed;
    v->request.body = tc_slice(all.data + head.len, body.len);
    v->request.dispatched = true;
    h->in_flight++;
    h->count++;
    tc_list_push_back(&h->queue, &v->link);
    suite_wake(router, h, /* all= */ false);
    return true;
}

/* ---- the admin endpoint, which receives no requests */

struct daemon_admin {
    struct daemon_admin_config config;
};

tc_err daemon_admin_start(const struct daemon_admin_config *config,
                          struct daemon_admin **ret_admin) {
    struct daemon_admin *a = calloc(1, sizeof *a);
    TC_ASSERT(a != NULL);
    a->config = *config;
    *ret_admin = a;
    return TC_OK;
}

uint16_t daemon_admin_port(const struct daemon_admin *a) {
    (void)a;
    return 1;
}

void daemon_admin_stop(struct daemon_admin *a) {
    free(a);
}

/* ---- signals */

void __wrap_daemon_wait(struct daemon *d);

void __wrap_daemon_wait(struct daemon *d) {
    struct suite_proc *p = suite_proc_self();
    while (!p->stop_requested)
        (void)suite_park(&p->stop_requested, UINT64_MAX);
    d->stop_signaled = true;
}
