/* Options of tercet-canary (see daemon/options.h for the columns). */
#ifndef TC_SERVICES_CANARY_OPTIONS_H
#define TC_SERVICES_CANARY_OPTIONS_H

#include "daemon/options.h"
#include "telemetry/availability/reporter/reporter.h"

enum {
    CANARY_ROUTERS_MAX = 16,
    CANARY_BALANCERS_MAX = 16,
};

#define CANARY_OPTIONS(X)                                                                          \
    X(ADDRS, routers, "127.0.0.1:8000", 1, CANARY_ROUTERS_MAX, "host:port,...",                    \
      "routers to probe; each is probed independently")                                            \
    X(STRING, load_balancer, "", 0, 4096, "URL,...",                                               \
      "load balancers to probe as well, such as https://db.example.com; an address without a "     \
      "scheme follows --https")                                                                    \
    X(STRING, load_balancer_ca, "", 0, 4096, "PEM file",                                           \
      "CA certificate that signs the load balancers' certificates; if empty, --https-ca applies")  \
    X(STRING, csm_listen, "", 0, 256, "host:port",                                                 \
      "UDP address that receives the client-side monitoring datagrams of AWS SDKs, which use "     \
      "port 31000 by default; if empty, none are received")                                        \
    X(DURATION, startup_ms, "1m", 0, 3600000, "ms",                                                \
      "how long a canary that has just started waits for the first successful write to an "        \
      "address before it counts failures")                                                         \
    X(DURATION, interval_ms, "1s", 10, 3600000, "ms", "interval between probes of one router")     \
    X(U64, unwatched_slowdown, "1", 1, 60, "factor",                                               \
      "probe this many times less often while the probes succeed and the metrics have not been "   \
      "read for 5 minutes; `tercet local` sets 10")                                                \
    X(DURATION, timeout_ms, "2s", 10, 60000, "ms",                                                 \
      "a probe request that takes longer than this counts as failed")                              \
    X(DURATION, window_ms, "5m", 100, 86400000, "ms",                                              \
      "length of the window over which availability is computed")                                  \
    X(BOOL, https, "false", 0, 0, "", "connect to the routers with TLS")                           \
    X(STRING, https_ca, "", 0, 4096, "PEM file",                                                   \
      "CA certificate that signs the routers' certificates; if empty, the system's trust store "   \
      "is used")                                                                                   \
    X(STRING, region, "us-east-1", 1, 64, "name", "AWS region in request signatures")              \
    X(STRING, access_key, "tercet", 1, 128, "id", "access key ID that signs the probe requests")   \
    X(STRING, secret_key, "tercet-local-secret", 1, 128, "secret",                                 \
      "secret key of --access-key; prefer the environment or the configuration file to the "       \
      "command line")                                                                              \
    AVAILABILITY_OPTIONS(X)

DAEMON_OPTIONS(canary_options, "Probes", CANARY_OPTIONS)

#endif
