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
    X(HISTOGRAM, request_seconds, "seconds", "router,op", "latency of successful probe requests")  \
    X(GAUGE, starting, "", "router",                                                               \
      "1 while failures at this address are not counted yet, which lasts until the first "         \
      "successful write and at most for --startup-ms")                                             \
    X(COUNTER, balancer_requests_total, "", "address,outcome",                                     \
      "probe requests sent through a load balancer; the outcome label is ok, timeout, "            \
      "unreachable, http or the name of the API exception")                                        \
    X(HISTOGRAM, balancer_request_seconds, "seconds", "address,op",                                \
      "latency of successful probe requests through a load balancer")                              \
    X(COUNTER, sdk_calls_total, "", "client,outcome",                                              \
      "calls that SDKs reported; the outcome after all retries is ok, throttled, client_error, "   \
      "server_error or no_response")                                                               \
    X(COUNTER, sdk_retries_total, "", "client", "retries within the calls that SDKs reported")     \
    X(HISTOGRAM, sdk_call_seconds, "seconds", "op",                                                \
      "latency of the calls that SDKs reported, including retries")                                \
    X(COUNTER, sdk_datagrams_total, "", "result",                                                  \
      "datagrams received on --csm-listen; the result is counted, malformed, or ignored for "      \
      "single attempts and other services")

DAEMON_METRICS(canary_metrics, "canary", CANARY_METRICS)

#endif
