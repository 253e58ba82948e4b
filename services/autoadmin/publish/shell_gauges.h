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

/* Set the gauges from a full view. Pass NULL to remove them when another autoadmin holds the lease.
 */
void shell_gauges_set(const struct autoadmin_metrics *m, const struct shell_view *v);

#endif
