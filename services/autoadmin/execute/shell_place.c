/* Places new groups: their ids, key ranges and members are written to the catalog before any
 * replica is created. */
#include "../observe/shell_encryption.h"
#include "base/assert.h"
#include "core/plan/place.h"
#include "proto/bytes.h"
#include "proto/methods.h"
#include "rpc/unary.h"
#include "schema/schema.h"
#include "shell_create.h"
#include "shell_execute_private.h"

static tc_err create_replica(struct catalog *system, uint32_t node, const Tercet__Pb__Partition *p,
                             uint32_t replica_id, const char *table,
                             Tercet__Pb__EncryptionTarget *encryption) {
    struct tc_buf request = {0}, answer = {0};
    shell_create_pack(p, replica_id, table, encryption, &request);
    tc_err err = rpc_unary_wait(system->rpc, system->addrs[node], RPC_STORAGE_CREATE_REPLICA,
                                tc_buf_slice(&request), SHELL_CONTROL_DEADLINE_MS, &answer);
    tc_buf_deinit(&request);
    tc_buf_deinit(&answer);
    return err;
}

/* Fill in a group's members from `nodes`, with each node's current or last known store id. The
 * usable ones come first, rotated by `turn`. */
static void fill_members(const struct catalog *system, const struct shell_view *v,
                         const uint32_t *nodes, uint64_t turn, Tercet__Pb__Member *members) {
    const uint32_t last = PLAN_REPLICAS_PER_GROUP - 1;
    const struct plan_node *n = &v->snapshot.nodes[nodes[last]];
    const uint32_t usable = last + (n->alive && !n->full && !n->draining);
    for (uint32_t i = 0; i < PLAN_REPLICAS_PER_GROUP; i++) {
        const uint32_t node = nodes[i < usable ? (i + turn) % usable : i];
        const Tercet__Pb__NodeInfoReply *r = v->reports[node];
        const Tercet__Pb__DirectoryNode *d = r ? NULL : shell_view_recorded(v, system, node);
        TC_ASSERT(r != NULL || (i == last && d != NULL));
        tercet__pb__member__init(&members[i]);
        members[i].replica_id = i + 1;
        members[i].node = r ? r->node : d->node;
        members[i].zone = r ? r->zone : d->zone;
        members[i].addr = (char *)(uintptr_t)system->addrs[node];
        members[i].store_uuid = r ? r->store_uuid : d->store_uuid;
    }
}

static void fill_partition(Tercet__Pb__Partition *p, Tercet__Pb__Member *members,
                           Tercet__Pb__Member **list) {
    tercet__pb__partition__init(p);
    for (uint32_t i = 0; i < PLAN_REPLICAS_PER_GROUP; i++)
        list[i] = &members[i];
    p->members = list;
    p->n_members = PLAN_REPLICAS_PER_GROUP;
    p->epoch = 1;
}

tc_err shell_bootstrap(struct catalog *system, const struct shell_view *v,
                       const struct plan_action *a) {
    Tercet__Pb__Member members[PLAN_REPLICAS_PER_GROUP], *list[PLAN_REPLICAS_PER_GROUP];
    Tercet__Pb__Partition p;
    fill_members(system, v, a->nodes, 0, members);
    fill_partition(&p, members, list);
    p.group_id = SYSTEM_GID;
    p.table_id = SYSTEM_TABLE_ID;
    Tercet__Pb__EncryptionTarget target;
    const bool encrypts = shell_encryption_first_target(v, &target);
    for (uint32_t i = 0; i < PLAN_REPLICAS_PER_GROUP; i++) {
        tc_err err =
            create_replica(system, a->nodes[i], &p, i + 1, "system", encrypts ? &target : NULL);
        if (err == TC_EEXISTS && i == 0)
            /* Another autoadmin is bootstrapping; the next round continues with its group. */
            return TC_EBUSY;
        if (err != TC_EEXISTS)
            TC_TRY(err);
    }
    return TC_OK;
}

static void put_u64be(uint8_t bytes[8], uint64_t v) {
    for (int i = 0; i < 8; i++)
        bytes[i] = (uint8_t)(v >> (56 - 8 * i));
}

/* One action's placement of groups. */
struct placing {
    struct catalog *system;
    const struct shell_view *v;
    struct plan_placer *placer;
    uint32_t nodes[PLAN_REPLICAS_PER_GROUP]; /* of the group that is being placed */
    struct shell_table table;
    struct tc_arena arena; /* the new lists of group ids */
};

/* The partitions of a table or index: their number, ids and schema. */
struct run {
    uint64_t table_id; /* the group ids follow this id consecutively */
    uint32_t count;
    struct tc_buf schema;
};

/* Write the record of partition i, with its hash range and members, at epoch 1. The second member
 * usually becomes its first leader. */
static tc_err place_partition(const struct placing *g, const struct run *run, uint32_t i) {
    Tercet__Pb__Member members[PLAN_REPLICAS_PER_GROUP], *list[PLAN_REPLICAS_PER_GROUP];
    Tercet__Pb__Partition p;
    uint8_t start[8], end[8];
    char name[MODEL_NAME_BYTES];
    fill_members(g->system, g->v, g->nodes, run->table_id + i, members);
    fill_partition(&p, members, list);
    p.group_id = run->table_id + 1 + i;
    p.table_id = run->table_id;
    p.schema = proto_bytes(tc_buf_slice(&run->schema));
    if (i > 0) {
        put_u64be(start, plan_partition_start(i, run->count));
        p.start = (ProtobufCBinaryData){sizeof start, start};
    }
    if (i + 1 < run->count) {
        put_u64be(end, plan_partition_start(i + 1, run->count));
        p.end = (ProtobufCBinaryData){sizeof end, end};
    }
    return shell_write_record(g->system, SYSTEM_KIND_PARTITION, model_id_name(p.group_id, name), 1,
                              0, &p.base);
}

/* Write the next PLAN_PLACE_BATCH missing records of the table's groups, or of the groups of its
 * global index `x` if that is not NULL. The groups have their schema from the start. */
static tc_err place_batch(struct placing *g, const Tercet__Pb__IndexDescriptor *x) {
    const Tercet__Pb__TableDescriptor *d = &g->table.d;
    struct run run = {.table_id = x ? x->table_id : d->table_id,
                      .count = (uint32_t)(x ? x->n_group_ids : d->n_group_ids)};
    const uint32_t provisioned =
        model_provisioned_per_group(d, x ? x->rcu : d->rcu, x ? x->wcu : d->wcu, run.count);
    tc_err err = x ? schema_append_index(d, x, &run.schema) : schema_append_table(d, &run.schema);
    for (uint32_t i = 0, placed = 0; err == TC_OK && i < run.count && placed < PLAN_PLACE_BATCH;
         i++) {
        if (!plan_is_unplaced(&g->v->snapshot, run.table_id + 1 + i))
            continue;
        bool picked = plan_placer_pick(g->placer, g->nodes);
        TC_ASSERT(picked); /* the plan has found enough zones in the same snapshot */
        plan_placer_add(g->placer, g->nodes, provisioned);
        err = place_partition(g, &run, i);
        placed++;
    }
    tc_buf_deinit(&run.schema);
    return err;
}

/* The counter record's version is the next free id. After a round's first placement, it therefore
 * equals the first id of the next one. */
static uint64_t counter_version(const struct shell_view *v, const struct plan_action *a) {
    if (a->table_id != v->snapshot.next_id)
        return a->table_id;
    return v->counters.count ? v->counters.at[0].version : 0;
}

static tc_err reserve_ids(struct catalog *system, const struct shell_view *v,
                          const struct plan_action *a, uint64_t count) {
    return shell_write_record(system, SYSTEM_KIND_COUNTER, TC_SLICE_LIT("id"), a->table_id + count,
                              counter_version(v, a), NULL);
}

/* Return the ids of the `count` groups that follow table_id. */
static uint64_t *list_group_ids(struct placing *g, uint64_t table_id, uint32_t count) {
    uint64_t *ids = tc_arena_calloc(&g->arena, count, sizeof *ids);
    TC_ASSERT(ids != NULL);
    for (uint32_t i = 0; i < count; i++)
        ids[i] = table_id + 1 + i;
    return ids;
}

static void assign_index_ids(struct placing *g, Tercet__Pb__IndexDescriptor *x, uint64_t table_id,
                             uint32_t count) {
    x->table_id = table_id;
    x->group_ids = list_group_ids(g, table_id, count);
    x->n_group_ids = count;
}

/* Assign consecutive ids to the table and each global index, in the order in which the plan counted
 * them. Return the number of ids used. */
static uint64_t assign_ids(struct placing *g, const struct plan_action *a) {
    const struct plan_snapshot *s = &g->v->snapshot;
    const struct plan_table *t = &s->tables[a->table_index];
    Tercet__Pb__TableDescriptor *d = &g->table.d;
    uint64_t used = 1 + a->partition_count;
    d->table_id = a->table_id;
    d->group_ids = list_group_ids(g, a->table_id, a->partition_count);
    d->n_group_ids = a->partition_count;
    if (d->partitions_wanted > a->partition_count)
        d->partitions_wanted = a->partition_count; /* further partitions are created on demand */
    for (size_t i = 0; i < d->n_indexes; i++) {
        if (!d->indexes[i]->global)
            continue;
        uint32_t count = plan_partitions_allowed(s, plan_index_partition_count(&t->indexes[i]));
        assign_index_ids(g, d->indexes[i], a->table_id + used, count);
        used += 1 + count;
    }
    if ((d->n_indexes || d->n_captures) && d->schema_version == 0)
        d->schema_version = 1;
    return used;
}

/* Write the id counter first, then the first batch of partitions, then the table that refers to
 * them. A crash can then leave unreferenced records, but never reuse an id. */
static tc_err place_table(struct placing *g, const struct plan_action *a) {
    TC_TRY(reserve_ids(g->system, g->v, a, assign_ids(g, a)));
    TC_TRY(place_batch(g, NULL));
    for (size_t i = 0; i < g->table.d.n_indexes; i++)
        if (g->table.indexes[i].global)
            TC_TRY(place_batch(g, &g->table.indexes[i]));
    return shell_table_write(g->system, &g->table);
}

static tc_err place_index(struct placing *g, const struct plan_action *a) {
    Tercet__Pb__IndexDescriptor *x = &g->table.indexes[a->index_index];
    assign_index_ids(g, x, a->table_id, a->partition_count);
    TC_TRY(reserve_ids(g->system, g->v, a, 1 + (uint64_t)a->partition_count));
    TC_TRY(place_batch(g, x));
    return shell_table_write(g->system, &g->table);
}

/* Nothing is split or merged before it is ACTIVE, so a group's id still gives its range. */
static tc_err place_more(struct placing *g, const struct plan_action *a) {
    for (size_t i = 0; i < g->table.d.n_indexes; i++)
        if (g->table.indexes[i].table_id == a->table_id)
            return place_batch(g, &g->table.indexes[i]);
    return place_batch(g, NULL);
}

void shell_placer_init(struct plan_placer *placer, const struct shell_view *v,
                       const struct plan_out *plan) {
    plan_placer_init(placer, &v->snapshot);
    for (const struct plan_action *a = plan->actions; a < plan->actions + plan->count; a++) {
        size_t at;
        if (a->type == PLAN_CREATE_REPLICA && shell_view_partition(v, a->group_id, &at))
            plan_placer_expect(placer, a->node_index,
                               model_provisioned(v->model, v->partitions[at]->table_id));
    }
}

tc_err shell_place(struct catalog *system, const struct shell_view *v, struct plan_placer *placer,
                   const struct plan_action *a) {
    struct placing g = {.system = system, .v = v, .placer = placer};
    TC_TRY(shell_table_copy(v, a->table_index, &g.table));
    plan_placer_select(placer, a->table_id);
    tc_err err = a->type == PLAN_PLACE         ? place_table(&g, a)
                 : a->type == PLAN_PLACE_INDEX ? place_index(&g, a)
                                               : place_more(&g, a);
    tc_arena_deinit(&g.arena);
    return err;
}
