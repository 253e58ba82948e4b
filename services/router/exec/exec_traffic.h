/* Connects the history of traffic (telemetry/traffic/history.h) to the router's clocks and RPC
 * server. */
#ifndef TC_ROUTER_EXEC_TRAFFIC_H
#define TC_ROUTER_EXEC_TRAFFIC_H

#include "rpc/server.h"
#include "telemetry/traffic/history.h"

/* Call traffic_free after the RPC layer has stopped. */
struct traffic *exec_traffic_new(void);
/* Internal tables are left out, so that the canaries' probes do not look like clients' requests.
 * This function is thread-safe. `traffic` may be NULL. */
void exec_traffic_record(struct traffic *traffic, const struct traffic_event *event);
struct rpc_method exec_traffic_method(struct traffic *traffic);

#endif
