/* Describes why a group lacks a replica, and how far its repair is. No function does I/O. */
#ifndef TC_CLUSTER_ADMIN_REPAIR_H
#define TC_CLUSTER_ADMIN_REPAIR_H

#include "cluster/admin/groups.h"

/* The pointers borrow from the group and from the cluster's reports. */
struct repair {
    const struct group *group;
    const char *state;   /* `tercet heal --help` explains the states */
    uint32_t replica_id; /* the replica that is being added or is missing; 0: none */
    const char *node;
    uint64_t done;
    uint64_t total;
};

/* Return true if the group's leader is adding a replica. */
bool repair_is_running(const struct group *g);
/* The group must lack a replica, or be adding one. */
struct repair repair_describe(const struct cluster *c, const struct group *g);

#endif
