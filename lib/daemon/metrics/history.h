/* history: earlier values of a daemon's counters, so that `tercet status` can compute increases and
 * error rates without a monitoring system.
 *
 * A snapshot is the text of daemon_metrics_samples without gauges. An empty snapshot stands for the
 * start of the process, when all counters were zero. A zeroed struct is an empty history. Only one
 * thread at a time may use a history, and not while the metrics are being exported.
 */
#ifndef TC_DAEMON_HISTORY_H
#define TC_DAEMON_HISTORY_H

#include "daemon/metrics.h"

enum {
    DAEMON_HISTORY_TICK_MS = 10000,
    DAEMON_HISTORY_RECENT_COUNT = 2,
    DAEMON_HISTORY_HOUR_TICKS = 60, /* ticks between two snapshots in `hour` */
    DAEMON_HISTORY_HOUR_COUNT = 7,
};

struct daemon_history {
    struct tc_buf recent[DAEMON_HISTORY_RECENT_COUNT];
    struct tc_buf hour[DAEMON_HISTORY_HOUR_COUNT];
    uint64_t tick_count;
    uint64_t hour_count; /* number of snapshots stored in `hour` so far */
};

/* Call every DAEMON_HISTORY_TICK_MS. */
void daemon_history_tick(struct daemon_history *h, struct daemon_metrics *m);
/* daemon_history_recent returns the counters as they were 10 to 20 seconds ago, and
 * daemon_history_hour_ago as they were 60 to 70 minutes ago. The result is valid until the next
 * tick. */
struct tc_slice daemon_history_recent(const struct daemon_history *h);
struct tc_slice daemon_history_hour_ago(const struct daemon_history *h);
void daemon_history_deinit(struct daemon_history *h);

#endif
