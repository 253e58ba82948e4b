/* The progress of a table's new global indexes. The item counts leave out the partitions whose
 * leader did not respond. */
#include "list.h"

#include "base/map.h"
#include "descriptor.h"
#include "replicas.h"
#include "schema/backfill.h"

/* A deposed leader may still report itself as the leader, so the highest round counts. */
static void add_leaders(struct tc_map *leaders, const Tercet__Pb__NodeInfoReply *reply) {
    for (size_t i = 0; i < reply->n_replicas; i++) {
        Tercet__Pb__ReplicaInfo *r = reply->replicas[i];
        if (r->partition == NULL || r->role != TERCET__PB__REPLICA_ROLE__REPLICA_LEADER)
            continue;
        const struct tc_slice key = tc_map_u64_key(&r->partition->group_id);
        const Tercet__Pb__ReplicaInfo *known = tc_map_get(leaders, key);
        if (known == NULL || known->partition->leader_round < r->partition->leader_round)
            tc_map_put(leaders, key, r);
    }
}

static void find_leaders(struct view *v, const Tercet__Pb__TableDescriptor *d,
                         struct tc_map *leaders) {
    Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
    request.group_ids = d->group_ids;
    request.n_group_ids = d->n_group_ids;
    const struct roster_members stores = replicas_request(v, &request);
    for (size_t i = 0; i < stores.count; i++)
        if (stores.at[i].reply)
            add_leaders(leaders, stores.at[i].reply);
}

static void emit_backfill(const Tercet__Pb__TableDescriptor *d,
                          const Tercet__Pb__IndexDescriptor *index, const struct tc_map *leaders) {
    struct schema_backfill sum = {0};
    size_t leaderless = 0;
    for (size_t i = 0; i < d->n_group_ids; i++) {
        const Tercet__Pb__ReplicaInfo *leader =
            tc_map_get(leaders, tc_map_u64_key(&d->group_ids[i]));
        if (leader)
            schema_backfill_add(&sum, leader, index->id);
        else
            leaderless++;
    }
    emit_object(NULL);
    emit_text("index", index->name);
    emit_uint("items", sum.items);
    emit_uint("itemsDone", sum.items_done);
    emit_uint("partitions", d->n_group_ids);
    emit_uint("partitionsDone", sum.partitions_done);
    emit_uint("leaderless", leaderless);
    emit_end();
}

static bool is_backfilling(const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_indexes; i++)
        if (d->indexes[i]->backfilling)
            return true;
    return false;
}

tc_err view_backfills(struct view *v) {
    Tercet__Pb__TableDescriptor *d = NULL;
    TC_TRY(descriptor_read(v, &d));
    struct tc_map leaders = {0};
    if (d->n_group_ids > 0 && is_backfilling(d))
        find_leaders(v, d, &leaders);
    emit_array(NULL);
    for (size_t i = 0; i < d->n_indexes; i++)
        if (d->indexes[i]->backfilling)
            emit_backfill(d, d->indexes[i], &leaders);
    emit_end();
    tc_map_deinit(&leaders);
    return TC_OK;
}
