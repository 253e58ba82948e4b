/* Metrics of tercet-canary (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_CANARY_METRICS_H
#define TC_SERVICES_CANARY_METRICS_H

#include "daemon/metrics.h"

#define CANARY_METRICS(X)                                                                          \
    X(COUNTER, requests_total, "", "router,outcome",                                               \
      "probe requests sent; the outcome label is ok, timeout, unreachable or the name of the "     \
      "API exception")                                                                             \
    X(COUNTER, inconsistent_total, "", "router",                                                   \
      "reads that contradicted an acknowledged write, which means lost or stale data; "            \
      "investigate any increase immediately")                                                      \
    X(GAUGE, availability_ppm, "", "router",                                                       \
      "successful requests per million in the last complete window (--window-ms, 5 minutes by "    \
      "default)")                                                                                  \
    X(HISTOGRAM, request_seconds, "seconds", "router,op", "latency of successful probe requests")

DAEMON_METRICS(canary_metrics, "canary", CANARY_METRICS)

#endif
