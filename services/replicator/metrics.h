/* Metrics of tercet-replicator (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_REPLICATOR_METRICS_H
#define TC_SERVICES_REPLICATOR_METRICS_H

#include "daemon/metrics.h"

#define REPLICATOR_METRICS(X)                                                                      \
    X(HISTOGRAM, replication_latency_seconds, "seconds", "peer",                                   \
      "Time from the oldest write of a batch until the peer region has acknowledged it "           \
      "(ReplicationLatency).")                                                                     \
    X(GAUGE, backlog_writes, "", "peer",                                                           \
      "Estimated writes that the peer region has not acknowledged, in this daemon's key ranges.")  \
    X(GAUGE, backlog_age_seconds, "seconds", "peer",                                               \
      "Age of the oldest write that the peer region has not acknowledged.")                        \
    X(GAUGE, floor_age_seconds, "seconds", "",                                                     \
      "Longest time for which a global table has been waiting for its floor to rise.")             \
    X(COUNTER, rows_total, "", "peer,kind",                                                        \
      "Acknowledged rows, by kind: sent from the log, copied in a backfill or catch-up, or "       \
      "received.")                                                                                 \
    X(COUNTER, row_bytes_total, "bytes", "peer,kind",                                              \
      "Size of the acknowledged rows, by kind: sent, copied or received.")                         \
    X(COUNTER, replicated_write_units_total, "", "table",                                          \
      "Write units that other regions' writes have consumed in this region.")                      \
    X(COUNTER, throttled_total, "", "table",                                                       \
      "Batches from other regions that were delayed because the table lacked write capacity.")     \
    X(GAUGE, peer_reachable, "", "peer", "1 if the peer region responds to this daemon, else 0.")  \
    X(GAUGE, peer_round_trip_seconds, "seconds", "peer", "Round-trip time to the peer region.")    \
    X(GAUGE, peer_clock_offset_seconds, "seconds", "peer",                                         \
      "Difference between the clocks of the peer region and this one, without its sign.")          \
    X(GAUGE, tables, "", "", "Global tables that have a replica in this region.")                  \
    X(GAUGE, stalled_tables, "", "",                                                               \
      "Global tables that report a problem; `tercet status` shows it.")                            \
    X(COUNTER, rejected_total, "", "",                                                             \
      "Calls on the region port that were rejected because of their certificate or cluster id.")   \
    X(GAUGE, certificate_end_seconds, "seconds", "",                                               \
      "Unix time at which --region-cert or --region-ca expires, whichever is earlier.")

DAEMON_METRICS(replicator_metrics, "replicator", REPLICATOR_METRICS)

#endif
