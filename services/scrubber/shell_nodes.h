/* Requests NodeInfo from many storage nodes concurrently, so that the timeouts of unreachable nodes
 * overlap. */
#ifndef TC_SERVICES_SCRUBBER_SHELL_NODES_H
#define TC_SERVICES_SCRUBBER_SHELL_NODES_H

#include "daemon/rpc/stop_token.h"
#include "scrub/run/nodes.h"

/* Send the packed request to every node, and set the `info` of those that respond in time. */
void nodes_ask_all(struct stop_token *stop_token, struct rpc *rpc, struct tc_slice request,
                   uint32_t deadline_ms, struct scrub_node *nodes, size_t count);

#endif
