/* The checker of a complete run. replay.c replays the archived logs of a root group and its
 * descendants, and records each key's value at each index. history.c compares the clients'
 * responses with that record. */
#ifndef TC_SIM_STORE_CHECKER_H
#define TC_SIM_STORE_CHECKER_H

#include "sim/store/world.h"

struct version {
    uint64_t index;
    uint64_t stamp; /* 0: the item does not exist from this index on */
    uint64_t count;
    uint64_t due_s; /* expiry time; 0: never */
};

struct versions {
    struct version *at; /* by ascending index; at[0] is the initial state, with no item */
    size_t count;
};

struct checker {
    struct world *w;
    uint32_t group; /* the root */
    uint32_t part;  /* the group whose log is being replayed */
    struct versions keys[WORLD_KEYS_MAX];
    uint64_t hlc_ns; /* hybrid time of the newest entry */
};

const struct version *checker_newest(const struct checker *j, uint32_t key);
void checker_add_version(struct checker *j, uint32_t key, struct version v);
/* Replay the root group and its descendants, parents first. An invalid entry fails the run. */
void checker_replay(struct checker *j);

#endif
