#include "telemetry/tracing/spans.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "proto/arena.h"
#include "proto/otlp.pb-c.h"

#define DECODE_NAME "authenticate and decode"
#define US_NS       UINT64_C(1000)

static const char *const phase_names[TRACING_PHASE_COUNT] = {
    [TRACING_QUEUE] = "wait in queue",
    [TRACING_EXECUTE] = "execute",
    [TRACING_READ] = "wait to read",
    [TRACING_LOG] = "write log to disk",
    [TRACING_REPLICATION] = "wait for replication",
};

struct builder {
    Tercet__Pb__Trace *trace;
    struct tc_arena *arena;
};

static char *text(const struct builder *b, const char *s) {
    return proto_arena_text(b->arena, tc_slice_str(s));
}

static uint64_t excess(uint64_t value, uint64_t base) {
    return value > base ? value - base : 0;
}

static uint64_t server_ns(const struct tracing_step *step) {
    uint64_t sum_ns = 0;
    for (size_t i = 0; i < TRACING_PHASE_COUNT; i++)
        sum_ns += step->server.us[i] * US_NS;
    return sum_ns;
}

struct longest {
    const char *name;
    uint64_t ns;
};

static void consider(struct longest *l, const char *name, uint64_t ns) {
    if (ns > l->ns)
        *l = (struct longest){name, ns};
}

static const char *longest_step(const struct tracing *t) {
    struct longest l = {DECODE_NAME, t->decoded_ns - t->start_ns};
    uint64_t accounted_ns = l.ns;
    for (size_t i = 0; i < tracing_count(t); i++) {
        const struct tracing_step *step = &tracing_at(t, i)->step;
        const uint64_t step_ns = excess(step->end_ns, step->start_ns);
        accounted_ns += step_ns;
        consider(&l, step->name, excess(step_ns, server_ns(step)));
        for (size_t k = 0; k < TRACING_PHASE_COUNT; k++)
            consider(&l, phase_names[k], step->server.us[k] * US_NS);
    }
    if (t->omitted_count == 0)
        consider(&l, "work in the router", excess(tracing_duration_ns(t), accounted_ns));
    return l.name;
}

/* The child belongs to the daemon of its parent, and is clipped to the parent's time. */
static Tercet__Pb__TraceSpan *add_child(struct builder *b, const Tercet__Pb__TraceSpan *parent,
                                        uint64_t id, const char *name, uint64_t after_ns,
                                        uint64_t duration_ns) {
    Tercet__Pb__TraceSpan *s = proto_arena_new(b->arena, &tercet__pb__trace_span__descriptor);
    after_ns = min_u64(after_ns, parent->duration_ns);
    s->id = id;
    s->parent_id = parent->id;
    s->name = text(b, name);
    s->service = parent->service;
    s->address = parent->address;
    s->kind = TERCET__PB__OTLP_KIND__OTLP_INTERNAL;
    s->offset_ns = parent->offset_ns + after_ns;
    s->duration_ns = min_u64(duration_ns, parent->duration_ns - after_ns);
    b->trace->spans[b->trace->n_spans++] = s;
    return s;
}

static void add_server(struct builder *b, const Tercet__Pb__TraceSpan *call,
                       const struct tracing_step *step) {
    const uint64_t total_ns = server_ns(step), network_ns = excess(call->duration_ns, total_ns);
    Tercet__Pb__TraceSpan *server =
        add_child(b, call, call->id + 1, step->name, network_ns / 2, total_ns);
    server->kind = TERCET__PB__OTLP_KIND__OTLP_SERVER;
    server->service = text(b, step->service);
    uint64_t after_ns = 0;
    for (size_t i = 0; i < TRACING_PHASE_COUNT; i++) {
        const uint64_t phase_ns = step->server.us[i] * US_NS;
        if (phase_ns > 0)
            add_child(b, server, server->id + 1 + i, phase_names[i], after_ns, phase_ns);
        after_ns += phase_ns;
    }
}

static void add_step(struct builder *b, const struct tracing *t, const struct tracing_entry *e) {
    const struct tracing_step *step = &e->step;
    Tercet__Pb__TraceSpan *s =
        add_child(b, b->trace->spans[0], step->id, step->name, excess(step->start_ns, t->start_ns),
                  excess(step->end_ns, step->start_ns));
    s->address = text(b, e->address);
    s->group_id = step->group_id;
    if (step->err != TC_OK) {
        s->error = text(b, tc_err_name(step->err));
        s->is_fault = tc_err_class(step->err) != TC_CLASS_NONE;
    }
    if (step->service == NULL)
        return;
    s->kind = TERCET__PB__OTLP_KIND__OTLP_CLIENT;
    if (server_ns(step) > 0)
        add_server(b, s, step);
}

ProtobufCBinaryData tracing_id_bytes(const uint64_t *ids, size_t count, struct tc_arena *arena) {
    const size_t len = count * sizeof *ids;
    uint8_t *bytes = tc_arena_alloc(arena, len);
    TC_ASSERT(bytes != NULL);
    for (size_t i = 0; i < len; i++)
        bytes[i] = (uint8_t)(ids[i / 8] >> (56 - i % 8 * 8));
    return (ProtobufCBinaryData){len, bytes};
}

static struct builder begin(const struct tracing *t, size_t span_count, struct tc_arena *arena) {
    const struct builder b = {proto_arena_new(arena, &tercet__pb__trace__descriptor), arena};
    Tercet__Pb__TraceSpan *root = proto_arena_new(arena, &tercet__pb__trace_span__descriptor);
    root->id = t->context.span_id;
    root->parent_id = t->parent_id;
    root->name = text(&b, t->operation);
    root->service = text(&b, "router");
    root->kind = TERCET__PB__OTLP_KIND__OTLP_SERVER;
    root->duration_ns = tracing_duration_ns(t);
    root->error = text(&b, t->error);
    root->is_fault = t->is_fault;
    b.trace->trace_id = tracing_id_bytes(t->context.trace_id, 2, arena);
    b.trace->trace_state = text(&b, t->state);
    b.trace->request_id = text(&b, t->request_id);
    b.trace->table = text(&b, t->table);
    b.trace->start_unix_ns = t->start_unix_ns;
    b.trace->omitted_span_count = t->omitted_count;
    b.trace->longest_step = text(&b, longest_step(t));
    b.trace->spans = tc_arena_calloc(arena, span_count, sizeof(void *));
    TC_ASSERT(b.trace->spans != NULL);
    b.trace->spans[b.trace->n_spans++] = root;
    return b;
}

Tercet__Pb__Trace *tracing_summary(const struct tracing *t, struct tc_arena *arena) {
    return begin(t, 1, arena).trace;
}

size_t tracing_span_count(const struct tracing *t) {
    size_t count = 2; /* the request and its decoding */
    for (size_t i = 0; i < tracing_count(t); i++) {
        const struct tracing_step *step = &tracing_at(t, i)->step;
        count += server_ns(step) > 0 ? 2 : 1;
        for (size_t k = 0; k < TRACING_PHASE_COUNT; k++)
            count += step->server.us[k] > 0;
    }
    return count;
}

static int by_start(const void *left, const void *right) {
    const struct tracing_entry *const *a = left, *const *b = right;
    const uint64_t a_ns = (*a)->step.start_ns, b_ns = (*b)->step.start_ns;
    return (a_ns > b_ns) - (a_ns < b_ns);
}

Tercet__Pb__Trace *tracing_spans(const struct tracing *t, struct tc_arena *arena) {
    const size_t count = tracing_count(t);
    const struct tracing_entry *entries[TRACING_STEPS_MAX];
    for (size_t i = 0; i < count; i++)
        entries[i] = tracing_at(t, i);
    tc_sort(entries, count, sizeof(void *), by_start);

    struct builder b = begin(t, tracing_span_count(t), arena);
    const Tercet__Pb__TraceSpan *root = b.trace->spans[0];
    add_child(&b, root, root->id + 1, DECODE_NAME, 0, t->decoded_ns - t->start_ns);
    for (size_t i = 0; i < count; i++)
        add_step(&b, t, entries[i]);
    return b.trace;
}
