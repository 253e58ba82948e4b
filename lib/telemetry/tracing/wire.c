#include "telemetry/tracing/wire.h"

#include "base/minmax.h"
#include "base/reader.h"
#include "proto/tracing.pb-c.h"

enum {
    FIELD_TRACEPARENT = 1000, /* of TraceExtension */
    FIELD_TIMING = 1001,
};

/* Return the last value of a field that the message's own type does not have, or an empty slice. */
static struct tc_slice find_field(const ProtobufCMessage *message, uint32_t number) {
    for (size_t i = message ? message->n_unknown_fields : 0; i-- > 0;) {
        const ProtobufCMessageUnknownField *f = &message->unknown_fields[i];
        if (f->tag == number && f->wire_type == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED) {
            struct tc_reader r = tc_reader(tc_slice(f->data, f->len));
            return tc_reader_lenbytes(&r);
        }
    }
    return TC_SLICE_EMPTY;
}

void tracing_append_context(struct tc_buf *packed_request, const struct tracing_context *c) {
    char text[TRACING_PARENT_CHARS + 1];
    tracing_parent_format(c, text);
    Tercet__Pb__TraceExtension extension = TERCET__PB__TRACE_EXTENSION__INIT;
    extension.traceparent = text;
    proto_append(packed_request, &extension.base);
}

bool tracing_find_context(const ProtobufCMessage *request, struct tracing_context *ret_context) {
    const struct tc_slice text = find_field(request, FIELD_TRACEPARENT);
    return text.len > 0 && tracing_parent_parse(text, ret_context);
}

bool tracing_is_sampled(const ProtobufCMessage *request) {
    struct tracing_context context;
    return tracing_find_context(request, &context) && context.is_sampled;
}

struct tracing_timing tracing_stopwatch_read(const struct tracing_stopwatch *w) {
    struct tracing_timing timing = {0};
    uint64_t from_ns = w->received_ns;
    for (size_t i = 0; i < TRACING_PHASE_COUNT; i++) {
        const uint64_t to_ns = max_u64(from_ns, w->ended_ns[i]);
        timing.us[i] = (uint32_t)min_u64((to_ns - from_ns) / 1000, UINT32_MAX);
        from_ns = to_ns;
    }
    return timing;
}

void tracing_append_timing(struct tc_buf *packed_reply, struct tracing_timing timing) {
    Tercet__Pb__ServerTiming pb = TERCET__PB__SERVER_TIMING__INIT;
    pb.queue_us = timing.us[TRACING_QUEUE];
    pb.execute_us = timing.us[TRACING_EXECUTE];
    pb.read_us = timing.us[TRACING_READ];
    pb.log_us = timing.us[TRACING_LOG];
    pb.replication_us = timing.us[TRACING_REPLICATION];
    Tercet__Pb__TraceExtension extension = TERCET__PB__TRACE_EXTENSION__INIT;
    extension.timing = &pb;
    proto_append(packed_reply, &extension.base);
}

void tracing_append_served(struct tc_buf *packed_reply, uint64_t received_ns, uint64_t started_ns,
                           uint64_t now_ns) {
    const struct tracing_stopwatch watch = {
        received_ns, {[TRACING_QUEUE] = started_ns, [TRACING_EXECUTE] = now_ns}};
    tracing_append_timing(packed_reply, tracing_stopwatch_read(&watch));
}

static struct tracing_timing timing_of(const Tercet__Pb__ServerTiming *pb) {
    if (pb == NULL)
        return (struct tracing_timing){0};
    return (struct tracing_timing){
        {pb->queue_us, pb->execute_us, pb->read_us, pb->log_us, pb->replication_us}};
}

struct tracing_timing tracing_find_timing(const ProtobufCMessage *reply) {
    const struct tc_slice packed = find_field(reply, FIELD_TIMING);
    if (packed.len == 0)
        return timing_of(NULL);
    Tercet__Pb__ServerTiming *pb = tercet__pb__server_timing__unpack(NULL, packed.len, packed.data);
    const struct tracing_timing timing = timing_of(pb);
    tercet__pb__server_timing__free_unpacked(pb, NULL);
    return timing;
}

struct tracing_timing tracing_find_packed_timing(struct tc_slice packed_reply) {
    Tercet__Pb__TraceExtension *extension =
        tercet__pb__trace_extension__unpack(NULL, packed_reply.len, packed_reply.data);
    const struct tracing_timing timing = timing_of(extension ? extension->timing : NULL);
    tercet__pb__trace_extension__free_unpacked(extension, NULL);
    return timing;
}
