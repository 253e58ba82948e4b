/* The replication row: the state of one group of a global table
 * (docs/internals/protocols/global.md).
 *
 *    key    8 zero bytes | 0x19
 *    value  u8 layout = 1 | u8 phase | u8 flags (1 suspect, 2 closed, 4 expires) | u32 member
 *           | u64 epoch | u64 floor_ns | u64 group id | u64 generation | u64 recovered_ns
 *
 * A row with a horizon has layout 2, which appends u64 horizon_ns.
 *
 * A group without the row is regional, in epoch 0. The functions are pure. */
#ifndef TC_CORE_GLOBAL_GROUP_H
#define TC_CORE_GLOBAL_GROUP_H

#include "core/global/version.h"

enum {
    GLOBAL_GROUP_VERSION = 1,
    GLOBAL_HORIZON_VERSION = 2,
};

enum global_phase {
    GLOBAL_REGIONAL, /* writes get no versions, and the leader deletes all version rows */
    GLOBAL_FENCED,   /* the group waits for the cut */
    GLOBAL_PURGING,  /* the leader deletes what is at or below the cut, and then sets FILLING */
    GLOBAL_FILLING,
    GLOBAL_SERVING,
};

struct global_group {
    enum global_phase phase;
    bool suspect; /* it may lack rows that it acknowledged in this epoch */
    bool closed;  /* the replica is being deleted, and rejects the writes of clients */
    bool expires; /* this region deletes the expired items */
    uint32_t member;
    uint64_t epoch;
    uint64_t floor_ns;
    uint64_t group_id;     /* of the log that wrote the row */
    uint64_t generation;   /* of the group's configuration; another one means a recovery */
    uint64_t recovered_ns; /* time of the last entry before a recovery in this epoch; 0: none */
    /* The group reports no later time, and TTL deletes items just after it. If `expires` is set,
     * the group has all writes of other regions up to it. 0: none. */
    uint64_t horizon_ns;
};

enum global_command_kind {
    GLOBAL_QUERY,
    GLOBAL_FENCE,    /* enter a higher epoch; uses member, filling and closed */
    GLOBAL_FILL,     /* take floor_ns as the cut, and purge */
    GLOBAL_SERVE,    /* end the fill */
    GLOBAL_MARK,     /* log an entry, which advances the group's time; uses expires and the times */
    GLOBAL_DISSOLVE, /* become regional in a higher epoch */
};

struct global_command {
    enum global_command_kind kind;
    uint64_t epoch;
    uint32_t member;
    bool filling;
    bool closed;
    bool expires;
    uint64_t floor_ns;
    uint64_t received_ns; /* the region has all writes of the others up to here; 0: no horizon */
    uint64_t now_ns;      /* set by the leader; no earlier entry has a higher time */
};

/* Apply the command, and return true if the leader must log the row. Late and repeated commands are
 * harmless. */
bool global_group_step(struct global_group *g, const struct global_command *command);
/* Record a recovery into this generation. last_ns is the time of the last entry that survived. */
void global_group_recover(struct global_group *g, uint64_t generation, uint64_t last_ns);
/* Return the row of a merged group. It is suspect if the parents' epochs or phases differ. */
struct global_group global_group_merge(struct global_group left, struct global_group right);
/* Return true if the group waits for a fill or is being filled. It then serves no client. */
bool global_group_is_incomplete(const struct global_group *g);

struct tc_slice global_group_key(void);
void global_group_encode(const struct global_group *g, struct tc_buf *out);
/* An empty value is a missing row, and gives a zeroed result. Errors: TC_ECORRUPT */
TC_MUST_USE tc_err global_group_decode(struct tc_slice value, struct global_group *ret_group);
/* Append global_group_merge of two encoded rows, or nothing if both are missing. */
void global_group_merge_rows(struct tc_slice left, struct tc_slice right, struct tc_buf *out);

#endif
