/* Which operations each kind of caller may request. services/replicator/global checks the rights to
 * a table. */
#ifndef TC_REPLICATOR_RIGHTS_H
#define TC_REPLICATOR_RIGHTS_H

#include "proto/region.pb-c.h"
#include "rpc/role.h"

bool rights_has_one_operation(const Tercet__Pb__RegionRequest *q);
/* For these, the request must have one operation. */
bool rights_allow_region(const Tercet__Pb__RegionRequest *q);
bool rights_allow_role(enum rpc_role role, const Tercet__Pb__RegionRequest *q);

#endif
