/* A cluster with a thousand stores and a million groups, in one thread and in virtual time.
 *
 * These parts are the real code: autoadmin's rounds (model, planner and actions), the census feed
 * of each store, the journal of the system group, the leaders' choice of a replacement store, the
 * memds map, and a router's partition cache.
 *
 * The storage nodes are a model (groups.c): elections, membership changes and copies succeed after
 * fixed delays. So are the system tables (system.c) and the network (calls.c), where every call
 * takes a fixed time. Computation takes no virtual time.
 */
#ifndef TC_SIM_SCALE_WORLD_H
#define TC_SIM_SCALE_WORLD_H

#include "autoadmin/shell_round.h"
#include "base/prng.h"
#include "core/heal/heal.h"
#include "memds/map/map.h"

#define MS_NS     UINT64_C(1000000)
#define SECOND_NS UINT64_C(1000000000)

enum {
    ZONES = 4,
    MEMBERS = PLAN_REPLICAS_PER_GROUP,
    NEWCOMER = MEMBERS, /* the position of the replica that is joining a group */
    NOBODY = UINT8_MAX,
    TABLE_PARTITIONS = 100,
    TRANSFER_MS = 150, /* what a real transfer may take; in the model it is immediate */
    TICK_MS = 100,
    TICKS = 64,    /* no delay is longer */
    DAY_S = 86400, /* the age of the cluster when the run starts */
};

struct store {
    char name[24], zone[16], addr[24];
    uint8_t uuid[QUORUM_UUID_BYTES];
    bool up;
    bool listed; /* it is in the newest node directory */
    uint64_t started_ns;
    uint64_t directory_version;
    struct census_feed census;
    struct tc_buf groups;  /* ids (uint32_t) of the groups that it holds or has held */
    struct tc_buf waiting; /* ids of the groups that wait to send it a copy */
    size_t waiting_at;
    uint32_t copies;    /* that it is receiving */
    uint32_t requested; /* changes to this store that autoadmin has requested, and are not done */
    uint32_t healed;    /* replicas that leaders have placed here in this phase */
    uint64_t disk_bytes;
    uint64_t used_bytes;
};

struct replica {
    uint64_t census; /* its state in the store's feed; 0: it does not exist */
    uint32_t id;     /* 0: this position is not used */
    uint32_t since_s;
    uint16_t store;
    bool exists;
    bool log;
};

enum step {
    STEP_NONE,
    STEP_ELECT,
    STEP_REPLACE, /* a member is unreachable */
    STEP_JOIN,    /* the newcomer is catching up */
    STEP_WAIT,    /* for the log replica's store to take a copy */
    STEP_COPY,
};

struct group {
    uint32_t table_id; /* 0: there is no group with this id */
    uint32_t epoch;
    uint32_t round;
    uint32_t due_tick;    /* of `step` */
    uint64_t start, end;  /* hashes; 0 stands for the empty key */
    uint64_t bytes;       /* of each replica */
    uint16_t left[ZONES]; /* 1 + the store in each zone that it last left in this phase */
    struct replica replicas[MEMBERS + 1];
    uint8_t leader; /* a position in `replicas`, or NOBODY */
    uint8_t leaving;
    uint8_t step;
    bool requested; /* autoadmin has asked for the change in progress */
    bool unhealthy;
};

/* A ReplicaInfo and the memory that it points to. */
struct report {
    Tercet__Pb__ReplicaInfo info;
    Tercet__Pb__Partition partition;
    Tercet__Pb__Member members[MEMBERS], *member_list[MEMBERS];
    Tercet__Pb__PeerInfo peers[MEMBERS], *peer_list[MEMBERS];
    Tercet__Pb__ChangeReplicaReply change;
    uint64_t start, end;
};

struct counts {
    uint64_t calls;  /* from autoadmin, to storage nodes and the system group */
    uint64_t bytes;  /* of those requests and their responses */
    uint64_t pushes; /* from storage nodes to memds */
    uint64_t copies;
    uint64_t moves; /* copies that autoadmin has asked for */
    uint64_t moved_bytes;
    uint64_t returns; /* moves back to the store that the group had left */
    uint64_t transfers;
    uint64_t zone_moves; /* moves within the leader zone */
    uint64_t handovers;  /* transfers out of the leader zone */
    uint64_t requests;   /* routed */
    uint64_t stale;      /* those for which the router's cache had the wrong leader */
};

struct world {
    uint64_t now_ns;
    struct tc_prng prng;
    uint64_t copy_ms;
    uint64_t load;        /* of a busy group, in permille */
    bool skewed;          /* tables differ in size and throughput, and disks in size */
    uint64_t aged_s;      /* older replicas count as settled, so that no wait hides a move */
    uint32_t lose_one_in; /* responses; 0: none is lost */
    struct counts counts;
    uint64_t round_ns;       /* when the current round began */
    uint64_t transferred_ns; /* when a leadership was last transferred */
    uint64_t acted_ns;       /* when autoadmin last changed a group or a placement record */

    struct store *stores;
    uint32_t store_count;
    struct group *groups; /* by id */
    uint32_t group_end;
    uint32_t unhealthy_count;
    uint32_t copying_count;
    uint32_t requested_count;
    struct tc_buf timers[TICKS];    /* group ids */
    struct tc_buf deletions[TICKS]; /* see disks.c */
    uint32_t tick;
    /* The newest node directory. Leaders use it as soon as any store has received it. */
    struct heal_store *directory;
    uint64_t directory_version;

    struct tc_map records; /* kind -> struct tc_map of name -> struct system_record */
    struct system_journal journal;
    uint64_t log_index;

    struct map memds;
    struct route *router;
    struct autoadmin autoadmin;
    const char **addrs; /* the stores that autoadmin has discovered */
};

extern struct world world;

/* Print the violated check and exit. */
[[noreturn]] void world_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* ---- groups.c */
/* Start the next store. */
void stores_add(uint32_t zone);
/* Stop a store for good. */
void stores_lose(uint32_t store);
bool stores_in_leader_zone(uint32_t store);
/* Return the store with this name or address. */
uint32_t stores_find(const char *name_or_addr);
/* Create one replica, and the group with it if it is the first. */
void groups_create(const Tercet__Pb__Partition *p, uint32_t replica_id);
/* Make the replica at this position the leader. */
void groups_lead(uint32_t group_id, uint8_t position);
/* Start to replace the member at this position with a replica on the store. */
void groups_change(uint32_t group_id, uint8_t position, uint32_t store, bool requested);
/* Return the position of the group's replica on the store, or NOBODY. */
uint8_t groups_position(const struct group *g, uint32_t store);
void groups_report(uint32_t group_id, uint8_t position, struct report *ret);
/* Run the steps that are due. */
void groups_run(void);

/* ---- disks.c */
/* Return the size of a new partition of the table. */
uint64_t disks_group_bytes(uint32_t table_id);
/* Give the stores disks of different sizes, and put other data on some. */
void disks_vary(void);
/* Count a move that autoadmin has requested. */
void disks_note_move(struct group *g, uint32_t from, uint32_t to);
/* Free the space of a replica after a delay. */
void disks_delete(uint32_t store, uint64_t bytes);
void disks_tick(void);
/* Return the usage of the store's disk, in permille. */
uint32_t disks_usage(uint32_t store);
/* Return the lowest and the highest usage of a running store. */
void disks_spread(uint32_t *ret_lowest, uint32_t *ret_highest);

/* ---- system.c */
/* Write a record as an operator or router would. */
void system_put(const char *kind, struct tc_slice name, uint64_t version,
                const ProtobufCMessage *message);
const struct system_record *system_find(const char *kind, struct tc_slice name);
void system_free(void);

/* ---- routing.c */
void routing_start(void);
void routing_stop(void);
/* Tell memds the group's members and leader. */
void routing_push(uint32_t group_id);
/* Route a request to the group, and check that it gets to the leader. */
void routing_request(uint32_t group_id);

/* ---- check.c */
/* Check that autoadmin's model equals one that is built from nothing. */
void check_model(void);
/* Check the placement and the records of a cluster at rest. */
void check_at_rest(void);
/* Return the fewest and the most replicas, or leaderships, of a running store. */
void check_spread(bool leaders, uint32_t *ret_fewest, uint32_t *ret_most);

#endif
