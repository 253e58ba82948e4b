/* The process metrics that every daemon exports. They have the same names as in the Prometheus
 * client libraries and are read from /proc at each export. */
#ifndef TC_DAEMON_METRICS_PROCESS_METRICS_H
#define TC_DAEMON_METRICS_PROCESS_METRICS_H

#include "base/buf.h"

#define DAEMON_READY_HELP                                                                          \
    "1 while /readyz reports that the daemon is ready" /* help text of process_ready, which the    \
                                                          admin endpoint exports */

/* Return the version and commit of this build, such as "0.1.0 (a81e6d3)". */
const char *daemon_version(void);

/* Append the metrics. `node` and `zone` identify this daemon and may be NULL. */
void daemon_process_metrics_text(const char *node, const char *zone, struct tc_buf *ret_text);
/* Append the rows for --list-metrics, without a heading. */
void daemon_process_metrics_list(struct tc_buf *ret_text);

#endif
