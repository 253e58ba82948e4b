/* Unary calls: one message each way. */
#include "sim/suite/net/wire.h"

#include "base/assert.h"
#include "rpc/region.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CALL_CPU_NS UINT64_C(50000)
#define LATE_NS_MAX (20 * SUITE_S)

/* Both sides of one call. Only its payloads are freed. */
struct rpc_call {
    struct tc_list link;     /* in its client's list, while outstanding */
    struct tc_list all_link; /* in all outstanding calls */
    struct rpc *rpc;
    uint32_t client, server;
    uint32_t region; /* of the client */
    enum rpc_role role;
    uint64_t client_incarnation;
    char target[128];
    char method[RPC_NAME_BYTES_MAX];
    struct tc_buf request;
    struct tc_buf response;
    tc_err err;
    uint32_t deadline_ms;
    rpc_reply_fn done;
    void *user;
    rpc_method_fn fn;
    void *fn_user;
    bool sent, responded, finished;
};

static struct tc_list all = {&all, &all};

static bool is_client_waiting(const struct rpc_call *c) {
    const struct suite_proc *p = &suite_current->procs[c->client];
    return !c->finished && p->alive && p->incarnation == c->client_incarnation;
}

static bool crosses_regions(const struct rpc_call *c) {
    return c->region != suite_current->procs[c->server].region;
}

static uint64_t draw_delay_ns(const struct rpc_call *c) {
    struct suite *s = suite_current;
    return suite_net_delay_ns(s) + (crosses_regions(c) ? s->net.region_delay_ns : 0);
}

/* A request to another region may arrive after its retry, or after its sender has died. */
static uint64_t draw_lateness_ns(const struct rpc_call *c) {
    struct suite *s = suite_current;
    bool late = crosses_regions(c) && tc_prng_chance(&s->network_prng, s->net.late_ppm, 1000000);
    return late ? tc_prng_below(&s->network_prng, LATE_NS_MAX) : 0;
}

/* ---- completion, on the client's fiber */

static void finish_call(void *arg) {
    struct rpc_call *c = arg;
    if (c->finished)
        return;
    c->finished = true;
    tc_list_remove(&c->link);
    tc_list_remove(&c->all_link);
    struct rpc_reply reply = {
        .err = c->err, .from_peer = c->responded, .payload = tc_buf_slice(&c->response)};
    c->done(c->user, &reply);
    tc_buf_deinit(&c->response);
}

static void end_call(struct rpc_call *c, tc_err err, bool responded) {
    if (!is_client_waiting(c))
        return;
    c->err = err;
    c->responded = responded;
    wire_post(c->rpc, finish_call, c);
}

static void on_deadline(struct suite *s, void *arg) {
    struct rpc_call *c = arg;
    (void)s;
    if (is_client_waiting(c) && !c->responded)
        end_call(c, c->sent || crosses_regions(c) ? TC_ETIMEOUT : TC_EUNAVAILABLE, false);
}

/* ---- at the server */

static void serve_call(void *arg) {
    struct rpc_call *c = arg;
    suite_cpu_charge(CALL_CPU_NS);
    c->fn(c->fn_user, c, tc_buf_slice(&c->request));
}

static void request_arrives(struct suite *s, void *arg) {
    struct rpc_call *c = arg;
    if ((!is_client_waiting(c) && !crosses_regions(c)) || !suite_net_open(s, c->client, c->server))
        return; /* the call will time out */
    struct rpc_server *server = wire_listener(s, c->target);
    if (server == NULL) {
        end_call(c, TC_EUNAVAILABLE, false);
        return;
    }
    if (crosses_regions(c) && !server->rpc->trusts[c->region]) {
        end_call(c, TC_EAUTH, false);
        return;
    }
    c->sent = true;
    for (size_t i = 0; i < server->config.method_count; i++)
        if (strcmp(server->methods[i].name, c->method) == 0) {
            c->fn = server->methods[i].fn;
            c->fn_user = server->methods[i].user;
        }
    if (c->fn == NULL)
        end_call(c, TC_EUNSUPPORTED, false);
    else
        wire_post(server->rpc, serve_call, c);
}

static void response_arrives(struct suite *s, void *arg) {
    struct rpc_call *c = arg;
    if (suite_net_open(s, c->server, c->client))
        end_call(c, c->err, true);
}

void rpc_call_reply(struct rpc_call *call, tc_err err, struct tc_slice payload) {
    if (call->finished || call->responded)
        return;
    suite_cpu_charge(CALL_CPU_NS);
    tc_buf_append_slice(&call->response, payload);
    tc_buf_deinit(&call->request);
    call->err = err;
    suite_after(suite_current, draw_delay_ns(call), response_arrives, call);
}

void rpc_call_reply_message(struct rpc_call *call, tc_err err, const ProtobufCMessage *message) {
    struct tc_buf b = {0};
    if (message)
        (void)protobuf_c_message_pack(
            message, tc_buf_extend(&b, protobuf_c_message_get_packed_size(message)));
    rpc_call_reply(call, err, tc_buf_slice(&b));
    tc_buf_deinit(&b);
}

uint32_t rpc_call_deadline_ms(const struct rpc_call *call) {
    return call->deadline_ms;
}

enum rpc_role rpc_call_role(const struct rpc_call *call) {
    return call->role;
}

const char *rpc_call_region(const struct rpc_call *call) {
    return crosses_regions(call) ? suite_current->regions[call->region].name : NULL;
}

/* ---- at the client */

tc_err rpc_unary(struct rpc *rpc, const char *target, const char *method, struct tc_slice payload,
                 uint32_t deadline_ms, rpc_reply_fn done, void *user) {
    struct rpc_call *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL && deadline_ms > 0);
    *c = (struct rpc_call){.rpc = rpc,
                           .client = rpc->proc->id,
                           .region = rpc->proc->region,
                           .role = strcmp(rpc->daemon, "router") == 0 ? RPC_ROLE_ROUTER
                                                                      : RPC_ROLE_UNRESTRICTED,
                           .client_incarnation = rpc->incarnation,
                           .server = wire_proc_of(target),
                           .deadline_ms = deadline_ms,
                           .done = done,
                           .user = user};
    snprintf(c->target, sizeof c->target, "%s", target);
    snprintf(c->method, sizeof c->method, "%s", method);
    tc_buf_append_slice(&c->request, payload);
    tc_list_push_back(&rpc->calls, &c->link);
    tc_list_push_back(&all, &c->all_link);
    suite_after(suite_current, draw_delay_ns(c) + draw_lateness_ns(c), request_arrives, c);
    suite_after(suite_current, deadline_ms * SUITE_MS, on_deadline, c);
    return TC_OK;
}

bool rpc_unary_connected(struct rpc *rpc, const char *target) {
    return wire_listener(suite_current, target) != NULL &&
           suite_net_open(suite_current, rpc->proc->id, wire_proc_of(target));
}

struct waiting {
    bool done;
    tc_err err;
    struct tc_buf *payload;
    struct suite_proc *proc;
};

static void wake_caller(void *user, const struct rpc_reply *reply) {
    struct waiting *w = user;
    w->done = true;
    w->err = reply->err;
    tc_buf_append_slice(w->payload, reply->payload);
    suite_wake(w->proc, w, /* all= */ true);
}

tc_err rpc_unary_wait(struct rpc *rpc, const char *target, const char *method,
                      struct tc_slice payload, uint32_t deadline_ms, struct tc_buf *ret_payload) {
    struct waiting w = {.payload = ret_payload, .proc = rpc->proc};
    TC_TRY(rpc_unary(rpc, target, method, payload, deadline_ms, wake_caller, &w));
    bool paused = wire_poll_pause(rpc);
    while (!w.done)
        (void)suite_park(&w, UINT64_MAX);
    wire_poll_resume(rpc, paused);
    return w.err;
}

void wire_calls_finish(struct rpc *rpc) {
    for (struct tc_list *l = rpc->calls.next; l != &rpc->calls; l = l->next)
        end_call(TC_CONTAINER(l, struct rpc_call, link), TC_ECLOSED, false);
    while (!tc_list_empty(&rpc->calls))
        suite_sleep(SUITE_MS);
}

static void reset_arrives(struct suite *s, void *arg) {
    struct rpc_call *c = arg;
    if (is_client_waiting(c) && !c->responded && suite_net_open(s, c->server, c->client))
        end_call(c, TC_ECLOSED, false);
}

void wire_calls_killed(struct suite_proc *p) {
    for (struct tc_list *l = all.next; l != &all;) {
        struct rpc_call *c = TC_CONTAINER(l, struct rpc_call, all_link);
        l = l->next;
        if (c->client == p->id && c->client_incarnation != p->incarnation && !c->finished) {
            c->finished = true; /* the client is dead, so no callback runs */
            tc_list_remove(&c->all_link);
        } else if (c->server == p->id && c->sent) {
            suite_after(suite_current, suite_net_delay_ns(suite_current), reset_arrives, c);
        }
    }
}
