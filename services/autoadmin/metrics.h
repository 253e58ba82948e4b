/* Metrics of tercet-autoadmin (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_AUTOADMIN_METRICS_H
#define TC_SERVICES_AUTOADMIN_METRICS_H

#include "daemon/metrics.h"

#define AUTOADMIN_METRICS(X)                                                                       \
    X(COUNTER, rounds_total, "", "", "snapshots taken and planned over")                           \
    X(COUNTER, actions_total, "", "action", "actions carried out")                                 \
    X(COUNTER, failures_total, "", "action", "actions that failed and are planned again")          \
    X(GAUGE, halted, "", "", "1 while a safety rule keeps it from acting; /status says which")     \
    X(GAUGE, holder, "", "", "1 while this autoadmin holds the lease")                             \
    X(GAUGE, nodes_silent, "", "", "configured storage nodes that did not answer the last round")  \
    X(GAUGE, node_draining, "", "node", "1 for each running storage node that is being drained")   \
    X(GAUGE, tables, "", "", "tables on record")                                                   \
    X(GAUGE, groups_unhealthy, "", "",                                                             \
      "groups without a leader, or without three storage replicas that answer")                    \
    X(GAUGE, groups_changing, "", "", "groups whose members change, or that are being copied")     \
    X(GAUGE, groups_waiting, "", "", "groups that need a change and wait for their turn")          \
    X(GAUGE, groups_blocked, "", "", "1 while a group needs a person; /status says which and why") \
    X(GAUGE, heal_halted, "", "", "1 while a safety rule forbids every change of membership")      \
    X(GAUGE, orders_open, "", "", "orders to split or merge groups that are under way")            \
    X(GAUGE, directory_refused, "", "", "nodes that did not take the last directory")              \
    X(GAUGE, table_items, "", "table", "items on the tables' leaders")                             \
    X(GAUGE, table_bytes, "bytes", "table", "their size")                                          \
    X(GAUGE, table_groups, "", "table", "partitions of the table itself")                          \
    X(GAUGE, read_units_limit, "", "table,index",                                                  \
      "read capacity units a second, provisioned or the maximum on demand; none: not limited")     \
    X(GAUGE, write_units_limit, "", "table,index", "the same of writes")                           \
    X(GAUGE, index_built_percent, "percent", "table,index",                                        \
      "of the table's items, those that a new index has taken so far; only while it is built")     \
    X(GAUGE, group_replica_lag_entries, "", "table,gid",                                           \
      "log entries that the last replica has yet to take; only groups that are behind")            \
    X(GAUGE, group_archive_lag_entries, "", "table,gid",                                           \
      "log entries that wait for the archive; only groups that are behind")                        \
    X(GAUGE, group_log_bytes, "bytes", "table,gid",                                                \
      "log since the leader's last checkpoint, which a start applies again; the largest")

DAEMON_METRICS(autoadmin_metrics, "autoadmin", AUTOADMIN_METRICS)

#endif
