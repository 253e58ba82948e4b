/* The traceparent and tracestate headers of W3C Trace Context. The functions are pure.
 *
 *    00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01    version, trace, span, flags
 */
#ifndef TC_TELEMETRY_TRACING_CONTEXT_H
#define TC_TELEMETRY_TRACING_CONTEXT_H

#include "base/slice.h"

/* Replaces traceparent in a request that is forwarded to another region. The client's header must
 * stay unchanged, because it may be signed. */
#define TRACING_FORWARDED_HEADER "x-tercet-traceparent"

enum {
    TRACING_PARENT_CHARS = 55,
    TRACING_STATE_CHARS_MAX = 512,
    TRACING_STATE_MEMBERS_MAX = 32,
};

struct tracing_context {
    uint64_t trace_id[2]; /* the high half first */
    uint64_t span_id;
    bool is_sampled;
};

/* Return false if the value is invalid. The receiver then starts a new trace. */
bool tracing_parent_parse(struct tc_slice text, struct tracing_context *ret_context);
void tracing_parent_format(const struct tracing_context *c,
                           char ret_text[TRACING_PARENT_CHARS + 1]);

/* The members of a request's tracestate headers. A zeroed struct has none. */
struct tracing_state {
    char text[TRACING_STATE_CHARS_MAX + 1];
    size_t member_count;
    bool is_invalid;
};

/* Add the value of one header. Members that do not fit are left out. An invalid member, or too
 * many, make the text empty for good. */
void tracing_state_add(struct tracing_state *s, struct tc_slice header);

#endif
