/* The slowest recent requests of all routers.
 *
 *    ?minutes=N&tableName=T&operation=O   a list, in which each request has only its first span
 *    ?probes=1&...                        the same list of the cluster's own requests
 *    ?id=N                                the request whose first span has this id, with all spans
 */
#include "list.h"

#include "base/assert.h"
#include "base/sort.h"
#include "proto/arena.h"
#include "proto/methods.h"
#include "telemetry/tracing/slowest.h"

#include <inttypes.h>

enum {
    MS_NS = 1000000,
};

struct found {
    const Tercet__Pb__Trace *trace; /* has at least one span */
    const char *router;
};

/* JavaScript's numbers cannot hold 64 bits. An id of 0 means none. */
static void emit_id(const char *key, uint64_t id) {
    if (id == 0)
        emit_text(key, "");
    else
        tc_buf_printf(emit_raw(key), "\"%" PRIu64 "\"", id);
}

static void emit_span(const Tercet__Pb__TraceSpan *s) {
    emit_object(NULL);
    emit_id("id", s->id);
    emit_id("parentId", s->parent_id);
    emit_text("name", s->name);
    emit_text("service", s->service);
    emit_text("address", s->address);
    emit_id("group", s->group_id);
    emit_rounded("offsetMs", (double)s->offset_ns / MS_NS);
    emit_rounded("durationMs", (double)s->duration_ns / MS_NS);
    emit_text("error", s->error);
    emit_bool("fault", s->is_fault);
    emit_end();
}

static void emit_request(const struct found *f) {
    const Tercet__Pb__Trace *t = f->trace;
    emit_object(NULL);
    emit_hex("traceId", proto_slice(t->trace_id));
    emit_text("requestId", t->request_id);
    emit_text("router", f->router);
    emit_text("table", t->table);
    emit_uint("startMs", t->start_unix_ns / MS_NS);
    emit_text("longestStep", t->longest_step);
    emit_uint("omittedSpans", t->omitted_span_count);
    emit_array("spans");
    for (size_t i = 0; i < t->n_spans; i++)
        emit_span(t->spans[i]);
    emit_end();
    emit_end();
}

static int slowest_first(const void *left, const void *right) {
    const struct found *a = left, *b = right;
    const uint64_t a_ns = a->trace->spans[0]->duration_ns, b_ns = b->trace->spans[0]->duration_ns;
    return (a_ns < b_ns) - (a_ns > b_ns);
}

/* A router of an earlier release lists probes and other requests together. */
static bool is_requested(const Tercet__Pb__Trace *t, const Tercet__Pb__SlowestRequest *request) {
    return t->n_spans > 0 &&
           (request->span_id != 0 ||
            tracing_is_probe(tc_slice_str(t->table), t->spans[0]->name) == (bool)request->probes);
}

static void emit_slowest(struct roster_members routers, const Tercet__Pb__SlowestRequest *request,
                         struct tc_arena *arena) {
    struct found *found =
        tc_arena_calloc(arena, routers.count * TRACING_SLOWEST_LISTED + 1, sizeof *found);
    TC_ASSERT(found != NULL);
    size_t count = 0;
    for (size_t i = 0; i < routers.count; i++) {
        const Tercet__Pb__SlowestReply *reply = routers.at[i].reply;
        for (size_t k = 0; reply && k < reply->n_traces && k < TRACING_SLOWEST_LISTED; k++)
            if (is_requested(reply->traces[k], request))
                found[count++] = (struct found){reply->traces[k], routers.at[i].node};
    }
    tc_sort(found, count, sizeof *found, slowest_first);
    emit_array("requests");
    for (size_t i = 0; i < count && i < TRACING_SLOWEST_LISTED; i++)
        emit_request(&found[i]);
    emit_end();
}

static void emit_missing(struct roster_members routers) {
    emit_array("missing");
    for (size_t i = 0; i < routers.count; i++) {
        const struct roster_member *m = &routers.at[i];
        if (m->err == TC_OK)
            continue;
        emit_object(NULL);
        emit_text("router", m->node);
        emit_text("problem", m->err == TC_EUNSUPPORTED ? "its version does not trace requests"
                                                       : tc_err_text(m->err));
        emit_end();
    }
    emit_end();
}

static char *text_parameter(struct view *v, const char *name) {
    const char *value = form_get(&v->query, name);
    return proto_arena_text(v->arena, tc_slice_str(value ? value : ""));
}

tc_err view_requests(struct view *v) {
    Tercet__Pb__SlowestRequest request = TERCET__PB__SLOWEST_REQUEST__INIT;
    uint64_t minutes = TRACING_SLOWEST_MINUTES, probes = 0;
    TC_TRY(view_number(v, "minutes", 1, TRACING_SLOWEST_MINUTES, &minutes));
    TC_TRY(view_number(v, "id", 1, INT64_MAX, &request.span_id));
    TC_TRY(view_number(v, "probes", 0, 1, &probes));
    request.probes = probes != 0 && request.span_id == 0;
    request.window_s = (uint32_t)minutes * 60;
    request.table = text_parameter(v, "tableName");
    request.operation = text_parameter(v, "operation");
    const struct roster_call call = {.method = RPC_ROUTER_SLOWEST,
                                     .request = &request.base,
                                     .reply_type = &tercet__pb__slowest_reply__descriptor};
    const struct roster_members routers = roster_call_role(v->roster, "router", &call, v->arena);

    emit_object(NULL);
    emit_uint("routers", routers.count);
    emit_slowest(routers, &request, v->arena);
    emit_missing(routers);
    emit_end();
    return TC_OK;
}
