/* Builds the snapshot's entry for each group from the report of the group's leader. If several
 * reachable replicas claim to lead, the report with the highest ballot is used. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_GROUPS_H
#define TC_SERVICES_AUTOADMIN_SHELL_GROUPS_H

#include "shell_observe.h"

/* Fill v->snapshot.groups from v->reports. Call shell_view_add_nodes first. */
void shell_groups_fill(struct shell_view *v, const struct catalog *c);
/* Return a group's entry, or NULL if the group has no leader. */
const struct plan_group *shell_groups_find(const struct shell_view *v, uint64_t group_id);
/* Return the leader's report for a group, or NULL if the group has no leader. */
const Tercet__Pb__ReplicaInfo *shell_groups_leader(const struct shell_view *v, uint64_t group_id);

#endif
