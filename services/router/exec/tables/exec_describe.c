/* DescribeTable, and the table description that other operations return. */
#include "router/exec/indexes/exec_table_index.h"
#include "router/exec/replicas/exec_replica_view.h"
#include "router/exec/streams/exec_settle.h"

static void add_keys(const Tercet__Pb__TableDescriptor *d, struct api_table_description *t) {
    t->key_count = d->n_keys < 2 ? d->n_keys : 2;
    for (size_t i = 0; i < t->key_count; i++)
        t->keys[i] =
            (struct api_table_key){proto_slice(d->keys[i]->name), tc_slice_str(d->keys[i]->type)};
}

static void add_throughput(const Tercet__Pb__TableDescriptor *d, uint64_t now_ms,
                           struct api_table_description *t) {
    t->on_demand = exec__is_on_demand(d);
    t->on_demand_switch_ms = d->on_demand_switch_ms;
    t->read_units = d->rcu;
    t->write_units = d->wcu;
    t->last_increase_ms = d->last_increase_ms;
    t->last_decrease_ms = d->last_decrease_ms;
    t->decreases_today = exec__decreases_today(d->last_decrease_ms, d->decreases_today, now_ms);
    t->max_read_units = (int64_t)d->max_read_units;
    t->max_write_units = (int64_t)d->max_write_units;
    struct exec_warm warm = exec__warm_now(d);
    t->warm_read_units = warm.read_units;
    t->warm_write_units = warm.write_units;
    t->warm_growing = warm.growing;
}

/* RestoreSummary is reported only while the restore is in progress. The autoadmin of release
 * 1bad699 activates a table before its items are loaded. */
static void add_source(const Tercet__Pb__TableDescriptor *d, struct api_table_description *t) {
    const Tercet__Pb__TableSource *s = d->source;
    if (s == NULL || s->kind == TERCET__PB__SOURCE_KIND__SOURCE_IMPORT)
        return;
    const bool is_active_early = d->status == TERCET__PB__TABLE_STATUS__TABLE_ACTIVE &&
                                 s->state == TERCET__PB__SOURCE_STATE__SOURCE_FILLING;
    if (d->status != TERCET__PB__TABLE_STATUS__TABLE_CREATING && !is_active_early)
        return;
    t->restored_table = tc_slice_str(s->table);
    t->restored_backup = tc_slice_str(s->record);
    t->restored_ms = s->at_ms;
}

struct api_table_description exec__description(struct exec_op *op,
                                               const Tercet__Pb__TableDescriptor *d,
                                               const Tercet__Pb__TableCount *count) {
    struct api_table_description t = {
        .name = tc_slice_str(d->name),
        .region = op->req->region,
        .uuid = tc_slice_str(d->uuid),
        .status = (enum api_table_status)exec__local_status(d),
        .created_ms = d->created_ms,
        .kms_key = tc_slice_str(d->kms_key_arn),
        .item_count = count ? count->items : 0,
        .size_bytes = count ? count->bytes : 0,
    };
    for (size_t i = 0; i < SCHEMA_SETTING_COUNT; i++)
        t.settings[i] = schema_setting_get(&schema_simple_settings[i], d);
    add_source(d, &t);
    add_keys(d, &t);
    exec__describe_table_stream(d, &t);
    add_throughput(d, exec_wall_ms(op->exec), &t);
    exec__describe_indexes(op, d, count, &t);
    exec__describe_replicas(d, op->req->arena, &t);
    return t;
}

static void respond_with_description(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                     const Tercet__Pb__TableCount *count) {
    struct api_table_description t = exec__description(op, d, count);
    exec__settle_in_background(op->exec, d);
    api_write_table(op->req->out, "Table", &t);
    exec__complete(op);
}

void exec__describe_table(struct exec_op *op) {
    const struct api_table_only *in = op->req->input;
    exec__table_describe(op, in->table_name, respond_with_description, /* waits= */ true);
}
