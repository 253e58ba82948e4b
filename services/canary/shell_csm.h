/* Receives the SDKs' monitoring datagrams (csm.h) on its own thread, and counts them in the metrics
 * and the availability statistics. It never responds to a datagram, and never logs one. */
#ifndef TC_SERVICES_CANARY_SHELL_CSM_H
#define TC_SERVICES_CANARY_SHELL_CSM_H

#include "csm.h"
#include "daemon/periodic.h"
#include "metrics.h"
#include "telemetry/availability/reporter/reporter.h"

/* The caller sets the first three members and zeroes the others. */
struct csm_listener {
    const struct canary_metrics *metrics;
    struct availability_reporter *availability; /* may be NULL */
    struct daemon_log *log;
    int fd;
    struct daemon_periodic *task;
    struct csm_clients clients;
    struct tc_arena scratch;
};

/* Errors   TC_EINVAL        the address does not resolve
 *          TC_EUNAVAILABLE  the port or a thread is not available */
TC_MUST_USE tc_err csm_listener_start(struct csm_listener *l, const char *address);
/* Does nothing if the listener has not been started. */
void csm_listener_stop(struct csm_listener *l);

#endif
