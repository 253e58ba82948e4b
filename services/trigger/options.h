/* Options of tercet-trigger (see daemon/options.h for the columns). */
#ifndef TC_SERVICES_TRIGGER_OPTIONS_H
#define TC_SERVICES_TRIGGER_OPTIONS_H

#include "daemon/options.h"

#define TRIGGER_OPTIONS(X)                                                                         \
    X(ADDRS, storage, "", 0, 64, "host:port,...",                                                  \
      "addresses of one or more storage nodes or memds nodes, from which the other storage "       \
      "nodes are discovered")                                                                      \
    X(ADDRS, routers, "127.0.0.1:8000", 1, 64, "host:port,...",                                    \
      "routers through which streams are read; after a failure the next one is used")              \
    X(BOOL, https, "false", 0, 0, "", "connect to the routers with TLS")                           \
    X(STRING, https_ca, "", 0, 4096, "PEM file",                                                   \
      "CA certificate that signs the routers' certificates; if empty, the system's trust store "   \
      "is used")                                                                                   \
    X(STRING, region, "us-east-1", 1, 64, "name", "AWS region in request signatures and events")   \
    X(STRING, access_key, "tercet", 1, 128, "id",                                                  \
      "access key ID that signs requests to the routers")                                          \
    X(STRING, secret_key, "tercet-local-secret", 1, 128, "secret",                                 \
      "secret key of --access-key; prefer the environment or the configuration file to the "       \
      "command line")                                                                              \
    X(STRING, credentials_file, "", 0, 4096, "file",                                               \
      "file with one ID:SECRET per line, whose first key replaces --access-key; changes take "     \
      "effect within seconds")                                                                     \
    X(DURATION, shard_lease_ms, "12s", 1000, 600000, "ms",                                         \
      "how long the shards of an unresponsive tercet-trigger wait before another one takes them "  \
      "over; must be the same for every tercet-trigger")                                           \
    X(DURATION, shard_poll_ms, "250ms", 10, 60000, "ms",                                           \
      "interval between reads of a shard that has no new records")                                 \
    X(U64, trigger_buffer_bytes, "32M", 1, 1ULL << 34, "bytes",                                    \
      "a trigger stops reading while it holds this many bytes of undelivered records")

DAEMON_OPTIONS(trigger_options, "Triggers", TRIGGER_OPTIONS)

#endif
