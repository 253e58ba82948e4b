/* Adds the attempts and waits of calls and finds to their request's trace. A call is in at most one
 * span at a time, and beginning a span ends a wait. Nothing happens without a trace. */
#ifndef TC_ROUTE_TRACE_PRIVATE_H
#define TC_ROUTE_TRACE_PRIVATE_H

#include "route/route.h"

void route__trace_lookup(struct route_call *c);
void route__trace_backoff(struct route_call *c);
/* `address` must stay valid until route__trace_end. */
void route__trace_attempt(struct route_call *c, const char *address, uint64_t now_ns);
/* End the current span, if there is one. `reply` may be NULL. */
void route__trace_end(struct route_call *c, tc_err err, const ProtobufCMessage *reply);

void route__trace_find_begin(struct route_find *f);
void route__trace_find_end(struct route_find *f, tc_err err);

#endif
