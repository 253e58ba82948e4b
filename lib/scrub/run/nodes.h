/* The NodeInfo responses of all storage nodes at one time, indexed by group and by table.
 *
 * A lookup takes logarithmic time, so a walk over all groups does not depend on the number of
 * nodes. Memory: every response, which is about 1 KB per replica. A zeroed struct has no nodes.
 */
#ifndef TC_SCRUB_RUN_NODES_H
#define TC_SCRUB_RUN_NODES_H

#include "base/buf.h"
#include "proto/call.h"

struct scrub_env;

/* A node that is called through env->ask. */
struct proto_target scrub_target(const struct scrub_env *env, const char *addr,
                                 uint32_t deadline_ms);

struct scrub_node {
    const char *addr;                /* borrowed */
    Tercet__Pb__NodeInfoReply *info; /* NULL: no response */
};

/* One replica, as its node reported it. */
struct scrub_replica {
    uint64_t table_id;
    uint64_t group_id;
    const struct scrub_node *node;
    const Tercet__Pb__ReplicaInfo *info; /* has a partition */
};

struct scrub_replicas {
    const struct scrub_replica *at;
    size_t count;
};

struct scrub_nodes {
    size_t count;
    struct scrub_node *node;
    /* The remaining fields are private. */
    struct scrub_replica *by_group;
    struct scrub_replica *by_table;
    size_t replica_count;
    uint64_t leaderless; /* groups that had no leader even after the nodes were queried again */
};

/* Request NodeInfo from every address. The addresses must outlive ret_nodes. */
void scrub_nodes_query(const struct scrub_env *env, const char *const *addrs, size_t count,
                       struct scrub_nodes *ret_nodes);
/* Request NodeInfo from those nodes in `known` that hold a replica of either table. */
void scrub_nodes_query_tables(const struct scrub_env *env, const struct scrub_nodes *known,
                              uint64_t table_id, uint64_t other_table_id,
                              struct scrub_nodes *ret_nodes);
void scrub_nodes_deinit(struct scrub_nodes *n);

/* Return the replicas of a group, in the order of their nodes. */
struct scrub_replicas scrub_nodes_group(const struct scrub_nodes *n, uint64_t group_id);
/* Return the replicas of all groups of a table, sorted by group ID. */
struct scrub_replicas scrub_nodes_table(const struct scrub_nodes *n, uint64_t table_id);
/* Return the lowest group ID above group_id that any node holds, or 0 if there is none. Groups that
 * have been split or merged are skipped. */
uint64_t scrub_nodes_next_group_id(const struct scrub_nodes *n, uint64_t group_id);
/* Like scrub_nodes_next_group_id, among the groups of one table. */
uint64_t scrub_nodes_next_of_table(const struct scrub_nodes *n, uint64_t table_id,
                                   uint64_t group_id);
/* Return the last index of the group's log if every member is healthy and has stored and applied
 * exactly that index. Otherwise return 0. If the result equals the index of an earlier scrub
 * marker, nothing has been written since. */
uint64_t scrub_nodes_idle_index(const struct scrub_nodes *n, uint64_t group_id);
/* Return the number of nodes that did not respond. If ret_text is not NULL, append a message that
 * lists the first few of them. */
size_t scrub_nodes_unreachable(const struct scrub_nodes *n, struct tc_buf *ret_text);
/* Return true if every group that can form a quorum has a replica on a node that responded. That
 * holds if all nodes responded, or if two zones did and `directory`, which may be NULL, shows that
 * the other nodes are all in a third. */
bool scrub_nodes_show_all_groups(const struct scrub_nodes *n,
                                 const Tercet__Pb__Directory *directory);

#endif
