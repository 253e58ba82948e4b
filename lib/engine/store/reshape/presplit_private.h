/* The state of a presplit, shared by presplit.c and presplit_members.c. */
#ifndef TC_ENGINE_STORE_RESHAPE_PRESPLIT_PRIVATE_H
#define TC_ENGINE_STORE_RESHAPE_PRESPLIT_PRIVATE_H

#include "engine/store/reshape/presplit.h"

enum presplit_state {
    PRESPLIT_AWAITING_CHECKPOINT,
    PRESPLIT_COPYING,   /* the worker is copying the halves */
    PRESPLIT_FOLLOWING, /* replaying the backlog, then mirroring each change */
};

struct half {
    uint64_t group_id;
    struct lsm *tree; /* NULL before the copy ends and after the handover */
    struct store_aux aux;
    struct lsm_checkpoint *saving;
    struct replica *child; /* the child that waits for this half */
    bool given;
};

struct member {
    uint32_t replica_id;
    uint64_t sent_ns;
    bool responded; /* the member is ready, or never will be */
    bool ready;
};

struct store_presplit {
    struct store *store;
    struct replica *r;
    bool ending; /* freed when its jobs end; they may still write its files */
    enum presplit_state state;
    struct half halves[2];
    struct tc_buf key;     /* first key of the right half */
    struct tc_buf changed; /* length-prefixed keys changed since the checkpoint */
    size_t replayed;       /* bytes of `changed` that were replayed */
    uint64_t from_index;
    uint64_t wanted_ns;
    size_t jobs;
    bool global;
    struct member members[QUORUM_MEMBERS_MAX]; /* used by the leader only */
    uint64_t majority_ns;
};

#endif
