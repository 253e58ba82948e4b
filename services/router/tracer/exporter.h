/* Sends traces to a collector in batches, on a thread of its own.
 *
 * A request never waits for the collector. Traces that do not fit into the queue are dropped, and
 * so is a batch after EXPORTER_ATTEMPTS_MAX failures. Every span is counted as exported or dropped.
 */
#ifndef TC_ROUTER_EXPORTER_H
#define TC_ROUTER_EXPORTER_H

#include "daemon/log.h"
#include "daemon/metrics.h"
#include "router/tracer/collector.h"
#include "telemetry/tracing/otlp.h"

enum {
    EXPORTER_QUEUE_TRACES = 4096,
    EXPORTER_QUEUE_BYTES = 8 << 20,
    EXPORTER_BATCH_BYTES = 512 << 10, /* a batch ends with the trace that reaches this size */
    EXPORTER_INTERVAL_MS = 250,
    EXPORTER_ATTEMPTS_MAX = 5,
};

/* Everything is borrowed. */
struct exporter_config {
    struct collector *collector;
    struct tracing_source source;
    struct daemon_log *log;
    struct daemon_metric *exported_total, *dropped_total;
};

struct exporter;

/* Errors: those of daemon_worker_start */
TC_MUST_USE tc_err exporter_start(const struct exporter_config *config,
                                  struct exporter **ret_exporter);
/* Try for a few seconds to send what is queued, and free the exporter. NULL is a no-op. */
void exporter_stop(struct exporter *e);
/* Queue a copy of a finished trace. Thread-safe. */
void exporter_add(struct exporter *e, const struct tracing *t);

#endif
