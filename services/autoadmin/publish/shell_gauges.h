/* Per-table and per-group metrics, exported by the autoadmin that holds the lease.
 *
 * The number of series is bounded. Per-table metrics have at most DAEMON_SERIES_MAX series, and
 * per-group metrics export only the SHELL_GAUGE_GROUPS largest values. This module is
 * single-threaded.
 */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_GAUGES_H
#define TC_SERVICES_AUTOADMIN_SHELL_GAUGES_H

#include "../metrics.h"
#include "shell_counts.h"

enum {
    SHELL_GAUGE_GROUPS = 20
};

/* The groups with the largest values that the current pass has seen, in descending order. */
struct shell_gauge_top {
    struct shell_gauge_group {
        uint64_t group_id;
        uint64_t table_id;
        uint64_t value;
    } at[SHELL_GAUGE_GROUPS + 1];
    size_t count;
};

struct shell_gauges {
    struct shell_gauge_top replica_lag, archive_lag, log_bytes;
    uint64_t provisioned_units; /* of the tables that the current pass has seen */
};

/* Set the gauges of the nodes and of the tables in the focus. At the end of a pass, set those of
 * the groups, and remove those of the tables that it did not find. */
void shell_gauges_set(struct shell_gauges *g, const struct autoadmin_metrics *m,
                      const struct shell_view *v);
/* Remove all gauges, because another autoadmin holds the lease. */
void shell_gauges_clear(struct shell_gauges *g, const struct autoadmin_metrics *m);

#endif
