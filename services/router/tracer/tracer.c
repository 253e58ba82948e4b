#include "router/tracer/tracer.h"

#include "base/ascii.h"
#include "base/hash.h"
#include "daemon/worker.h"
#include "proto/arena.h"
#include "proto/methods.h"
#include "telemetry/tracing/slowest.h"

#include <stdio.h>
#include <time.h>

enum {
    MILLION = 1000000,
};

tc_err tracer_start(struct tracer *t, const struct exporter_config *config, uint64_t sample_ppm) {
    t->slowest = tracing_slowest_new();
    t->slowest_probes = tracing_slowest_new();
    if (config->collector == NULL)
        return TC_OK;
    t->sample_ppm = sample_ppm;
    return exporter_start(config, &t->exporter);
}

void tracer_stop(struct tracer *t) {
    exporter_stop(t->exporter);
    tracing_slowest_free(t->slowest);
    tracing_slowest_free(t->slowest_probes);
    *t = (struct tracer){0};
}

/* A repeated traceparent is invalid, because it is unclear which one is meant. */
static bool find_parent(const struct http_request *r, struct tracing_context *ret_parent) {
    struct tc_slice value = TC_SLICE_EMPTY;
    size_t count = 0;
    for (size_t i = 0; i < r->head->header_count; i++) {
        const struct http_header *h = &r->head->headers[i];
        if (tc_ascii_eq(h->name, TC_SLICE_LIT(TRACING_FORWARDED_HEADER)) && api_is_forwarded(r))
            return tracing_parent_parse(h->value, ret_parent);
        if (tc_ascii_eq(h->name, TC_SLICE_LIT("traceparent"))) {
            value = h->value;
            count++;
        }
    }
    return count == 1 && tracing_parent_parse(value, ret_parent);
}

/* The ids are derived from the request id, which is random already. */
void tracer_begin(const struct tracer *t, struct api_request *req) {
    const struct tc_slice seed = tc_slice(req->request_id, API_REQUEST_ID_CHARS);
    struct tracing *trace = tc_arena_calloc(req->arena, 1, sizeof *trace);
    if (trace == NULL)
        return;
    struct tracing_context *c = &trace->context;
    if (find_parent(req->http, c)) {
        trace->parent_id = c->span_id;
    } else {
        c->trace_id[0] = tc_hash64(seed, 1) | 1;
        c->trace_id[1] = tc_hash64(seed, 2);
        c->is_sampled = c->trace_id[1] % MILLION < t->sample_ppm;
    }
    c->span_id = tc_hash64(seed, 3) >> 1 | 1; /* so that the ids after it cannot wrap to 0 */
    trace->start_ns = req->started_ns;
    trace->decoded_ns = daemon_now_ns();
    req->trace = trace;
}

/* The machine's clock, which the application's spans also use, and not the cluster's. */
static uint64_t unix_ns_at(uint64_t mono_ns) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    const uint64_t age_ns = daemon_now_ns() - mono_ns;
    return (uint64_t)now.tv_sec * 1000 * MILLION + (uint64_t)now.tv_nsec - age_ns;
}

static bool is_exported(const struct tracer *t, const struct tracing *trace) {
    return t->exporter && trace->context.is_sampled;
}

/* Return the request's validated TableName, or an empty slice. The executor sets req->table only
 * for item operations on tables that exist. */
static struct tc_slice table_parameter(const struct api_request *req) {
    const struct api_shape *shape = req->op ? req->op->shape : NULL;
    for (size_t i = 0; shape && i < shape->count; i++) {
        const struct api_field *f = &shape->fields[i];
        if (f->kind == API_KIND_TABLE)
            return *(const struct tc_slice *)(const void *)((const char *)req->input + f->offset);
    }
    return TC_SLICE_EMPTY;
}

static void keep(const struct tracer *t, struct tracing_slowest *slowest,
                 const struct api_request *req, const struct tracer_outcome *outcome) {
    const struct http_head *head = req->http->head;
    struct tracing trace = *req->trace;
    struct tracing_state state = {0};
    for (size_t i = 0; trace.parent_id != 0 && i < head->header_count; i++)
        if (tc_ascii_eq(head->headers[i].name, TC_SLICE_LIT("tracestate")))
            tracing_state_add(&state, head->headers[i].value);
    const struct tc_slice parameter = table_parameter(req);
    char table[API_NAME_BYTES_MAX + 1] = "";
    if (parameter.len > 0)
        (void)snprintf(table, sizeof table, "%.*s", TC_SLICE_ARGS(parameter));
    trace.state = state.text;
    trace.request_id = req->request_id;
    trace.table = req->table ? req->table : table;
    trace.operation = outcome->operation;
    trace.error = outcome->error;
    trace.is_fault = outcome->is_fault;
    trace.start_unix_ns = unix_ns_at(trace.start_ns);
    if (tracing_slowest_admits(slowest, &trace))
        tracing_slowest_add(slowest, &trace);
    if (is_exported(t, &trace))
        exporter_add(t->exporter, &trace);
}

void tracer_end(const struct tracer *t, const struct api_request *req,
                const struct tracer_outcome *outcome) {
    struct tracing *trace = req->trace;
    if (trace == NULL)
        return;
    trace->end_ns = trace->start_ns + outcome->took_ns;
    const struct tc_slice table = req->table ? tc_slice_str(req->table) : table_parameter(req);
    struct tracing_slowest *slowest =
        tracing_is_probe(table, outcome->operation) ? t->slowest_probes : t->slowest;
    if (is_exported(t, trace) || tracing_slowest_admits(slowest, trace))
        keep(t, slowest, req, outcome);
    tracing_deinit(trace);
}

static void list_slowest(void *user, struct rpc_call *call, struct tc_slice payload) {
    const struct tracer *t = user;
    struct tc_arena arena = {0};
    const Tercet__Pb__SlowestRequest *request =
        proto_arena_unpack(&arena, &tercet__pb__slowest_request__descriptor, payload);
    if (request) {
        const Tercet__Pb__SlowestReply *reply = tracing_slowest_list(
            request->probes ? t->slowest_probes : t->slowest, request, daemon_now_ns(), &arena);
        if (request->span_id != 0 && reply->n_traces == 0)
            reply = tracing_slowest_list(t->slowest_probes, request, daemon_now_ns(), &arena);
        rpc_call_reply(call, TC_OK, proto_arena_pack(&arena, &reply->base));
    } else {
        rpc_call_reply(call, TC_EINVAL, TC_SLICE_EMPTY);
    }
    tc_arena_deinit(&arena);
}

struct rpc_method tracer_method(struct tracer *t) {
    return (struct rpc_method){RPC_ROUTER_SLOWEST, list_slowest, t};
}
