/* Turns a finished trace into a tree of spans.
 *
 * Servers report durations and not times, so the clocks of different machines are never compared.
 * A server's span is centered in its call, as if the network took equally long in both directions.
 */
#ifndef TC_TELEMETRY_TRACING_SPANS_H
#define TC_TELEMETRY_TRACING_SPANS_H

#include "base/arena.h"
#include "proto/tracing.pb-c.h"
#include "telemetry/tracing/tracing.h"

/* The results are in the arena, which must have no limit, and do not point into `t`. */
Tercet__Pb__Trace *tracing_spans(const struct tracing *t, struct tc_arena *arena);
/* Like tracing_spans, but with only the first span. */
Tercet__Pb__Trace *tracing_summary(const struct tracing *t, struct tc_arena *arena);
/* Return the number of spans that tracing_spans produces. */
size_t tracing_span_count(const struct tracing *t);
/* Return ids as big-endian bytes. */
ProtobufCBinaryData tracing_id_bytes(const uint64_t *ids, size_t count, struct tc_arena *arena);

#endif
