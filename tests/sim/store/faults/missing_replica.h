/* A group starts without one of its replicas, because that node was unavailable when the group was
 * created and the others were a quorum. The group must heal itself. In some seeds the node receives
 * the create request much later, which must not damage anything. */
#ifndef TC_SIM_STORE_MISSING_REPLICA_H
#define TC_SIM_STORE_MISSING_REPLICA_H

#include "base/buf.h"

#include <stdint.h>

struct world;

struct world_missing_replica {
    uint32_t group;
    uint32_t member;       /* index among the group's initial members; replica_id is member + 1 */
    struct tc_buf request; /* the create request that was withheld; empty: none */
};

/* Choose the replica that is not created. Call before the groups are created. */
void world_missing_replica_draw(struct world *w);
bool world_replica_is_missing(const struct world *w, uint32_t group, uint32_t member);
void world_missing_replica_late(struct world *w);

#endif
