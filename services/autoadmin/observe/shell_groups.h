/* Builds the snapshot's entry for each group from the report of the group's leader. If several
 * reachable replicas claim to lead, the report with the highest ballot is used. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_GROUPS_H
#define TC_SERVICES_AUTOADMIN_SHELL_GROUPS_H

#include "shell_observe.h"

/* The positions from `first` up to, but not including, `end`. */
struct shell_span {
    uint32_t first;
    uint32_t end;
};

/* Fill the snapshot's replicas and groups from v->reports. Call shell_view_add_nodes first. */
void shell_groups_fill(struct shell_view *v, const struct shell_limits *limits);
/* Return where a group's replicas are in the snapshot. */
struct shell_span shell_groups_replicas(const struct shell_view *v, uint64_t group_id);
/* Return a group's entry, or NULL if the group has no leader. */
const struct plan_group *shell_groups_find(const struct shell_view *v, uint64_t group_id);
/* Return the leader's report for a group, or NULL if the group has no leader. */
const Tercet__Pb__ReplicaInfo *shell_groups_leader(const struct shell_view *v, uint64_t group_id);

#endif
