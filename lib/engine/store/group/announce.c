/* Pushes to memds the partitions that this node leads or that have no leader, and the tables. */
#include "engine/store/cluster/clock.h"
#include "engine/store/group/group.h"
#include "engine/store/group/seal.h"
#include "engine/store/group/tables.h"
#include "engine/store/replica/replica.h"

enum {
    PUSH_PARTITIONS_MAX = 64,
};

/* ---- one group */

Tercet__Pb__Partition *store__group_partition(struct replica *r) {
    Tercet__Pb__Partition *p = r->desc->partition;
    p->leader_replica_id = r->status.leader;
    if (r->status.leader != 0)
        p->leader_round = paxos_ballot_round(r->status.ballot);
    return p;
}

bool store__group_announces(const struct replica *r) {
    return store__group_leads(r) && !r->group.seal;
}

/* Related changes go into one push: the sibling after a split, and the removal of the right
 * group after a merge. */
void store__group_announce(struct replica *r) {
    if (!store__group_announces(r))
        return;
    Tercet__Pb__Partition *partitions[2] = {store__group_partition(r)};
    struct replica *twin = store__split_sibling(r);
    Tercet__Pb__PushRequest push = TERCET__PB__PUSH_REQUEST__INIT;
    push.partitions = partitions;
    push.n_partitions = 1;
    if (twin)
        partitions[push.n_partitions++] = store__group_partition(twin);
    struct replica *right =
        r->desc->right_group_id ? store__find(r->store, r->desc->right_group_id) : NULL;
    if (right) {
        push.removed_group_ids = &right->group_id;
        push.removed = &right->desc->partition;
        push.n_removed_group_ids = push.n_removed = 1;
    }
    store__push(r->store, &push);
}

/* ---- all groups */

static void push_partition_batch(struct store *s, Tercet__Pb__Partition **partitions,
                                 size_t count) {
    Tercet__Pb__PushRequest request = TERCET__PB__PUSH_REQUEST__INIT;
    request.partitions = partitions;
    request.n_partitions = count;
    if (count > 0)
        store__push(s, &request);
}

/* After a cluster restart, memds knows only the groups that have had a leader since. No request
 * could reach the others, and requests are what prioritizes an election (schedule/election.h).
 * Every member therefore pushes a leaderless group, with round 0 so that any push from a leader
 * wins. */
static bool is_leaderless(const struct replica *r) {
    return r->paxos && !r->group.seal && r->status.role == PAXOS_FOLLOWER && r->status.leader == 0;
}

/* Visit the next `replicas` replicas and push those that lead or have no leader, in batches. */
static void push_partitions(struct store *s, size_t replicas) {
    Tercet__Pb__Partition *told[PUSH_PARTITIONS_MAX], leaderless[PUSH_PARTITIONS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < replicas; i++) {
        struct replica *r = s->replicas[s->group.push_at++ % s->replica_count];
        bool led = store__group_announces(r);
        if (!led && !is_leaderless(r))
            continue;
        if (led && (r->desc->parent_group_id || r->desc->right_group_id)) {
            store__group_announce(r); /* includes the related partitions */
            continue;
        }
        told[count] = store__group_partition(r);
        if (!led) {
            leaderless[count] = *told[count];
            leaderless[count].leader_round = 0;
            told[count] = &leaderless[count];
        }
        if (++count == PUSH_PARTITIONS_MAX) {
            push_partition_batch(s, told, count);
            count = 0;
        }
    }
    push_partition_batch(s, told, count);
}

void store_push_all(struct store *s) {
    push_partitions(s, s->replica_count);
    tc_buf_clear(&s->group.tables_at);
    store__tables_push(store__find(s, STORE_SYSTEM_GID), SIZE_MAX);
}

void store_push_some(struct store *s) {
    size_t count = s->replica_count < STORE_PUSH_COUNT ? s->replica_count : STORE_PUSH_COUNT;
    push_partitions(s, count);
    store__tables_push(store__find(s, STORE_SYSTEM_GID), STORE_PUSH_TABLES);
}
