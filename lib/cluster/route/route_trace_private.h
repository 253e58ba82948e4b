/* Adds the attempts and waits of calls and finds to their request's trace. A call is in at most one
 * span at a time, and beginning a span ends a wait. Nothing happens without a trace. */
#ifndef TC_CLUSTER_ROUTE_ROUTE_TRACE_PRIVATE_H
#define TC_CLUSTER_ROUTE_ROUTE_TRACE_PRIVATE_H

#include "cluster/route/route.h"
#include "telemetry/tracing/wire.h"

/* The memds node whose response or failure ended a lookup. */
struct route__lookup_source {
    const char *address;
    struct tracing_timing timing;
};

void route__trace_lookup(struct route_call *c);
void route__trace_lookup_end(struct route_call *c, tc_err err,
                             const struct route__lookup_source *source);
void route__trace_backoff(struct route_call *c);
/* `address` must stay valid until route__trace_end. */
void route__trace_attempt(struct route_call *c, const char *address, uint64_t now_ns);
/* Note the arrival of the attempt's response. The span excludes the time spent processing it. */
void route__trace_response(struct route_call *c);
/* End the current span, if there is one. `reply` may be NULL. */
void route__trace_end(struct route_call *c, tc_err err, const ProtobufCMessage *reply);

/* Begin a lookup, or the wait before the next one. */
void route__trace_find_begin(struct route_find *f);
void route__trace_find_end(struct route_find *f, tc_err err,
                           const struct route__lookup_source *source);
/* End the wait, and begin a lookup. */
void route__trace_find_retry(struct route_find *f);

/* Note that a request waits for an unsent batch. Requires route.lock. */
void route__trace_join(struct route_batch *b, const struct tracing *trace);
/* Record a failed attempt for the waiters of a batch that will be sent again. Requires route.lock.
 */
void route__trace_batch_failed(const struct route_batch *b, tc_err err);

#endif
