/* groups: what the nodes' reports say about each group: who leads, which members answer, what goes
 * on. Borrows from cluster.reports; plain functions. */
#ifndef TC_ADMIN_GROUPS_H
#define TC_ADMIN_GROUPS_H

#include "admin/cluster.h"

enum {
    GROUPS_SILENT_MS = 1000, /* a member not heard for longer does not count */
    GROUPS_REPLICAS = 3,
    GROUPS_KEY_TEXT_BYTES = 64,
};

struct group {
    uint64_t group_id;
    uint64_t table_id;
    const Tercet__Pb__ReplicaInfo *leader;  /* NULL: none answers */
    size_t leader_node;                     /* index of the cluster's storage list */
    const Tercet__Pb__Partition *members;   /* the newest membership reported */
    const Tercet__Pb__ReplicaInfo *busiest; /* the replica that is asked for most */
    unsigned storage_count;                 /* storage replicas that answer their leader */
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

/* ret_groups is to be freed with groups_free. */
void groups_of(const struct cluster *c, struct groups *ret_groups);
void groups_free(struct groups *g);
const struct group *groups_find(const struct groups *g, uint64_t group_id);

/* What a reported replica is in its group. */
enum group_kind group_kind_of(const Tercet__Pb__ReplicaInfo *r);
const char *group_kind_name(enum group_kind kind);
/* A storage key as people know it, cut where it is long. Numbers are shown by their bytes. */
void groups_key_text(struct tc_slice key, char text[GROUPS_KEY_TEXT_BYTES]);
/* The leader's silence of a member in ms, 0 for itself; UINT64_MAX: never heard. */
uint64_t group_silent_ms(const struct group *g, uint32_t replica_id);
/* The member on that node, NULL: none. */
const Tercet__Pb__Member *group_member_on(const struct group *g, const char *node);
const Tercet__Pb__Member *group_replica(const struct group *g, uint32_t replica_id);
/* On stderr: why the group serves nothing and what to do about it, from who answers and who does
 * not. */
void group_report_down(const struct cluster *c, const struct groups *g, uint64_t group_id);
/* The state that `tercet nodes` shows. report: NULL: it is silent; marked: by `tercet drain`; full:
 * the directory says so. Its disk may have it drained without a mark. */
const char *group_node_state(const Tercet__Pb__NodeInfoReply *report, bool marked, bool full);
/* The storage list's index of the node with that name; SIZE_MAX: none answers to it. */
size_t groups_node(const struct cluster *c, const char *node);

#endif
