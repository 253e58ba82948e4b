/* The state of each group, derived from the node reports: its leader and its reachable members.
 * All pointers borrow from cluster.reports. No function does I/O. */
#ifndef TC_CLUSTER_ADMIN_GROUPS_H
#define TC_CLUSTER_ADMIN_GROUPS_H

#include "cluster/admin/cluster.h"

enum {
    GROUPS_UNREACHABLE_MS = 1000, /* a member is unreachable after this long without a message */
    GROUPS_REPLICAS = 3,
    GROUPS_KEY_TEXT_BYTES = 64,
};

struct group {
    uint64_t group_id;
    uint64_t table_id;
    const Tercet__Pb__ReplicaInfo *leader;  /* NULL if no leader responds */
    size_t leader_node;                     /* index into cluster.storage */
    const Tercet__Pb__Partition *members;   /* the newest membership reported */
    const Tercet__Pb__ReplicaInfo *busiest; /* the replica with the highest load */
    unsigned storage_count;                 /* storage replicas that the leader can reach */
};

struct groups {
    struct group *at; /* ascending by group_id */
    size_t count;
};

enum group_kind {
    GROUP_STORAGE,
    GROUP_LOG,
    GROUP_LEARNER,
};

/* Build the groups from the current reports. The caller calls groups_free. */
void groups_of(const struct cluster *c, struct groups *ret_groups);
void groups_free(struct groups *g);
const struct group *groups_find(const struct groups *g, uint64_t group_id);

/* Return the kind of a reported replica. A replica that is not a member is a learner. */
enum group_kind group_kind_of(const Tercet__Pb__ReplicaInfo *r);
const char *group_kind_name(enum group_kind kind);
/* Format a storage key for display, truncated if it is long. Numbers appear as raw bytes. */
void groups_key_text(struct tc_slice key, char text[GROUPS_KEY_TEXT_BYTES]);
/* Return the milliseconds since the leader last heard from a member: 0 for the leader itself, and
 * UINT64_MAX if the leader has never heard from the member or there is no leader. */
uint64_t group_last_contact_ms(const struct group *g, uint32_t replica_id);
/* Return true if the member has responded to the current leader, and recently. */
bool group_member_responds(const struct group *g, uint32_t replica_id);
/* Return the member on that node, or NULL. */
const Tercet__Pb__Member *group_member_on(const struct group *g, const char *node);
const Tercet__Pb__Member *group_replica(const struct group *g, uint32_t replica_id);
/* Return the state that `tercet nodes` shows. `report` is NULL for an unreachable node. `marked` is
 * true if `tercet drain` marked the node. `full` is true if the node directory lists the node as
 * full. A node with a failing disk drains itself, even if `marked` is false. */
const char *group_node_state(const Tercet__Pb__NodeInfoReply *report, bool marked, bool full);
/* Return the node's replica of the group, or NULL if its report has none. */
const Tercet__Pb__ReplicaInfo *groups_reported(const Tercet__Pb__NodeInfoReply *n,
                                               uint64_t group_id);
/* Return the index in cluster.storage of the responding node with that name, or SIZE_MAX. */
size_t groups_node(const struct cluster *c, const char *node);

#endif
