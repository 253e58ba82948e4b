/* Keeps the status of a cluster current for a caller that asks every few seconds.
 *
 * Health reports are large, so each call only pings the daemons. The reports are requested again
 * when a daemon stops or starts to respond, and otherwise after a period that grows with the
 * cluster and is shorter while there are problems. Nothing happens between calls. */
#ifndef TC_CLUSTER_STATUS_MONITOR_H
#define TC_CLUSTER_STATUS_MONITOR_H

#include "cluster/status/roster.h"
#include "cluster/status/summary.h"

/* Set the first five fields and zero the others. One thread at a time may use a monitor.
 * To free it, call status_deinit on `status`. */
struct monitor {
    struct rpc *rpc;
    struct roster *roster;
    bool is_local; /* this and the next two are as in struct status */
    struct deployment deployment;
    double certificate_end_s;

    struct status status;
    struct status_summary summary;
    uint64_t responses_hash; /* of the addresses and the results of their pings */
    uint64_t expires_ms;
};

/* Update `status` and `summary`. Blocks for a few seconds at most. */
void monitor_update(struct monitor *m);

#endif
