/* Carries trace context in RPC requests, and the server's timing in their responses.
 *
 * Both are fields of TraceExtension (proto/tracing.proto) that are appended to a packed message of
 * any type. They cost nothing when absent, and the code that handles the message never sees them.
 */
#ifndef TC_TELEMETRY_TRACING_WIRE_H
#define TC_TELEMETRY_TRACING_WIRE_H

#include "proto/bytes.h"
#include "telemetry/tracing/context.h"

enum {
    TRACING_SLOW_NS = 2000000, /* from here on, a storage node reports its timing unasked */
};

/* The fields of ServerTiming. */
enum tracing_phase {
    TRACING_QUEUE,
    TRACING_EXECUTE,
    TRACING_READ,
    TRACING_LOG,
    TRACING_REPLICATION,
    TRACING_PHASE_COUNT,
};

struct tracing_timing {
    uint32_t us[TRACING_PHASE_COUNT];
};

/* A server's clock readings for one request. */
struct tracing_stopwatch {
    uint64_t received_ns;
    uint64_t ended_ns[TRACING_PHASE_COUNT]; /* 0: the request skipped this phase */
};

void tracing_append_context(struct tc_buf *packed_request, const struct tracing_context *c);
/* Return false if the request has no valid context. */
bool tracing_find_context(const ProtobufCMessage *request, struct tracing_context *ret_context);
bool tracing_is_sampled(const ProtobufCMessage *request);

struct tracing_timing tracing_stopwatch_read(const struct tracing_stopwatch *w);
void tracing_append_timing(struct tc_buf *packed_reply, struct tracing_timing timing);
/* Append the timing of a server whose only phases are a queue and the execution. */
void tracing_append_served(struct tc_buf *packed_reply, uint64_t received_ns, uint64_t started_ns,
                           uint64_t now_ns);
/* Both return zeros if the reply has no valid timing. `reply` may be NULL. */
struct tracing_timing tracing_find_timing(const ProtobufCMessage *reply);
struct tracing_timing tracing_find_packed_timing(struct tc_slice packed_reply);

#endif
