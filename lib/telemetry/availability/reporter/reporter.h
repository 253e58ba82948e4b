/* availability reporter: counts the requests of a router or a canary by table, and sends the counts
 * to a scrubber, which stores them in the archive.
 *
 * Counts are kept in memory until a scrubber has acknowledged them or the reporting deadline for
 * their day has passed. A process that is killed loses the counts that it has not sent yet.
 * Threads: the reporter sends from its own thread. Any thread may count requests.
 */
#ifndef TC_TELEMETRY_AVAILABILITY_REPORTER_REPORTER_H
#define TC_TELEMETRY_AVAILABILITY_REPORTER_REPORTER_H

#include "daemon/log.h"
#include "daemon/metrics.h"
#include "daemon/options.h"
#include "rpc/rpc.h"

/* The daemon options that supply `scrubbers` and `interval_ms` in struct
 * availability_reporter_config. */
#define AVAILABILITY_OPTIONS(X)                                                                    \
    X(ADDRS, scrubber, "", 0, 16, "[dns+]host:port,...",                                           \
      "scrubbers that store availability statistics; if empty, no statistics are recorded")        \
    X(DURATION, availability_interval_ms, "1m", 100, 300000, "ms",                                 \
      "interval between availability reports to a scrubber")

struct availability_reporter_config {
    const char *source; /* "router" or "canary" */
    struct rpc *rpc;
    struct daemon_log *log;
    const struct daemon_addrs *scrubbers;
    uint64_t interval_ms;
    /* A gauge labeled by table; may be NULL. For each table that had a failure in the last 10 to 20
     * seconds, the gauge holds the share of failed requests in the current window. */
    struct daemon_metric *failing_ppm;
};

struct availability_reporter;

/* Start the reporter. *ret_reporter is NULL if no scrubber is configured.
 *   Errors   TC_EUNAVAILABLE  the thread could not be created */
TC_MUST_USE tc_err availability_reporter_start(const struct availability_reporter_config *config,
                                               struct availability_reporter **ret_reporter);
/* Count one request at the Unix time now_s. Does nothing if `r` is NULL. */
void availability_reporter_count(struct availability_reporter *r, struct tc_slice table,
                                 uint64_t now_s, bool failed);
/* Try for one second to send the remaining counts, then free the reporter. Does nothing if `r` is
 * NULL. */
void availability_reporter_stop(struct availability_reporter *r);

#endif
