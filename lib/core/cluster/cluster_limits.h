/* The size limits of a cluster, which all daemons and the command line share.
 *
 * They bound untrusted input and loops. Do not size arrays by them: memory must follow the actual
 * size of the cluster. docs/reference/limits.md describes what happens at each limit.
 */
#ifndef TC_CORE_CLUSTER_LIMITS_H
#define TC_CORE_CLUSTER_LIMITS_H

enum {
    CLUSTER_STORES_MAX = 4096,           /* each of a node's --store-threads counts as one */
    CLUSTER_TABLE_PARTITIONS_MAX = 4096, /* of one table, and of each of its global indexes */
    /* Releases before format level 3 ignore further stores, and cannot plan, restore or scrub a
     * table with more partitions. These limits apply until the cluster is at that level. */
    CLUSTER_SMALL_STORES_MAX = 64,
    CLUSTER_SMALL_TABLE_PARTITIONS_MAX = 64,
};

#endif
