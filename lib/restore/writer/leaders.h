/* Finds the leaders of a table's partitions in the nodes' reports, and keeps connections to them.
 * The daemons that run jobs are not configured with memds addresses, so they cannot use
 * lib/cluster/route.
 *
 * Used by one thread. To initialize, zero the struct and set the first two fields. */
#ifndef TC_RESTORE_WRITER_LEADERS_H
#define TC_RESTORE_WRITER_LEADERS_H

#include "base/map.h"
#include "rpc/peer.h"
#include "scrub/run/nodes.h"

struct bulk_leaders {
    struct rpc *rpc;
    uint64_t table_id;
    struct scrub_nodes nodes; /* owned; the user replaces it to refresh the routes */
    struct tc_map peers;      /* by address */
};

/* Close the connections, which completes every request in flight. */
void bulk_leaders_deinit(struct bulk_leaders *l);
/* Set the group and epoch of `request` from its key, and send it to that group's leader.
 *    Errors   TC_EUNAVAILABLE (no leader is known), those of rpc_peer_request */
TC_MUST_USE tc_err bulk_leaders_send(struct bulk_leaders *l, Tercet__Pb__ItemRequest *request,
                                     rpc_reply_fn done, void *user);

#endif
