/* Metrics of tercet-gac (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_GAC_METRICS_H
#define TC_SERVICES_GAC_METRICS_H

#include "daemon/metrics.h"

#define GAC_METRICS(X)                                                                             \
    X(COUNTER, topups_total, "", "",                                                               \
      "usage reports that this node received from routers and processed")                          \
    X(COUNTER, shares_total, "", "", "per-table throughput shares granted to routers")             \
    X(COUNTER, refused_total, "", "",                                                              \
      "usage reports rejected because they were malformed or exceeded --tables-max")               \
    X(GAUGE, tables, "", "", "tables whose throughput is tracked")

DAEMON_METRICS(gac_metrics, "gac", GAC_METRICS)

#endif
