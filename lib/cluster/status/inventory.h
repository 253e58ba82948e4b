/* Counts the replicas of each store, and finds the groups that need attention.
 *
 * The input is each store's census (engine/system/census.h), which takes a few bytes for each
 * replica. A store of a release without a census sends its full report instead. A group is not
 * counted if none of its stores responds. The module does no I/O. */
#ifndef TC_CLUSTER_STATUS_INVENTORY_H
#define TC_CLUSTER_STATUS_INVENTORY_H

#include "cluster/status/roster.h"

enum {
    INVENTORY_LISTED_MAX = 50,
};

struct inventory_store {
    size_t replicas, leaders;
    size_t incomplete; /* replicas that have only the log, or are receiving a copy */
};

/* Ordered from the most interesting to the least. */
enum inventory_state {
    INVENTORY_LEADERLESS,
    INVENTORY_HEALING,
    INVENTORY_MOVING,  /* fully replicated, and adding a replica */
    INVENTORY_WAITING, /* it lacks a replica, and none is being added */
    INVENTORY_HEALTHY,
    INVENTORY_RETIRED, /* it was split or merged */
    INVENTORY_STATES,
};

struct inventory {
    struct inventory_store *stores; /* one for each member */
    size_t groups[INVENTORY_STATES];
    uint64_t listed[INVENTORY_LISTED_MAX]; /* ids of groups that need attention, by state */
    size_t listed_count;
    const char *system_leader; /* the address of the system group's leader, or NULL */
};

/* Each member's `reply` is a NodeInfoReply or NULL. The arena must have no limit. */
struct inventory inventory_of(struct roster_members stores, struct tc_arena *arena);

#endif
