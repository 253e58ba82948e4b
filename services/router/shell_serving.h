/* serving: determines whether this router can serve requests, for /readyz.
 *
 * The router is ready if any storage leader has responded within SERVING_WINDOW_MS. Client and
 * canary requests normally prove that. When there are no such requests, the router sends one small
 * read every 2 s to the system group. If that read fails, it tries partitions of other tables in
 * rotation. A single unavailable table therefore does not take any router out of the load balancer,
 * whereas a total outage takes out all of them.
 *
 * A starting router also waits for the cluster's time, which requests from IAM users need. That
 * wait is limited: storage nodes whose clocks disagree report no time, but still serve root keys.
 */
#ifndef TC_SERVICES_ROUTER_SERVING_H
#define TC_SERVICES_ROUTER_SERVING_H

#include "cluster/route/route.h"
#include "daemon/worker.h"

enum {
    SERVING_WINDOW_MS = 5000,
    SERVING_QUIET_MS = 1000, /* after this long without a response, probe at the next multiple */
    SERVING_POLL_MS = 250,
    SERVING_STARTUP_POLL_MS = 20, /* poll interval until the first response */
    SERVING_PROBE_MS = 1000,      /* deadline of a probe */
    SERVING_TIME_WAIT_MS = 6000,  /* two pushes from storage to memds, at the default interval */
};

struct serving {
    struct route *route;
    struct daemon_worker *worker;
    /* The current probe. The worker owns these fields while `probing` is false. */
    struct route_call call;
    struct tc_buf key;
    uint64_t turn;
    int probing;      /* atomic */
    int probe_failed; /* the last probe got no response; atomic */

    uint64_t first_served_ns;
    int waited_for_time; /* atomic */
};

TC_MUST_USE tc_err serving_start(struct serving *s, struct route *route);
/* Call after route_stop and before route_free. Does nothing for a zeroed struct. */
void serving_stop(struct serving *s);
/* Return true if the router is ready, and otherwise append the reason. Thread-safe. */
bool serving_now(const struct serving *s, struct tc_buf *ret_why);

#endif
