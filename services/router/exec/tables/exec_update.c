/* UpdateTable. */
#include "router/exec/indexes/exec_table_index.h"
#include "router/exec/replicas/exec_replica_view.h"
#include "router/exec/streams/exec_settle.h"
#include "router/exec/tables/exec_encryption.h"

static bool is_either_set(const struct api_integer *a, const struct api_integer *b) {
    return a->set || b->set;
}

static bool has_maxima(const struct api_update_table *in) {
    return in->on_demand &&
           is_either_set(&in->on_demand->max_read_units, &in->on_demand->max_write_units);
}

static bool has_warm(const struct api_update_table *in) {
    return in->warm && is_either_set(&in->warm->read_units, &in->warm->write_units);
}

static const char *index_updated(const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_indexes; i++)
        if (d->indexes[i]->status == TERCET__PB__TABLE_STATUS__TABLE_UPDATING)
            return d->indexes[i]->name;
    return NULL;
}

/* Reject a change while another is in progress. Warm throughput and some simple settings can be
 * changed even while the table is UPDATING. */
static enum api_error refuse_busy(struct exec_op *op, const struct api_update_table *in,
                                  const Tercet__Pb__TableDescriptor *d) {
    const struct schema_setting *setting = api_updated_setting(in);
    bool updating = exec__local_status(d) == TERCET__PB__TABLE_STATUS__TABLE_UPDATING;
    if (updating && ((setting && !setting->sets_updating) || has_warm(in)))
        return API_OK;
    if (updating && exec__deletes_new_index(in, d))
        return API_OK;
    if (updating && (in->billing_mode || in->throughput))
        return exec__reject(&op->diag, API_RESOURCE_IN_USE,
                            "Attempt to change a resource which is still in use: Table IOPS are "
                            "currently being updated. Table: %s",
                            d->name);
    const char *index = in->index_updates.count ? index_updated(d) : NULL;
    if (updating && index)
        return exec__reject(&op->diag, API_RESOURCE_IN_USE,
                            "Attempt to change a resource which is still in use: Index is being "
                            "updated.  Table: %s Index: %s",
                            d->name, index);
    const enum api_error error = updating ? exec__check_vector_overlap(&op->diag, in, d) : API_OK;
    return error ? error : exec__require_active(op, d);
}

static enum api_error apply_settings(const struct exec_settings *c,
                                     const struct api_update_table *in,
                                     Tercet__Pb__TableDescriptor *d) {
    enum api_error error = exec__set_billing(c, in, d);
    if (error == API_OK && has_maxima(in))
        error = exec__set_maxima(c, in->on_demand, d);
    if (error == API_OK && has_warm(in))
        error = exec__set_warm(c, in->warm, d);
    if (error == API_OK && in->sse)
        error = exec__change_encryption(c, in->sse, d);
    for (size_t i = 0; error == API_OK && i < SCHEMA_SETTING_COUNT; i++)
        if (in->settings[i])
            error = exec__set_simple_setting(c, &schema_simple_settings[i], in->settings[i], d);
    if (error == API_OK)
        error = exec__change_indexes(c, in, d);
    if (error == API_OK && in->stream)
        error = exec__set_stream(c, in->stream, d);
    return error;
}

static enum api_error set_disassociation_protection(struct exec_op *op, bool enabled,
                                                    Tercet__Pb__TableDescriptor *d) {
    if (exec__own_member(d) == NULL)
        return exec__reject(&op->diag, API_VALIDATION,
                            EXEC_INVALID_VALUES "DisassociationProtectionEnabled can only be "
                                                "specified for a replica of a global table");
    d->global->may_disassociate = !enabled;
    return API_OK;
}

static enum api_error apply_table_update(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    const struct api_update_table *in = op->req->input;
    const struct schema_setting *setting = api_updated_setting(in);
    struct exec_settings c = exec__settings(op);
    enum api_error error = refuse_busy(op, in, d);
    if (error == API_OK && in->disassociation_protection != API_UNSET)
        return set_disassociation_protection(op, in->disassociation_protection == API_TRUE, d);
    if (error == API_OK)
        error = apply_settings(&c, in, d);
    /* Only these changes need work by autoadmin. A stream has its own state. */
    if (error == API_OK &&
        (in->billing_mode || in->throughput || (setting && setting->sets_updating) ||
         in->index_updates.count || in->vector_updates.count))
        d->status = TERCET__PB__TABLE_STATUS__TABLE_UPDATING;
    const bool is_local = setting && setting->scope == SCHEMA_ONE_REGION;
    return error || is_local ? error : exec__change_synchronize(op);
}

static void show_old_index_throughput(const struct api_table_description *old,
                                      struct api_index_description *x) {
    for (size_t i = 0; i < old->index_count; i++) {
        if (!tc_slice_eq(old->indexes[i].name, x->name))
            continue;
        x->read_units = old->indexes[i].read_units;
        x->write_units = old->indexes[i].write_units;
        x->decreases_today = old->indexes[i].decreases_today;
    }
}

/* DynamoDB responds with the provisioned throughput from before the request, unless the billing
 * mode changes. In test mode, the change is complete. */
static void show_old_throughput(struct exec_op *op, struct api_table_description *t) {
    const struct api_update_table *in = op->req->input;
    struct api_table_description old = exec__description(op, exec__change_previous(op), NULL);
    if (old.on_demand || t->on_demand || op->exec->is_test)
        return;
    if (in->throughput) {
        t->read_units = old.read_units;
        t->write_units = old.write_units;
        t->decreases_today = old.decreases_today;
        t->warm_read_units = old.warm_read_units;
        t->warm_write_units = old.warm_write_units;
    }
    /* The cast is safe: the array was allocated for this description. */
    for (size_t i = 0; i < t->index_count; i++)
        show_old_index_throughput(&old, (struct api_index_description *)(uintptr_t)&t->indexes[i]);
}

/* The response echoes -1 for a maximum that this request removed. */
static void respond_updated(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    const struct api_update_table *in = op->req->input;
    struct api_table_description t = exec__description(op, d, exec__change_count(op));
    show_old_throughput(op, &t);
    if (in->on_demand && in->on_demand->max_read_units.set)
        t.max_read_units = in->on_demand->max_read_units.value;
    if (in->on_demand && in->on_demand->max_write_units.set)
        t.max_write_units = in->on_demand->max_write_units.value;
    api_write_table(op->req->out, "TableDescription", &t);
}

static bool affects_quota(const struct exec_op *op) {
    const struct api_update_table *in = op->req->input;
    return in->throughput != NULL || in->index_updates.count > 0;
}

static void check_and_write(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    const struct api_update_table *in = op->req->input;
    (void)d;
    if (exec__enables_stream(in->stream))
        exec__require_streams(op, exec__change_write);
    else
        exec__require_encryption(op, in->sse, exec__change_write);
}

static void update_table(struct exec_op *op) {
    const struct api_update_table *in = op->req->input;
    if (in->replica_updates.count > 0) {
        exec__update_replicas(op);
        return;
    }
    exec__table_change(op, &(struct exec_change){.table_name = in->table_name,
                                                 .apply = apply_table_update,
                                                 .counts = affects_quota,
                                                 .before = check_and_write,
                                                 .counted = true,
                                                 .settles = in->stream != NULL,
                                                 .settle_wait_ms = EXEC_SETTLE_WAIT_MS,
                                                 .respond = respond_updated});
}

void exec__update_table(struct exec_op *op) {
    const struct api_update_table *in = op->req->input;
    exec__require_vectors(op, &in->vector_updates, update_table);
}
