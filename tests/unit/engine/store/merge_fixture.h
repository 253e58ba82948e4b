/* Access to any group of a test cluster, for tests that split and merge. */
#ifndef TEST_STORE_MERGE_FIXTURE_H
#define TEST_STORE_MERGE_FIXTURE_H

#include "cluster.h"

Tercet__Pb__ReplicaInfo *replica_of(Tercet__Pb__NodeInfoReply *info, uint64_t group_id);
/* Return the node that leads the group, or -1 if there is none. */
int leader_of(struct cluster *c, uint64_t group_id);
bool state_is(struct cluster *c, int n, uint64_t group_id, const char *state);
uint64_t items_of(struct cluster *c, int n, uint64_t group_id);
void put_in_group(struct cluster *c, int n, uint64_t group_id, int k);

#endif
