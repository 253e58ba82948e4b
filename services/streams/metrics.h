/* Metrics of tercet-streams (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_STREAMS_METRICS_H
#define TC_SERVICES_STREAMS_METRICS_H

#include "daemon/metrics.h"

#define STREAMS_METRICS(X)                                                                         \
    X(COUNTER, requests_total, "", "", "Requests received from routers.")                          \
    X(COUNTER, failures_total, "", "", "Requests that failed because of an outage or overload.")   \
    X(COUNTER, records_total, "", "", "Stream records returned to consumers.")                     \
    X(COUNTER, pages_total, "", "source",                                                          \
      "Pages of log entries read, by source (cache, replica or archive).")                         \
    X(COUNTER, damaged_reads_total, "", "",                                                        \
      "Requests and checks that met a missing or damaged part of a stream's log or journal.")      \
    X(GAUGE, streams, "", "", "Streams and Kinesis destinations, including disabled ones.")        \
    X(GAUGE, open_shards, "", "", "Open shards of all streams.")                                   \
    X(GAUGE, stalled_streams, "", "",                                                              \
      "Streams whose state or shards have been out of date for two minutes.")                      \
    X(GAUGE, iterator_age_seconds, "seconds", "",                                                  \
      "Greatest age of the last record in a GetRecords response, over the last minute or two.")    \
    X(GAUGE, cache_bytes, "bytes", "", "Memory used by cached log entries.")

DAEMON_METRICS(streams_metrics, "streams", STREAMS_METRICS)

#endif
