#include "telemetry/tracing/otlp.h"

#include "base/assert.h"
#include "proto/arena.h"
#include "proto/otlp.pb-c.h"
#include "telemetry/tracing/spans.h"

#include <stdio.h>

struct attributes {
    struct tc_arena *arena;
    Tercet__Pb__OtlpKeyValue **at;
    size_t count;
};

static Tercet__Pb__OtlpAnyValue *add(struct attributes *a, const char *key) {
    Tercet__Pb__OtlpKeyValue *pair =
        proto_arena_new(a->arena, &tercet__pb__otlp_key_value__descriptor);
    pair->key = proto_arena_text(a->arena, tc_slice_str(key));
    pair->value = proto_arena_new(a->arena, &tercet__pb__otlp_any_value__descriptor);
    a->at = proto_arena_grow(a->arena, a->at, a->count, sizeof(void *));
    a->at[a->count++] = pair;
    return pair->value;
}

static void add_text(struct attributes *a, const char *key, const char *text) {
    if (text[0] == '\0')
        return;
    Tercet__Pb__OtlpAnyValue *value = add(a, key);
    value->value_case = TERCET__PB__OTLP_ANY_VALUE__VALUE_STRING_VALUE;
    value->string_value = proto_arena_text(a->arena, tc_slice_str(text));
}

static void add_number(struct attributes *a, const char *key, uint64_t number) {
    if (number == 0)
        return;
    Tercet__Pb__OtlpAnyValue *value = add(a, key);
    value->value_case = TERCET__PB__OTLP_ANY_VALUE__VALUE_INT_VALUE;
    value->int_value = (int64_t)number;
}

static Tercet__Pb__OtlpSpan *convert_span(const Tercet__Pb__Trace *t,
                                          const Tercet__Pb__TraceSpan *s, struct tc_arena *arena) {
    struct attributes a = {.arena = arena};
    if (s == t->spans[0]) {
        add_text(&a, "db.system.name", "tercet");
        add_text(&a, "db.operation.name", s->name);
        add_text(&a, "db.collection.name", t->table);
        add_text(&a, "aws.request_id", t->request_id);
        add_number(&a, "tercet.omitted_spans", t->omitted_span_count);
    }
    add_text(&a, "tercet.address", s->address);
    add_number(&a, "tercet.group_id", s->group_id);
    add_text(&a, "error.type", s->error);

    Tercet__Pb__OtlpSpan *span = proto_arena_new(arena, &tercet__pb__otlp_span__descriptor);
    span->trace_id = t->trace_id;
    span->trace_state = t->trace_state;
    span->span_id = tracing_id_bytes(&s->id, 1, arena);
    if (s->parent_id != 0)
        span->parent_span_id = tracing_id_bytes(&s->parent_id, 1, arena);
    span->name = s->name;
    span->kind = (Tercet__Pb__OtlpKind)s->kind;
    span->start_time_unix_nano = t->start_unix_ns + s->offset_ns;
    span->end_time_unix_nano = span->start_time_unix_nano + s->duration_ns;
    span->attributes = a.at;
    span->n_attributes = a.count;
    if (s->is_fault) {
        span->status = proto_arena_new(arena, &tercet__pb__otlp_status__descriptor);
        span->status->code = TERCET__PB__OTLP_CODE__OTLP_ERROR;
    }
    return span;
}

static Tercet__Pb__OtlpResource *resource_of(const Tercet__Pb__TraceSpan *s,
                                             const struct tracing_source *source,
                                             struct tc_arena *arena) {
    struct attributes a = {.arena = arena};
    char name[32];
    (void)snprintf(name, sizeof name, "tercet-%s", s->service);
    add_text(&a, "service.name", name);
    add_text(&a, "service.namespace", source->cluster);
    add_text(&a, "service.instance.id",
             strcmp(s->service, "router") == 0 ? source->node : s->address);
    add_text(&a, "cloud.region", source->region);
    Tercet__Pb__OtlpResource *r = proto_arena_new(arena, &tercet__pb__otlp_resource__descriptor);
    r->attributes = a.at;
    r->n_attributes = a.count;
    return r;
}

/* Append the consecutive spans of one daemon that begin at `first`, and return their number. */
static size_t append_run(struct tc_buf *out, const Tercet__Pb__Trace *t, size_t first,
                         const struct tracing_source *source, struct tc_arena *arena) {
    Tercet__Pb__TraceSpan *const *run = t->spans + first;
    size_t count = 1;
    while (first + count < t->n_spans && strcmp(run[count]->service, run[0]->service) == 0)
        count++;
    Tercet__Pb__OtlpScope scope = TERCET__PB__OTLP_SCOPE__INIT;
    scope.name = proto_arena_text(arena, TC_SLICE_LIT("tercet"));
    scope.version = proto_arena_text(arena, tc_slice_str(source->version));
    Tercet__Pb__OtlpScopeSpans spans = TERCET__PB__OTLP_SCOPE_SPANS__INIT;
    spans.scope = &scope;
    spans.spans = tc_arena_calloc(arena, count, sizeof(void *));
    TC_ASSERT(spans.spans != NULL);
    for (size_t i = 0; i < count; i++)
        spans.spans[spans.n_spans++] = convert_span(t, run[i], arena);
    Tercet__Pb__OtlpResourceSpans group = TERCET__PB__OTLP_RESOURCE_SPANS__INIT;
    group.resource = resource_of(run[0], source, arena);
    group.scope_spans = &spans;
    Tercet__Pb__OtlpRequest request = TERCET__PB__OTLP_REQUEST__INIT;
    request.resource_spans = &group;
    proto_append(out, &request.base);
    return count;
}

void tracing_otlp_append(struct tc_buf *out, const struct tracing *t,
                         const struct tracing_source *source) {
    struct tc_arena arena = {0};
    const Tercet__Pb__Trace *trace = tracing_spans(t, &arena);
    for (size_t first = 0; first < trace->n_spans;)
        first += append_run(out, trace, first, source, &arena);
    tc_arena_deinit(&arena);
}

uint64_t tracing_otlp_rejected(struct tc_slice response) {
    Tercet__Pb__OtlpResponse *r =
        tercet__pb__otlp_response__unpack(NULL, response.len, response.data);
    const int64_t count = r && r->partial_success ? r->partial_success->rejected_spans : 0;
    tercet__pb__otlp_response__free_unpacked(r, NULL);
    return count > 0 ? (uint64_t)count : 0;
}
