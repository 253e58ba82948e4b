/* plan: decides what autoadmin does next, as a pure function of the observed cluster state.
 *
 * plan_step reads one snapshot (the system tables and the storage nodes' reports) and returns a
 * list of actions. The caller executes them and takes a new snapshot. Every action is idempotent,
 * and writes to system tables are conditional on the versions in the snapshot, so a stale or
 * repeated plan is harmless.
 *
 * A snapshot has every node, but only the tables and groups that need attention. It describes each
 * of its groups completely, and has that group's table. A table that is not marked `partial` comes
 * with all groups that have its ID or the ID of one of its indexes, and so does each dropped ID.
 * The `rest` fields sum up the groups that are left out.
 *
 * Safety rules, each covered by a test:
 * - The cluster is bootstrapped only if every configured node responded and every store is empty.
 * - Replicas of one group are placed in different zones. Without enough zones, nothing is placed.
 * - A placement record is durable before any of its replicas is created.
 * - A replica is never deleted just because its placement record is missing. One of these must also
 *   hold: its table is recorded as DELETING or dropped, newer groups cover its keys, or its node is
 *   draining.
 * - A replica is not created from a record if a live replica reports a newer membership.
 *
 * See core/plan/heal.h for membership changes, core/plan/index.h for indexes and schemas, and
 * core/plan/place.h for the choice of nodes.
 *
 * The module does no I/O and reads no clock. The caller owns all memory; slices point into the
 * snapshot.
 */
#ifndef TC_CORE_PLAN_H
#define TC_CORE_PLAN_H

#include "base/err.h"
#include "base/slice.h"
#include "core/cluster/cluster_limits.h"

enum {
    PLAN_REPLICAS_PER_GROUP = 3,
    PLAN_ACTIONS_MAX = 512,
    PLAN_PLACES_MAX = 8,     /* tables placed per round; each costs one write per partition */
    PLAN_PLACES_SHARE = 256, /* plus one per this many partitions, as rounds get longer */
    PLAN_MEMBERS_MAX = 8,    /* normally three, or four during a joint change */
    PLAN_NODES_MAX = CLUSTER_STORES_MAX,
    PLAN_PARTITIONS_PER_TABLE_MAX = CLUSTER_TABLE_PARTITIONS_MAX,
    PLAN_PLACE_BATCH = 128, /* placement records that one action writes for a table or index */
    PLAN_SYSTEM_GID = 1,
    PLAN_SYSTEM_TABLE_ID = 1,
    PLAN_FIRST_ID = 100,           /* lower IDs are reserved for the system */
    PLAN_WCU_PER_PARTITION = 1000, /* DynamoDB's limits for one partition */
    PLAN_RCU_PER_PARTITION = 3000,
    PLAN_SPLITS_AT_ONCE = 4,       /* concurrent splits per table */
    PLAN_SPLITS_SHARE = 64,        /* plus one per this many partitions */
    PLAN_ON_DEMAND_PARTITIONS = 4, /* 4,000 WCU and 12,000 RCU, created as load requires */
};

#define PLAN_NODE_NONE    UINT32_MAX
#define PLAN_SILENT_NEVER UINT64_MAX

/* What the groups that a snapshot leaves out contribute to one node. */
struct plan_node_rest {
    uint64_t leader_weight;  /* the sum of plan_leader_weight over the groups that it leads */
    uint64_t replica_weight; /* the sum of plan_replica_weight over its replicas */
    uint32_t incoming;       /* replicas that it is receiving */
};

/* Sums over all replicas of one node, whether or not the snapshot has their groups. */
struct plan_holdings {
    uint64_t provisioned;    /* as in plan_replica */
    uint64_t arriving_bytes; /* of the replicas that have not received their copy yet */
    uint64_t leaving_bytes;  /* of the replicas that may be deleted soon */
    uint64_t leaving_weight; /* their plan_weight */
};

/* The groups that a snapshot leaves out. */
struct plan_rest {
    uint32_t groups;    /* those with a replica on a reachable node */
    uint32_t changing;  /* a change is in progress */
    uint32_t waiting;   /* they may need a change */
    uint32_t unhealthy; /* as in plan_out */
};

/* A configured storage node. An unreachable node has the name that the store directory records for
 * its address, or an empty name if it has never responded. */
struct plan_node {
    struct tc_slice name;
    struct tc_slice zone;
    struct tc_slice store; /* UUID of its current disk, or the last known one */
    uint64_t process;      /* equal for the stores of one process; 0: unknown */
    bool alive;            /* it responded in this round */
    bool seed;             /* configured on every planner, unlike nodes that were discovered */
    bool draining;  /* the operator is draining it: its replicas move away and none are added */
    bool leads_not; /* its disk is slow or nearly full, so it sheds leaderships */
    bool full;      /* accepts no new replicas because its disk is slow or nearly full */
    bool bad_disk;  /* its disk is slow or has had write errors */
    bool creates_replicas; /* which it does not report yet */
    bool in_leader_zone;   /* see core/plan/leader_zone.h */
    bool attracts_leaders; /* it is in that zone, and should lead all its groups */
    uint32_t replica_count;
    uint64_t uptime_ms;  /* of its process; 0 if not reported */
    uint32_t busy;       /* utilization over the last minute, in permille */
    uint64_t disk_bytes; /* the size of its file system; 0 if not reported */
    uint64_t free_bytes;
    uint64_t grown_bytes; /* see plan_disk_note */
    uint64_t disk_id;     /* equal for stores that share a file system; 0: unknown */
    struct plan_holdings holdings;
    struct plan_node_rest rest;
};

struct plan_replica {
    uint32_t node_index;
    uint64_t group_id;
    uint64_t table_id;
    uint64_t schema_version; /* that it has applied */
    uint64_t epoch;
    struct tc_slice start;    /* the first key in its range */
    uint64_t parent_group_id; /* the group that it was split or merged from; 0: none */
    uint64_t right_group_id;  /* the second parent of a merged group */
    uint64_t bytes; /* the space that it takes, or that a copy would take if that is more */
    uint32_t
        provisioned; /* its part of the table's throughput, in permille of a partition's limit */
    bool leader;
    bool cannot_vote; /* it has lost its promises for good, by a rollback or by damage */
    bool only_member; /* `tercet recover` has left the group with this member alone */
    bool has_entries; /* its log has had an entry, or damage may hide one */
    bool has_items;
    bool is_blank;    /* it reports neither rows nor log entries */
    bool partial;     /* the snapshot may lack other groups with its table ID */
    bool over_rate;   /* demand exceeds the partition limit, so it is using burst capacity */
    bool large;       /* it exceeds the size limit of a partition */
    bool cold;        /* leader only: the partition is small and has long had little load */
    bool warm;        /* this replica has had significant load recently */
    bool unsplit;     /* it is hot, but a split would not help (one hot item, or moving load) */
    uint64_t here_ms; /* how long it has been on this node, as far as the process knows */
    bool unarchived;  /* leader only: it has writes that are not archived yet */
    bool has_gap;     /* its archive cannot be restored until it has a new snapshot */
    /* The leader of a large partition reports one of these two, once it has read its items. */
    bool indivisible;           /* no split key has items on both sides */
    struct tc_slice median_key; /* a split before this key divides its size most evenly */
    /* set if the partition is hot: a split before this key halves its load */
    struct tc_slice split_key;
    struct tc_slice
        /* like `split_key`; set if the partition is not hot but could not take twice its load */
        room_key;
};

enum plan_status {
    PLAN_CREATING,
    PLAN_ACTIVE,
    PLAN_UPDATING,
    PLAN_DELETING
};

/* The state of a table's initial data load (restore or import). */
enum plan_source {
    PLAN_SOURCE_NONE, /* the table was created empty */
    PLAN_SOURCE_FILLING,
    PLAN_SOURCE_FILLED,
    PLAN_SOURCE_FAILED, /* the load failed, so the table will be deleted */
};

/* A secondary index. A local index is stored in the table's groups and has no table or group
 * IDs. */
struct plan_index {
    uint32_t id;
    bool global;
    uint64_t table_id; /* the table ID of its partitions; 0 if not placed yet */
    enum plan_status status;
    bool backfilling; /* CREATING: the index is part of the table's schema */
    uint64_t rcu;     /* the higher of the provisioned and the warm throughput */
    uint64_t wcu;
    uint32_t partitions_wanted; /* minimum initial number of partitions */
    const uint64_t *group_ids;
    uint32_t group_id_count;
};

struct plan_table {
    struct tc_slice name;
    uint64_t table_id; /* 0 if not placed yet */
    enum plan_status status;
    /* The table stays CREATING until this is FILLED, but its groups already accept writes. */
    enum plan_source source;
    bool partial; /* the snapshot lacks some of its groups, so only healing is planned */
    bool on_demand;
    uint64_t rcu;
    uint64_t wcu;
    bool restorable;   /* it can be restored after deletion, so deletion waits for the archive */
    bool has_captures; /* even a DISABLED stream or destination may have unarchived records */
    bool closing;      /* DELETING: its transactions need its groups (core/plan/close.h) */
    bool archived;     /* DELETING: its record says that the wait for the archive is over */
    bool may_hide;     /* DELETING: it has waited long, and can become a tombstone */
    uint64_t stuck_group_id;    /* the group that has kept it closing for a long time; 0: none */
    bool enabling;              /* a capture is ENABLING, so a new table stays CREATING */
    uint32_t partitions_wanted; /* 0: derive the count from its throughput at creation */
    const uint64_t *group_ids;
    uint32_t group_id_count;
    /* Groups that would have too many stream shards if merged with their right neighbor. */
    const uint64_t *unmergeable;
    uint32_t unmergeable_count;
    const struct plan_index *indexes;
    uint32_t index_count;
    /* The schema (core/index) that the table's groups should have, according to the catalog; empty
     * if they store only items. schema_version is also from the catalog. */
    struct tc_slice schema;
    uint64_t schema_version;
};

/* A placement record. */
struct plan_partition {
    uint64_t group_id;
    uint64_t table_id;
    uint64_t epoch;
    struct tc_slice nodes[PLAN_REPLICAS_PER_GROUP]; /* the node of replica_ids[i] */
    /* The store of replica_ids[i]; empty if unknown. */
    struct tc_slice stores[PLAN_REPLICAS_PER_GROUP];
    uint32_t replica_ids[PLAN_REPLICAS_PER_GROUP]; /* 0 marks an unused entry */
    struct tc_slice start, end;                    /* the key range; an empty end is unbounded */
    /* The range of partition key hashes. A split is possible before any hash in (first, last]. */
    uint64_t first_hash;
    uint64_t last_hash;
};

struct plan_member {
    uint32_t replica_id;
    struct tc_slice node;
    uint32_t node_index; /* PLAN_NODE_NONE if the node is not configured */
    struct tc_slice zone;
    bool log;  /* it is a log replica */
    bool lost; /* its node responds but has a different disk */
    /* Time since the leader heard from it; PLAN_SILENT_NEVER if this leader never has. */
    uint64_t silent_ms;
};

/* A group as its leader reports it. */
struct plan_group {
    uint64_t group_id;
    uint64_t table_id;
    uint64_t epoch;
    uint32_t leader_replica_id;
    uint32_t leader_node;
    struct plan_member members[PLAN_MEMBERS_MAX];
    uint32_t member_count;
    bool retired;           /* sealed by a split or merge, and awaiting deletion */
    bool capturing;         /* it has a capture row; a retired group keeps its row */
    bool txn_unfinished;    /* it is closed, but a table that stays may still need its outcomes */
    bool txn_unarchived;    /* it is closed, but the archive may lack such an outcome */
    uint32_t load;          /* over the last minute, in permille of one partition's limit */
    uint64_t term_ms;       /* how long its leader has led; 0 if unknown */
    bool changing;          /* a membership change or snapshot transfer is in progress */
    uint32_t change_node;   /* the node that receives the replica; PLAN_NODE_NONE if unknown */
    struct tc_slice schema; /* the schema in effect */
    uint64_t schema_version;
    const uint32_t *backfilled; /* IDs of the indexes that this group has finished backfilling */
    uint32_t backfilled_count;
};

/* A request to move a replica. It is stored in the catalog, so it survives autoadmin restarts. */
struct plan_order {
    uint64_t group_id;
    uint32_t from; /* node indexes; PLAN_NODE_NONE if there is no such node */
    uint32_t to;
    bool recent;   /* it may name a new node that autoadmin has not discovered yet */
    bool optional; /* balancing has requested it, so it is dropped rather than kept waiting */
};

/* Limits on concurrent membership changes. */
struct plan_pace {
    uint32_t changes_max;          /* in the whole cluster */
    uint32_t changes_per_node_max; /* per receiving node */
    uint64_t dead_ms; /* replace a member unreachable for this long (at least PLAN_DEAD_MS) */
};

/* A group that needs a split, although its table or index may have no more partitions. */
struct plan_limited {
    const char *why;   /* a static text for the operator; NULL if there is no such group */
    uint64_t table_id; /* of the table, also for a group of its global index */
    uint64_t group_id;
};

struct plan_snapshot {
    const struct plan_node *nodes; /* every configured node, reachable or not */
    uint32_t node_count;
    const struct plan_replica *replicas; /* on reachable nodes, sorted by group_id */
    uint32_t replica_count;
    /* The system group (group 1), as reported by a node that holds it; group_id is 0 if none does.
     * A member whose node has a different store than the recorded one has an empty name. */
    struct plan_partition system;
    bool tables_read; /* the system group responded, so the catalog data below is valid */
    /* A backup is waiting for the archive. The backup may need the end of the log of any table that
     * is being deleted: that table may be the one backed up, or may hold the outcome of a
     * transaction. */
    bool backup_pending;
    /* Daemons of older releases may still run, so the CLUSTER_SMALL limits apply. */
    bool small;
    const struct plan_table *tables;
    uint32_t table_count;
    const struct plan_partition *partitions; /* sorted by group_id */
    uint32_t partition_count;
    uint64_t next_id;                /* the first unallocated ID */
    const struct plan_group *groups; /* those with a reachable leader, sorted by group_id */
    uint32_t group_count;
    const struct plan_order *orders;
    uint32_t order_count;
    /* Tables and indexes that were dropped while a node was unreachable, or placed again. Such an
     * ID has no effect while a table's record has it, because it is recorded first. */
    const uint64_t *dropped_ids;
    uint32_t dropped_count;
    /* Groups with a split or merge in progress. */
    const uint64_t *reshaped;
    uint32_t reshaped_count;
    /* Groups that recently rejected a split or merge. */
    const uint64_t *refused;
    uint32_t refused_count;
    /* A leadership transfer may be in progress, so the nodes' loads are not known. */
    bool transferring;
    /* The previous plan's `limited`, which holds until a round examines that table again. */
    struct plan_limited limited;
    struct plan_pace pace;
    struct plan_rest rest;
};

enum plan_action_type {
    PLAN_BOOTSTRAP,      /* create group 1 on nodes[] */
    PLAN_PLACE,          /* record the IDs, ranges and nodes of a table's partitions */
    PLAN_CREATE_REPLICA, /* create replica_id of group_id on node_index, as recorded */
    PLAN_SET_ACTIVE,     /* mark a CREATING or UPDATING table as ACTIVE */
    PLAN_DELETE_REPLICA, /* delete the replica of group_id on node_index */
    PLAN_DROP_TABLE,     /* remove a table's records; remember its ID if a node is unreachable */
    PLAN_HIDE_TABLE,     /* replace a DELETING table's record with a tombstone */
    PLAN_MARK_ARCHIVED,  /* record that the archive has all that it needs of a DELETING table */
    PLAN_FORGET_DROPPED, /* forget dropped_ids[dropped_index]: it is in use, or nothing is left */
    PLAN_FORGET_GROUPS,  /* remove the placement records of the dropped table_id */
    PLAN_CHANGE_REPLICA, /* ask leader_node to replace replica_id with one on node_index */
    PLAN_HEAL_REPLICA,   /* ask leader_node to promote the log replica replica_id */
    PLAN_TRANSFER,       /* ask leader_node to transfer leadership to replica_id */
    PLAN_RECORD_MEMBERS, /* update the placement record from the leader's report */
    PLAN_DROP_ORDER,     /* remove move request order_index, which is done or impossible */
    PLAN_PLACE_INDEX,    /* record the IDs, ranges and nodes of a global index's partitions */
    PLAN_BACKFILL,       /* the index's groups have leaders: add it to the table's schema */
    PLAN_INDEX_ACTIVE,   /* mark the index ACTIVE: all groups have finished backfilling */
    PLAN_DROP_INDEX,     /* remove an index's records: no group uses it and no replica is left */
    PLAN_SET_SCHEMA,     /* ask leader_node to apply the table's schema to group_id */
    PLAN_RAISE_SCHEMA,   /* the recorded schema has changed: give it a new version */
    PLAN_SPLIT,          /* request a split of group_id before `hash` or `key` */
    PLAN_GIVE_UP,        /* delete a CREATING table whose creation cannot finish */
    PLAN_MERGE,          /* request a merge of the cold neighbors group_id and right_group_id */
    PLAN_UNPLACE, /* a CREATING table is on lost stores: drop its groups but keep its record */
    PLAN_UNPLACE_INDEX, /* the same for a CREATING index of an active table */
    PLAN_PLACE_MORE,    /* record the next batch of partitions of the table or index table_id */
    PLAN_ORDER_MOVE,    /* request an optional move of group_id from leader_node to node_index */
};

struct plan_action {
    enum plan_action_type type;
    uint32_t table_index;
    uint32_t index_index; /* position in the table's indexes */
    uint32_t node_index;
    uint64_t group_id;
    uint64_t right_group_id; /* MERGE */
    uint64_t hash;           /* SPLIT: split before this hash */
    struct tc_slice key;     /* SPLIT: if not empty, split before this storage key instead */
    uint32_t replica_id;
    uint64_t table_id; /* PLACE: the new table's ID */
    uint32_t
        /* PLACE: the group IDs are table_id + 1 to table_id + partition_count. Each global index's
         * ID and group IDs follow in the same way. */
        partition_count;
    /* BOOTSTRAP: the node of each replica. For PLACE, PLACE_INDEX and PLACE_MORE, the caller
     * chooses the nodes with one placer for the whole plan (core/plan/place.h). */
    uint32_t nodes[PLAN_REPLICAS_PER_GROUP];
    uint32_t leader_node; /* CHANGE_REPLICA, HEAL_REPLICA, TRANSFER, SET_SCHEMA */
    uint32_t order_index;
    uint32_t dropped_index;
    bool node_silent; /* DROP_TABLE, DROP_INDEX: a node may have an unreported replica */
};

struct plan_out {
    struct plan_action actions[PLAN_ACTIONS_MAX];
    uint32_t count;
    const char *halted;   /* why planning is halted, for the operator; NULL if it is not */
    bool unplaceable;     /* it is halted because a new group cannot be placed in three zones */
    uint32_t halted_node; /* if unplaceable: the node that `halted` is about, or PLAN_NODE_NONE */
    struct plan_limited limited; /* also reported in `blocked`, unless healing is blocked */
    /* Healing (core/plan/heal.h). */
    const char *heal_halted; /* why all membership changes are halted; NULL if they are not */
    const char *blocked;     /* why blocked_group_id needs the operator; NULL if no group does */
    uint64_t blocked_group_id;
    uint32_t changing_count;  /* groups with a change in progress */
    uint32_t waiting_count;   /* groups whose change is queued */
    uint32_t unhealthy_count; /* groups without a leader, or without three storage replicas */
    bool moves_load;          /* a transfer moves load, which no node reports for PLAN_MEASURE_MS */
};

void plan_step(const struct plan_snapshot *s, struct plan_out *out);

/* Return how many partitions this throughput needs, from 1 to PLAN_PARTITIONS_PER_TABLE_MAX. */
uint32_t plan_partitions_for(uint64_t rcu, uint64_t wcu);
/* Return how many partitions a table or global index may have in this cluster. */
uint32_t plan_partitions_max(const struct plan_snapshot *s);
/* Return `count`, or plan_partitions_max if that is less. */
uint32_t plan_partitions_allowed(const struct plan_snapshot *s, uint32_t count);
/* Return the initial number of partitions of a table. */
uint32_t plan_partition_count(const struct plan_table *t);
/* Return the initial number of partitions of a global index. */
uint32_t plan_index_partition_count(const struct plan_index *index);
/* Return the first hash of partition i when the hash space is divided evenly into n. As 8
 * big-endian bytes, it is the partition's first storage key. */
uint64_t plan_partition_start(uint32_t i, uint32_t n);

#endif
