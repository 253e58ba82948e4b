/* Responds to the other members' rounds, and accepts invitations. */
#ifndef TC_REPLICATOR_GLOBAL_SERVE_SYNC_H
#define TC_REPLICATOR_GLOBAL_SERVE_SYNC_H

#include "replicator/global/replica.h"

/* Set reply->fault unless this region can be a member of the configuration. */
TC_MUST_USE tc_err global__check_config(struct global_replica *r, const char *from,
                                        const Tercet__Pb__GlobalConfig *config,
                                        Tercet__Pb__RegionReply *reply);
TC_MUST_USE tc_err global__serve_sync(struct global_replica *r, const char *from,
                                      const Tercet__Pb__RegionRequest *request,
                                      Tercet__Pb__RegionReply *reply);

#endif
