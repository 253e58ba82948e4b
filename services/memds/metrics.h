/* Metrics of tercet-memds (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_MEMDS_METRICS_H
#define TC_SERVICES_MEMDS_METRICS_H

#include "daemon/metrics.h"

#define MEMDS_METRICS(X)                                                                           \
    X(COUNTER, lookups_total, "", "",                                                              \
      "route lookups served; tracks the request rate of all routers, regardless of their cache "   \
      "hit rate")                                                                                  \
    X(COUNTER, lookup_batches_total, "", "", "messages that carried route lookups")                \
    X(COUNTER, pushes_total, "", "", "update messages received from storage nodes")                \
    X(COUNTER, push_records_total, "", "result",                                                   \
      "records received from storage nodes, by result: taken, stale or refused")                   \
    X(COUNTER, refused_total, "", "",                                                              \
      "requests rejected because they were malformed, of an unknown kind or from the wrong "       \
      "daemon")                                                                                    \
    X(COUNTER, sync_rounds_total, "", "peer", "completed synchronization rounds with the peer")    \
    X(COUNTER, sync_failures_total, "", "peer",                                                    \
      "synchronization rounds that failed because the peer was unavailable")                       \
    X(COUNTER, sync_records_total, "", "peer", "records learned from the peer")                    \
    X(COUNTER, purged_total, "", "", "tombstones purged at the age of ten minutes")                \
    X(COUNTER, begun_anew_total, "", "",                                                           \
      "times that the routing map was discarded after nine minutes without an update from any "    \
      "storage node")                                                                              \
    X(GAUGE, records, "", "", "table and partition records in the routing map")                    \
    X(GAUGE, tombstones, "", "", "tombstones of removed tables and partitions in the routing map") \
    X(GAUGE, warm, "", "",                                                                         \
      "1 once the routing map is considered complete, so that a missing record is reported as "    \
      "not found")                                                                                 \
    X(GAUGE, root_hash, "", "",                                                                    \
      "48 bits of the routing map's hash; a lasting difference between memds nodes means that "    \
      "they cannot reach "                                                                         \
      "each other")

DAEMON_METRICS(memds_metrics, "memds", MEMDS_METRICS)

#endif
