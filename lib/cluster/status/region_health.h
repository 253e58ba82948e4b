/* The state of replication, merged from the reports of the replicators. */
#ifndef TC_CLUSTER_STATUS_REGION_HEALTH_H
#define TC_CLUSTER_STATUS_REGION_HEALTH_H

#include "base/arena.h"
#include "proto/region.pb-c.h"

struct rpc;

/* Each replicator knows only its own key ranges. Merge the status of one into *merged, which is
 * NULL at first: backlogs add up, and otherwise the worse value counts. The result shares memory
 * with `one`. The arena must have no limit. */
void region_health_merge(Tercet__Pb__ReplicatorStatus *one, struct tc_arena *arena,
                         Tercet__Pb__ReplicatorStatus **merged);
/* Replicators report only the tables that they have loaded and the links that are open. Add the
 * other global tables, and give a problem to each table that lacks a link to one of its members. */
void region_health_mark_missing(Tercet__Pb__ReplicatorStatus *s,
                                Tercet__Pb__TableDescriptor *const *tables, size_t count,
                                struct tc_arena *arena);
/* Request a replicator's status and merge it. Returns the problem, or NULL. */
const char *region_health_request(struct rpc *rpc, const char *address, struct tc_arena *arena,
                                  Tercet__Pb__ReplicatorStatus **merged);
/* Return NULL if the status is NULL or lacks the region. */
Tercet__Pb__RegionHealth *region_health_of(const Tercet__Pb__ReplicatorStatus *s,
                                           const char *region);

#endif
