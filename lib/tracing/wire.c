#include "tracing/wire.h"

#include "base/minmax.h"
#include "proto/tracing.pb-c.h"

static Tercet__Pb__TraceExtension *unpack(struct tc_slice packed) {
    return tercet__pb__trace_extension__unpack(NULL, packed.len, packed.data);
}

/* Decode the fields that the message's own type does not have. Returns NULL if there are none. */
static Tercet__Pb__TraceExtension *extension_of(const ProtobufCMessage *message) {
    if (message == NULL || message->n_unknown_fields == 0)
        return NULL;
    Tercet__Pb__TraceExtension unknown = TERCET__PB__TRACE_EXTENSION__INIT;
    unknown.base.n_unknown_fields = message->n_unknown_fields;
    unknown.base.unknown_fields = message->unknown_fields;
    struct tc_buf packed = {0};
    proto_append(&packed, &unknown.base);
    Tercet__Pb__TraceExtension *extension = unpack(tc_buf_slice(&packed));
    tc_buf_deinit(&packed);
    return extension;
}

void tracing_append_context(struct tc_buf *packed_request, const struct tracing_context *c) {
    char text[TRACING_PARENT_CHARS + 1];
    tracing_parent_format(c, text);
    Tercet__Pb__TraceExtension extension = TERCET__PB__TRACE_EXTENSION__INIT;
    extension.traceparent = text;
    proto_append(packed_request, &extension.base);
}

bool tracing_find_context(const ProtobufCMessage *request, struct tracing_context *ret_context) {
    Tercet__Pb__TraceExtension *extension = extension_of(request);
    const bool found =
        extension && tracing_parent_parse(tc_slice_str(extension->traceparent), ret_context);
    tercet__pb__trace_extension__free_unpacked(extension, NULL);
    return found;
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

/* Frees the extension, which may be NULL. */
static struct tracing_timing take_timing(Tercet__Pb__TraceExtension *extension) {
    const Tercet__Pb__ServerTiming *pb = extension ? extension->timing : NULL;
    struct tracing_timing timing = {0};
    if (pb)
        timing = (struct tracing_timing){
            {pb->queue_us, pb->execute_us, pb->read_us, pb->log_us, pb->replication_us}};
    tercet__pb__trace_extension__free_unpacked(extension, NULL);
    return timing;
}

struct tracing_timing tracing_find_timing(const ProtobufCMessage *reply) {
    return take_timing(extension_of(reply));
}

struct tracing_timing tracing_find_packed_timing(struct tc_slice packed_reply) {
    return take_timing(unpack(packed_reply));
}
