/* Metrics of tercet-console (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_CONSOLE_METRICS_H
#define TC_SERVICES_CONSOLE_METRICS_H

#include "daemon/metrics.h"

#define CONSOLE_METRICS(X)                                                                         \
    X(COUNTER, requests_total, "", "endpoint,status",                                              \
      "requests from browsers, by endpoint and HTTP status")                                       \
    X(COUNTER, router_failures_total, "", "router", "requests to which a router did not respond")  \
    X(HISTOGRAM, view_seconds, "seconds", "view",                                                  \
      "time taken to compute a view that was not in the cache")

DAEMON_METRICS(console_metrics, "console", CONSOLE_METRICS)

#endif
