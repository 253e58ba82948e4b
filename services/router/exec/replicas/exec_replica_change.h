/* Translates between requests and the changes that a replicator makes to a global table. The
 * functions follow the conventions of exec_settings.h, and their results belong to the arena. */
#ifndef TC_ROUTER_EXEC_REPLICA_CHANGE_H
#define TC_ROUTER_EXEC_REPLICA_CHANGE_H

#include "proto/region.pb-c.h"
#include "router/api/replicas/api_replicas.h"
#include "router/exec/replicas/exec_replica_view.h"
#include "router/exec/tables/exec_table.h"

/* Build the change for ReplicaUpdates. c->region must be this cluster's region. */
enum api_error exec__replica_change(const struct exec_settings *c,
                                    const struct api_replica_update *u,
                                    const Tercet__Pb__TableDescriptor *d, struct tc_arena *arena,
                                    Tercet__Pb__RegionChange *ret_change);
/* Build the change that makes the difference between two records of this replica in all regions. */
enum api_error exec__settings_change(const struct exec_settings *c,
                                     const Tercet__Pb__TableDescriptor *before,
                                     const Tercet__Pb__TableDescriptor *after,
                                     struct tc_arena *arena, Tercet__Pb__RegionChange *ret_change);
/* Return the error for a change that was rejected with this fault. */
enum api_error exec__reject_change(struct tc_buf *diag, const char *table,
                                   const Tercet__Pb__RegionChange *change,
                                   Tercet__Pb__RegionFault fault, const char *problem);

#endif
