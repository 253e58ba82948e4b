/* heal: decides what a group's leader does next to restore full replication.
 *
 * A voter that stays unreachable is replaced by a log replica. The new replica starts as a learner,
 * joins through a joint configuration, and becomes a storage replica once it has received a
 * snapshot. The same steps move a replica on request. A group makes one change at a time.
 *
 * The module does no I/O. Times are passed as durations, and the caller owns all memory.
 *
 * Placement (heal_place): two replicas never share a zone while another zone has a usable store.
 * The zone of the departing replica is preferred, then a lightly loaded one among three stores that
 * are drawn pseudorandomly from those that qualify. A store is usable if
 * it is UP, holds no member of the group and is not marked `avoid`. It must also not share a
 * process with a remaining member, because one crash would then lose the quorum. As an exception,
 * the store of the voter being replaced is usable if that store reports that it does not have the
 * replica. The new replica then gets a new ID, because the old replica may have made promises.
 *
 * A new replica ID is the highest ID that the leader has seen in the group, plus a random positive
 * amount. Otherwise two leaders that do not know each other's learners could assign the same ID
 * twice.
 */
#ifndef TC_CORE_HEAL_H
#define TC_CORE_HEAL_H

#include "core/cluster/cluster_limits.h"
#include "core/quorum/quorum.h"

#define HEAL_NOWHERE UINT32_MAX /* no store */

enum {
    HEAL_STORES_MAX = CLUSTER_STORES_MAX,
    HEAL_RID_SPREAD = 256,   /* a new replica ID exceeds the highest by 1 to this much */
    HEAL_MEMBERS = 3,        /* a group that lost members grows back to this size */
    HEAL_PROMOTE_LAG = 4096, /* maximum lag, in entries, of a log replica being promoted */
};

enum heal_store_state {
    HEAL_UP,
    HEAL_DOWN,
    HEAL_DRAINING,
    HEAL_FULL,
};

/* A store in the cluster's store directory. */
struct heal_store {
    uint8_t uuid[QUORUM_UUID_BYTES];
    struct tc_slice zone;
    enum heal_store_state state;
    uint64_t process; /* from heal_process; 0 if unknown */
    uint32_t load;    /* number of replicas on it */
    bool avoid;       /* it recently failed or rejected a request */
};

/* What another member recently reported about a voter that the leader cannot reach. */
enum heal_opinion {
    HEAL_UNASKED,
    HEAL_ASKED,   /* no response yet */
    HEAL_REACHED, /* the voter is alive and reachable from that member */
    HEAL_LOST,    /* that member cannot reach it either */
    HEAL_ABSENT,  /* its store responds but has no replica of the group */
};

/* The leader's view of another member or a learner. */
struct heal_peer {
    uint32_t replica_id;
    bool learner;
    bool has_tree;
    bool below_base; /* its log ends before the leader's log base */
    bool copying;    /* a snapshot to it is in flight */
    enum heal_opinion opinion;
    uint32_t copies; /* snapshots in flight to its store, as far as this node knows */
    uint64_t match;
    uint64_t silent_ns;
};

/* The change in progress; replica_id is 0 if there is none. */
struct heal_change {
    uint32_t replica_id;        /* the new replica */
    uint32_t remove_replica_id; /* 0 if no member is being removed */
    bool created;               /* its store has created it, and it receives entries */
    bool wished; /* a requested move, which continues even if the old voter is reachable */
};

struct heal_input {
    const struct quorum_config *config;
    bool settled; /* config is committed and not joint, and the leader is serving */
    uint32_t self;
    uint64_t commit;
    const struct heal_peer *peers;
    uint32_t peer_count;
    const struct heal_store *stores;
    uint32_t store_count;
    struct heal_change change;
    uint32_t copies_max;  /* limit on concurrent snapshots to one store */
    uint64_t dead_ns;     /* a voter unreachable for this long is replaced */
    uint64_t patience_ns; /* a learner unreachable for this long is abandoned */
};

enum heal_action_type {
    HEAL_NOTHING,
    HEAL_CONFIRM, /* ask the member `via` whether it can reach replica_id */
    /* create a learner on `store` to replace `replica_id`, or to add a member if that is 0 */
    HEAL_LEARN,
    HEAL_JOINT,   /* the learner has caught up: propose the joint configuration */
    HEAL_UNLEARN, /* remove and delete the learner */
    HEAL_SHIP,    /* send a snapshot to replica_id */
    HEAL_PROMOTE, /* replica_id has a B-tree: make it a storage replica */
};

struct heal_action {
    enum heal_action_type type;
    uint32_t replica_id;
    uint32_t via;
    uint32_t store;
    const char *why; /* the reason, for logs and status; never NULL */
};

struct heal_action heal_next(const struct heal_input *in);
/* Return the number of live copies of the log: the voters, including the leader, that were heard
 * from within dead_ns. */
uint32_t heal_live_logs(const struct heal_input *in);

/* Choose the store for a new replica, or return HEAL_NOWHERE if no store is usable. The new replica
 * replaces the member remove_replica_id, or is an additional member if that ID is 0. Pass true for
 * `vacant` if the store of the replaced member has no replica of the group. */
uint32_t heal_place(const struct quorum_config *config, uint32_t remove_replica_id, bool vacant,
                    const struct heal_store *stores, uint32_t store_count);
/* Return a nonzero number that identifies a store's process, so all stores of one process get the
 * same number. The stores of one process are named NAME, NAME.2 and so on, and their addresses
 * differ only in the port. */
uint64_t heal_process(struct tc_slice node, struct tc_slice addr);
/* Return true if a new replica on `store` would share a process with another member. Also return
 * true if the replica would share a zone with another member, even though a usable store exists in
 * a zone that no remaining member is in. */
bool heal_violates_spread(const struct quorum_config *config, uint32_t remove_replica_id,
                          const struct heal_store *stores, uint32_t store_count, uint32_t store);

/* Choose a replica ID above `highest` and above all members. `random` is any random number.
 *   Errors  TC_ELIMIT  the group has run out of replica IDs */
TC_MUST_USE tc_err heal_replica_id(const struct quorum_config *config, uint32_t highest,
                                   uint64_t random, uint32_t *ret_replica_id);
/* Build the joint configuration that replaces remove_replica_id with `newcomer`, or adds `newcomer`
 * if remove_replica_id is 0.
 *   Errors  TC_EINVAL  remove_replica_id is not a member, `newcomer` is one, or `now` is joint
 *           TC_ELIMIT  too many members */
TC_MUST_USE tc_err heal_joint(const struct quorum_config *now, uint32_t remove_replica_id,
                              const struct quorum_member *newcomer, struct quorum_config *ret_next);
/* Build the configuration that promotes the log replica replica_id to a storage replica.
 *   Errors  TC_EINVAL  replica_id is not a log replica in `now`, or `now` is joint */
TC_MUST_USE tc_err heal_promoted(const struct quorum_config *now, uint32_t replica_id,
                                 struct quorum_config *ret_next);

#endif
