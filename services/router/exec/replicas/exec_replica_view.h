/* How clients see the state of a global table. The functions are pure, and accept any table. */
#ifndef TC_ROUTER_EXEC_REPLICA_VIEW_H
#define TC_ROUTER_EXEC_REPLICA_VIEW_H

#include "router/api/api.h"
#include "schema/members.h"

/* Return this region's member, or NULL if the table is regional or is becoming regional. */
const Tercet__Pb__GlobalMember *exec__own_member(const Tercet__Pb__TableDescriptor *d);
/* Return the member in this region, or NULL. */
const Tercet__Pb__GlobalMember *exec__member_in(const Tercet__Pb__TableDescriptor *d,
                                                struct tc_slice region);
/* Return the status of this region's table, regardless of the other replicas. */
Tercet__Pb__TableStatus exec__local_status(const Tercet__Pb__TableDescriptor *d);
/* Return true if a replica is being created or removed. */
bool exec__members_are_changing(const Tercet__Pb__TableDescriptor *d);
/* Add the other replicas to a description. An ACTIVE table is shown as UPDATING while one of them
 * changes. */
void exec__describe_replicas(const Tercet__Pb__TableDescriptor *d, struct tc_arena *arena,
                             struct api_table_description *t);

#endif
