/* Converts catalog records into the planner's structures. */
#include "proto/bytes.h"

#include "base/minmax.h"
#include "core/index/final.h"
#include "env/posix/posix.h"
#include "proto/arena.h"
#include "schema/schema.h"
#include "shell_observe_private.h"

enum {
    DISCOVERY_MS = 120000, /* twice the longest --node-interval-ms */
};

static struct plan_index index_of(const Tercet__Pb__IndexDescriptor *x) {
    return (struct plan_index){.id = x->id,
                               .global = x->global,
                               .table_id = x->table_id,
                               .status = (enum plan_status)x->status,
                               .backfilling = x->backfilling,
                               .rcu = max_u64(x->rcu, x->warm_read_units),
                               .wcu = max_u64(x->wcu, x->warm_write_units),
                               .partitions_wanted = x->partitions_wanted,
                               .group_ids = x->group_ids,
                               .group_id_count = (uint32_t)x->n_group_ids};
}

/* An unknown state comes from a newer version. Treat it as still filling, so that this version does
 * not end it. */
static enum plan_source source_of(const Tercet__Pb__TableDescriptor *d) {
    if (d->source == NULL)
        return PLAN_SOURCE_NONE;
    return d->source->state == TERCET__PB__SOURCE_STATE__SOURCE_FILLED   ? PLAN_SOURCE_FILLED
           : d->source->state == TERCET__PB__SOURCE_STATE__SOURCE_FAILED ? PLAN_SOURCE_FAILED
                                                                         : PLAN_SOURCE_FILLING;
}

/* If the record cannot be expressed as a schema, return an empty one, which leaves the table's
 * groups unchanged. */
static struct tc_slice schema_of(struct shell_view *v, const Tercet__Pb__TableDescriptor *d) {
    struct tc_buf bytes = {0};
    if (schema_append_table(d, &bytes) != TC_OK)
        tc_buf_clear(&bytes);
    uint8_t *copy = shell_view_alloc(v, bytes.len, 1);
    struct tc_slice schema = tc_slice(copy, bytes.len);
    if (bytes.len)
        memcpy(copy, bytes.data, bytes.len);
    tc_buf_deinit(&bytes);
    return schema;
}

static struct plan_table table_of(struct shell_view *v, struct tc_slice name,
                                  const Tercet__Pb__TableDescriptor *d) {
    struct plan_index *indexes = NULL;
    if (d->n_indexes)
        indexes = shell_view_alloc(v, d->n_indexes, sizeof *indexes);
    for (size_t i = 0; i < d->n_indexes; i++)
        indexes[i] = index_of(d->indexes[i]);
    return (struct plan_table){.name = name,
                               .table_id = d->table_id,
                               .status = (enum plan_status)d->status,
                               .source = source_of(d),
                               .on_demand =
                                   d->billing == TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND,
                               .rcu = d->rcu,
                               .wcu = d->wcu,
                               .restorable = d->recovery,
                               .archived = d->archived,
                               .has_captures = d->n_captures > 0,
                               .partitions_wanted = d->partitions_wanted,
                               .group_ids = d->group_ids,
                               .group_id_count = (uint32_t)d->n_group_ids,
                               .indexes = indexes,
                               .index_count = (uint32_t)d->n_indexes,
                               .schema = schema_of(v, d),
                               .schema_version = d->schema_version};
}

/* The model has already unpacked each record once. */
void shell_view_add_tables(struct shell_view *v) {
    size_t count = v->table_records.count = v->focus.table_count;
    struct plan_table *tables = shell_view_alloc(v, count, sizeof *tables);
    v->table_records.at = shell_view_alloc(v, count, sizeof *v->table_records.at);
    v->descriptors = shell_view_alloc(v, count, sizeof(void *));
    for (size_t i = 0; i < count; i++) {
        const struct model_table *t = v->focus.tables[i].table;
        const struct system_record *r = t->record;
        v->table_records.at[i] = *r;
        v->descriptors[i] =
            proto_arena_unpack(&v->arena, &tercet__pb__table_descriptor__descriptor, r->data);
        if (t->deleting)
            v->descriptors[i]->schema_version =
                index_final_version(v->descriptors[i]->schema_version);
        tables[i] = table_of(v, r->name, v->descriptors[i]);
        tables[i].enabling = t->enabling;
        tables[i].unmergeable = (const void *)t->shards.unmergeable.data;
        tables[i].unmergeable_count = (uint32_t)(t->shards.unmergeable.len / sizeof(uint64_t));
        tables[i].partial = !v->focus.tables[i].whole;
    }
    v->snapshot.tables = v->tables = tables;
    v->snapshot.table_count = (uint32_t)count;
}

static void add_range(const Tercet__Pb__Partition *p, struct plan_partition *out) {
    out->start = proto_slice(p->start);
    out->end = proto_slice(p->end);
    out->first_hash = shell_view_hash(p->start);
    out->last_hash = p->end.len == 0 ? UINT64_MAX : shell_view_hash(p->end);
    /* An end key of up to eight bytes is the first key of its hash, so that hash is not in the
     * range. */
    if (p->end.len > 0 && p->end.len <= 8 && out->last_hash > 0)
        out->last_hash--;
}

static struct plan_partition partition_of(const Tercet__Pb__Partition *p) {
    struct plan_partition plan = {
        .group_id = p->group_id, .table_id = p->table_id, .epoch = p->epoch};
    add_range(p, &plan);
    for (size_t m = 0; m < p->n_members && m < PLAN_REPLICAS_PER_GROUP; m++) {
        plan.nodes[m] = tc_slice_str(p->members[m]->node);
        plan.stores[m] = proto_slice(p->members[m]->store_uuid);
        plan.replica_ids[m] = p->members[m]->replica_id;
    }
    return plan;
}

void shell_view_add_partitions(struct shell_view *v) {
    size_t most = v->focus.group_count, count = 0;
    struct plan_partition *plans = shell_view_alloc(v, most, sizeof *plans);
    struct system_record *records = shell_view_alloc(v, most, sizeof *records);
    v->partitions = shell_view_alloc(v, most, sizeof(void *));
    for (size_t i = 0; i < most; i++) {
        const struct model_group *g = v->focus.groups[i];
        if (g->record == NULL)
            continue;
        records[count].name = model_id_name(g->id, shell_view_alloc(v, MODEL_NAME_BYTES, 1));
        v->partitions[count] = model_placement(v->model, g, &v->arena, &records[count].version);
        plans[count] = partition_of(v->partitions[count]);
        count++;
    }
    v->partition_records = (struct catalog_records){.at = records, .count = count};
    v->snapshot.partitions = plans;
    v->snapshot.partition_count = (uint32_t)count;
}

/* The time comes from the clock of another machine, which may be ahead. */
static bool is_recent(uint64_t asked_ms) {
    const uint64_t now_ms = posix_wall_ms();
    return (now_ms > asked_ms ? now_ms - asked_ms : asked_ms - now_ms) < DISCOVERY_MS;
}

/* A move request that cannot be unpacked gets no nodes, so the plan drops it. */
void shell_view_add_orders(struct shell_view *v) {
    struct plan_order *orders = shell_view_alloc(v, v->order_records.count, sizeof *orders);
    for (size_t i = 0; i < v->order_records.count; i++) {
        const struct system_record *r = &v->order_records.at[i];
        Tercet__Pb__MoveOrder *o = tercet__pb__move_order__unpack(NULL, r->data.len, r->data.data);
        orders[i] = (struct plan_order){.from = PLAN_NODE_NONE, .to = PLAN_NODE_NONE};
        if (o == NULL)
            continue;
        orders[i] =
            (struct plan_order){o->group_id, shell_view_node(v, o->from), shell_view_node(v, o->to),
                                is_recent(o->asked_ms), o->asked_ms == 0};
        tercet__pb__move_order__free_unpacked(o, NULL);
    }
    v->snapshot.orders = orders;
    v->snapshot.order_count = (uint32_t)v->order_records.count;
}

/* The record's name is the table id in decimal. An invalid name gives id 0, which no table has. */
void shell_view_add_dropped(struct shell_view *v) {
    uint64_t *ids = shell_view_alloc(v, v->dropped_records.count, sizeof *ids);
    for (size_t i = 0; i < v->dropped_records.count; i++)
        ids[i] = model_name_id(v->dropped_records.at[i].name);
    v->snapshot.dropped_ids = ids;
    v->snapshot.dropped_count = (uint32_t)v->dropped_records.count;
}
