/* Encodes traces for an OpenTelemetry collector, in the binary encoding of OTLP. */
#ifndef TC_TELEMETRY_TRACING_OTLP_H
#define TC_TELEMETRY_TRACING_OTLP_H

#include "telemetry/tracing/tracing.h"

/* The router that recorded the traces. */
struct tracing_source {
    const char *cluster, *region, *node, *version;
};

/* Append an ExportTraceServiceRequest. Several of them together are also one valid request. */
void tracing_otlp_append(struct tc_buf *out, const struct tracing *t,
                         const struct tracing_source *source);
/* Return how many spans a successful response reports as rejected. */
uint64_t tracing_otlp_rejected(struct tc_slice response);

#endif
