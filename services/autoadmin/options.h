/* Options of tercet-autoadmin (see daemon/options.h for the columns). */
#ifndef TC_SERVICES_AUTOADMIN_OPTIONS_H
#define TC_SERVICES_AUTOADMIN_OPTIONS_H

#include "daemon/options.h"

#define AUTOADMIN_OPTIONS(X)                                                                       \
    X(ADDRS, storage, "127.0.0.1:7100", 1, 64, "host:port,...",                                    \
      "one or two storage nodes, or memds, which tell of all others; a new cluster is founded "    \
      "when all that are named answer")                                                            \
    X(DURATION, busy_interval_ms, "100ms", 10, 60000, "ms",                                        \
      "time between rounds while work waits")                                                      \
    X(DURATION, idle_interval_ms, "500ms", 10, 60000, "ms", "time between rounds otherwise")       \
    X(DURATION, node_interval_ms, "2s", 100, 60000, "ms",                                          \
      "time between questions to every node while nothing is to be done")                          \
    X(DURATION, count_interval_ms, "30s", 100, 86400000, "ms",                                     \
      "time after which items and bytes of tables are counted anew")                               \
    X(U64, changes_max, "8", 1, 1024, "groups",                                                    \
      "how many groups of the cluster may change their members or take copies at once")            \
    X(U64, heals_per_node, "2", 1, 64, "groups", "how many of these one node may take in at once") \
    X(DURATION, heal_dead_ms, "10s", 0, 3600000, "ms",                                             \
      "time after which an unreachable replica is replaced, if its leader has not done so; "       \
      "values below 10s count as 10s")                                                             \
    X(U64, node_full_bytes, "1G", 0, 1125899906842624, "bytes",                                    \
      "a node with less free space is given no replica")                                           \
    X(U64, partition_bytes, "10G", 0, 1125899906842624, "bytes",                                   \
      "a partition with more is split; 0: never")                                                  \
    X(DURATION, merge_after_ms, "24h", 0, 31536000000, "ms",                                       \
      "small neighbours that were hardly used for so long are merged again; 0: never")

DAEMON_OPTIONS(autoadmin_options, "Control plane", AUTOADMIN_OPTIONS)

#endif
