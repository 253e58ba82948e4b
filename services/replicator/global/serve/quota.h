/* Applies this region's account quotas to its replicas. */
#ifndef TC_REPLICATOR_GLOBAL_SERVE_QUOTA_H
#define TC_REPLICATOR_GLOBAL_SERVE_QUOTA_H

#include "replicator/global/replica.h"

/* Reject a valid configuration, in which this region is `self`, if it raises the region's usage
 * above a quota. Other changes are allowed even if the region already exceeds its quotas. */
TC_MUST_USE tc_err global__check_quotas(struct global_replica *r,
                                        const Tercet__Pb__GlobalConfig *config,
                                        const Tercet__Pb__GlobalMember *self,
                                        Tercet__Pb__RegionReply *reply);

#endif
