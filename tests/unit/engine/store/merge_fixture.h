/* Splits and merges on a test cluster, and access to any of its groups. */
#ifndef TEST_STORE_MERGE_FIXTURE_H
#define TEST_STORE_MERGE_FIXTURE_H

#include "cluster.h"

/* GID is split into LEFT and RIGHT, which are merged into MERGED. */
enum {
    LEFT = 20,
    RIGHT = 21,
    MERGED = 22,
    PATIENCE = 400, /* steps */
    STEP_MS = 50,
};

Tercet__Pb__ReplicaInfo *replica_of(Tercet__Pb__NodeInfoReply *info, uint64_t group_id);
/* Return the node that leads the group, or -1 if there is none. */
int leader_of(struct cluster *c, uint64_t group_id);
bool state_is(struct cluster *c, int n, uint64_t group_id, const char *state);
uint64_t items_of(struct cluster *c, int n, uint64_t group_id);
void put_in_group(struct cluster *c, int n, uint64_t group_id, int k);

/* With `ahead`, only prepare the two halves, as a leader requests of its members. */
tc_err request_split(struct cluster *c, int n, bool ahead);
tc_err request_seal(struct cluster *c, int n, uint64_t left, uint64_t merged,
                    Tercet__Pb__SealState *ret_state);
tc_err request_merge(struct cluster *c, int n, uint64_t right, uint64_t merged,
                     Tercet__Pb__MergeState *ret_state);

/* Repeat the request until it has completed, or fail the test. */
void wait_split(struct cluster *c);
void wait_sealed(struct cluster *c);
void wait_merged(struct cluster *c);
void wait_state(struct cluster *c, int n, uint64_t group_id, const char *state);

#endif
