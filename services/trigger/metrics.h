/* Metrics of tercet-trigger (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_TRIGGER_METRICS_H
#define TC_SERVICES_TRIGGER_METRICS_H

#include "daemon/metrics.h"

#define TRIGGER_METRICS(X)                                                                         \
    X(GAUGE, iterator_age_seconds, "seconds", "trigger",                                           \
      "age of the oldest record that awaits delivery, or the time for which the stream could not " \
      "be read; records expire after 24 hours")                                                    \
    X(GAUGE, shards, "", "trigger", "shards whose lease this daemon holds")                        \
    X(COUNTER, records_delivered_total, "", "trigger", "records that the receiver acknowledged")   \
    X(COUNTER, delivery_failures_total, "", "trigger",                                             \
      "attempts to send a batch or a failure report that failed completely or in part")            \
    X(COUNTER, batches_dropped_total, "", "trigger",                                               \
      "batches that were abandoned because of the trigger's limit on retries or on record age")    \
    X(COUNTER, shards_lost_total, "", "trigger",                                                   \
      "shards that expired before they were delivered completely; the receiver may have missed "   \
      "changes")

DAEMON_METRICS(trigger_metrics, "trigger", TRIGGER_METRICS)

#endif
