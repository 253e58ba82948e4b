/* The slowest requests of each minute of the last hour. All functions are thread-safe. */
#ifndef TC_TELEMETRY_TRACING_SLOWEST_H
#define TC_TELEMETRY_TRACING_SLOWEST_H

#include "telemetry/tracing/spans.h"

enum {
    TRACING_SLOWEST_MINUTES = 60,
    TRACING_SLOWEST_PER_MINUTE = 16,
    TRACING_SLOWEST_LISTED = 50,
};

struct tracing_slowest;

/* Return true for the cluster's own requests: those to internal tables, such as the canaries'
 * probes, and the console's permission checks. */
bool tracing_is_probe(struct tc_slice table, const char *operation);

struct tracing_slowest *tracing_slowest_new(void);
/* NULL is a no-op. */
void tracing_slowest_free(struct tracing_slowest *s);

/* Return true if a finished trace is worth adding. This takes no lock. */
bool tracing_slowest_admits(const struct tracing_slowest *s, const struct tracing *t);
/* Keep a copy of the trace if it is among the slowest of the minute in which it ended. */
void tracing_slowest_add(struct tracing_slowest *s, const struct tracing *t);
/* The reply is in the arena, which must have no limit. */
Tercet__Pb__SlowestReply *tracing_slowest_list(struct tracing_slowest *s,
                                               const Tercet__Pb__SlowestRequest *request,
                                               uint64_t now_ns, struct tc_arena *arena);

#endif
