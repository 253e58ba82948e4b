/* plan_usage: the rule by which replicas move between the nodes of a zone.
 *
 * There are four reasons to move a replica, in order of urgency:
 *   1. Its disk is filling up, and another disk is clearly emptier.
 *   2. Its node is overloaded, as measured. heal_replicas.c chooses these moves.
 *   3. Its disk is clearly fuller than another, relative to their sizes.
 *   4. Its node clearly outweighs another. A node's weight is PLAN_GROUP_LOAD for each replica,
 * plus the throughput that is provisioned for these replicas.
 *
 * A move must narrow the difference between its two nodes, and must not create a more urgent
 * reason. A sequence of moves under steady conditions therefore ends.
 *
 * Disk usage is that of the file system, including other data. Stores that share one count as one
 * disk. A node that does not report its disk's size takes no part in 1 and 3, and neither does a
 * replica below PLAN_SMALL_BYTES. Moves in progress count against further moves: a source is judged
 * without the replicas that may be leaving it, and a target with those that it is receiving.
 * A source is also judged without its recent growth, since compactions and splits take space only
 * for a while.
 *
 * The module does no I/O. The snapshot must outlive the struct.
 */
#ifndef TC_CORE_PLAN_USAGE_H
#define TC_CORE_PLAN_USAGE_H

#include "core/plan/plan.h"

enum {
    PLAN_PERMILLE = 1000000,                   /* disk usage is in billionths */
    PLAN_FILLING = 800 * PLAN_PERMILLE,        /* stores reject replicas from 850 */
    PLAN_SPACE_TOLERANCE = 60 * PLAN_PERMILLE, /* by which the usage of two disks may differ */
    PLAN_SMALL_BYTES = 1 << 20,                /* a smaller replica counts as taking no space */
    PLAN_BUSIER = 20,        /* percentage by which an overloaded node exceeds the average */
    PLAN_RELIEF_MIN = 20,    /* utilization, in permille, that a move for load must shift */
    PLAN_GROWTH_MS = 600000, /* growth is recent for one to two of these periods */
    PLAN_FREE_MS = 5000,     /* time in which the space of a deleted replica is freed */
};

enum plan_reason {
    PLAN_FOR_FILLING,
    PLAN_FOR_SPACE,
    PLAN_FOR_WEIGHT,
    PLAN_FOR_NOTHING,
};

/* A replica that might move. */
struct plan_cargo {
    uint32_t from; /* its node */
    uint64_t bytes;
    uint32_t provisioned; /* as in plan_replica */
    uint32_t load;        /* as in plan_group */
};

/* A quantity, once everything that may leave has left, and once everything has arrived. */
struct plan_range {
    int64_t low, high;
};

struct plan_zone_usage {
    uint32_t first; /* node */
    bool copying;   /* a node is receiving a replica that takes space */
    int64_t mean_space, mean_weight;
    int64_t emptiest, lightest; /* among the nodes that accept replicas */
    int64_t fullest;
};

struct plan_node_usage {
    uint32_t zone;          /* PLAN_NODE_NONE if the node is unreachable or draining */
    uint32_t next;          /* in its zone, or PLAN_NODE_NONE */
    uint32_t disk;          /* the node whose `space` describes this node's disk */
    uint32_t disk_replicas; /* on that disk; kept with `space` */
    struct plan_range space;
    struct plan_range weight;
    uint64_t work; /* the sum of plan_replica_weight over its replicas */
};

struct plan_usage {
    const struct plan_snapshot *s;
    int64_t mean_busy;
    uint32_t zone_count;
    struct plan_zone_usage zones[PLAN_NODES_MAX];
    struct plan_node_usage nodes[PLAN_NODES_MAX];
};

/* What one sample of a disk's usage does not show. A zeroed struct is ready for use. */
struct plan_disk_history {
    uint64_t used_bytes;        /* in the last sample */
    uint64_t current, previous; /* the fewest bytes in use in each of two periods */
    uint64_t end_ns;            /* of the current period */
    uint64_t deleted_bytes;     /* the caller adds each replica that the node stops reporting */
    uint64_t unfreed_bytes;     /* of those, what is still in use; it belongs in `leaving_bytes` */
    uint64_t freed_ns;          /* when that is no longer expected to be freed */
};

/* ---- usage.c */

/* Record the node's disk usage, and set n->grown_bytes to its excess over the recent minimum. */
void plan_disk_note(struct plan_disk_history *h, struct plan_node *n, uint64_t now_ns);
void plan_usage_init(struct plan_usage *u, const struct plan_snapshot *s);
/* Count a move that has been planned. c->from may be PLAN_NODE_NONE. */
void plan_usage_add(struct plan_usage *u, const struct plan_cargo *c, uint32_t to);
/* Return the billionths of the node's disk that these bytes take, or 0 if its size is unknown. */
int64_t plan_disk_share(const struct plan_node *n, uint64_t bytes);
/* Return the billionths of the node's disk that are used, or 0 if its size is unknown. */
int64_t plan_disk_used(const struct plan_node *n);
/* Return the weight of a number of replicas with this provisioned throughput in total. */
int64_t plan_weight(uint32_t replica_count, uint64_t provisioned);

/* ---- usage_rule.c */

/* Return the most urgent reason that a move from the node could have. */
enum plan_reason plan_usage_excess(const struct plan_usage *u, uint32_t node);
/* Return the most urgent reason to move the replica to `to`, which must be in the same zone. */
enum plan_reason plan_usage_reason(const struct plan_usage *u, const struct plan_cargo *c,
                                   uint32_t to);
/* Return the most urgent reason to move the replica anywhere. This visits the nodes of its zone. */
enum plan_reason plan_usage_best_reason(const struct plan_usage *u, const struct plan_cargo *c);
/* Return true if the move would leave the target's disk nearly filling up, and fuller than the
 * source's. c->from may be PLAN_NODE_NONE. */
bool plan_usage_overfills(const struct plan_usage *u, const struct plan_cargo *c, uint32_t to);

static inline struct plan_range plan_usage_space(const struct plan_usage *u, uint32_t node) {
    return u->nodes[u->nodes[node].disk].space;
}

#endif
