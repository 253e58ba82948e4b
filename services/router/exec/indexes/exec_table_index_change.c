/* Applies UpdateTable's changes of global and vector indexes to a table record. */
#include "core/index/index.h"
#include "router/exec/indexes/exec_table_index.h"

#include <inttypes.h>

static enum api_error check_room(const struct exec_settings *c, const struct api_index *requested,
                                 const Tercet__Pb__TableDescriptor *d) {
    size_t globals = 0, projected = requested->projection->attributes.count;
    for (size_t i = 0; i < d->n_indexes; i++) {
        globals += schema_is_gsi(d->indexes[i]);
        projected += d->indexes[i]->n_attributes;
    }
    if (globals >= INDEX_GLOBAL_MAX && requested->vector == NULL)
        return exec__reject(c->diag, API_LIMIT_EXCEEDED,
                            "GlobalSecondaryIndex count exceeds the per-table limit of 20");
    if (projected > INDEX_ATTRIBUTES_MAX)
        return exec__reject(c->diag, API_VALIDATION,
                            EXEC_INVALID_VALUES
                            "The number of projected attributes over all indexes "
                            "exceeds the per-table limit of 100");
    return API_OK;
}

static enum api_error check_mode(const struct exec_settings *c, const struct api_index *requested,
                                 bool on_demand) {
    if (on_demand && requested->throughput)
        return exec__reject(c->diag, API_VALIDATION,
                            EXEC_INVALID_VALUES
                            "ProvisionedThroughput should not be specified for index: %.*s when "
                            "BillingMode is PAY_PER_REQUEST",
                            TC_SLICE_ARGS(requested->name));
    if (!on_demand && requested->throughput == NULL)
        return exec__reject(c->diag, API_VALIDATION,
                            EXEC_INVALID_VALUES
                            "Both ReadCapacityUnits and WriteCapacityUnits must be specified for "
                            "index: %.*s",
                            TC_SLICE_ARGS(requested->name));
    return API_OK;
}

static enum api_error create_index(const struct exec_settings *c, const struct api_update_table *in,
                                   const struct api_index *requested,
                                   Tercet__Pb__TableDescriptor *d) {
    if (schema_find_index(d, requested->name))
        return exec__reject(c->diag, API_VALIDATION,
                            "Attempting to create an index which already exists");
    enum api_error error = requested->vector ? exec__check_new_vector(c, requested, d)
                                             : check_mode(c, requested, exec__is_on_demand(d));
    if (error == API_OK)
        error = exec__check_scalar_elements(c, requested, &in->attribute_definitions, d);
    if (error == API_OK)
        error = check_room(c, requested, d);
    return error ? error
                 : exec__index_add(c, requested, /* global= */ true, &in->attribute_definitions, d);
}

static enum api_error refuse_absent(const struct exec_settings *c, struct tc_slice name,
                                    const Tercet__Pb__TableDescriptor *d) {
    return exec__reject(c->diag, API_RESOURCE_NOT_FOUND,
                        "Requested resource not found: Index %.*s for table %s",
                        TC_SLICE_ARGS(name), d->name);
}

static enum api_error delete_index(const struct exec_settings *c, struct tc_slice name,
                                   enum api_index_kind kind, Tercet__Pb__TableDescriptor *d) {
    Tercet__Pb__IndexDescriptor *x = schema_find_index(d, name);
    if (x == NULL || exec__index_kind(x) != kind)
        return refuse_absent(c, name, d);
    if (x->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING)
        schema_delete_index(d, x);
    return API_OK;
}

static enum api_error refuse_same(const struct exec_settings *c,
                                  const Tercet__Pb__IndexDescriptor *x) {
    return exec__reject(c->diag, API_VALIDATION,
                        "The provisioned throughput for the index %s will not change. The "
                        "requested value equals the current value. Current ReadCapacityUnits "
                        "provisioned for the index: %" PRIu64
                        ". Requested ReadCapacityUnits: %" PRIu64
                        ". Current WriteCapacityUnits provisioned for the index: %" PRIu64
                        ". Requested WriteCapacityUnits: %" PRIu64 ". " EXEC_MORE_LIMITS,
                        x->name, x->rcu, x->rcu, x->wcu, x->wcu);
}

static enum api_error change_units(const struct exec_settings *c,
                                   const struct api_throughput *requested,
                                   Tercet__Pb__IndexDescriptor *x) {
    uint64_t rcu = x->rcu, wcu = x->wcu;
    enum api_error error = exec__index_set_units(c, requested, x);
    if (error)
        return error;
    if (x->rcu == rcu && x->wcu == wcu)
        return refuse_same(c, x);
    if (x->rcu > rcu || x->wcu > wcu)
        x->last_increase_ms = c->now_ms;
    if (x->rcu < rcu || x->wcu < wcu)
        error = exec__count_decrease(c, &x->last_decrease_ms, &x->decreases_today);
    return error;
}

static enum api_error update_index(const struct exec_settings *c,
                                   const struct api_index_change *requested,
                                   Tercet__Pb__TableDescriptor *d) {
    Tercet__Pb__IndexDescriptor *x = schema_find_index(d, requested->name);
    enum api_error error = API_OK;
    if (x == NULL || !schema_is_gsi(x) || x->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING)
        return refuse_absent(c, requested->name, d);
    if (requested->throughput && exec__is_on_demand(d))
        return exec__reject(c->diag, API_VALIDATION,
                            EXEC_INVALID_VALUES
                            "The only Updates for index: %s when TableThroughputMode is "
                            "PAY_PER_REQUEST can be to OnDemandThroughput, WarmThroughput",
                            x->name);
    if (requested->throughput)
        error = change_units(c, requested->throughput, x);
    if (error == API_OK)
        error =
            exec__index_set_limits(c, requested->on_demand, requested->warm, exec__is_on_demand(d),
                                   /* creating= */ false, x);
    if (error == API_OK && x->status == TERCET__PB__TABLE_STATUS__TABLE_ACTIVE)
        x->status = TERCET__PB__TABLE_STATUS__TABLE_UPDATING;
    return error;
}

/* Indexes follow the table's billing mode, and may need more partitions when it changes. */
static enum api_error follow_billing(const struct exec_settings *c, bool switched,
                                     Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_indexes; i++) {
        Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        if (!schema_is_gsi(x))
            continue;
        if (switched && x->status == TERCET__PB__TABLE_STATUS__TABLE_ACTIVE)
            x->status = TERCET__PB__TABLE_STATUS__TABLE_UPDATING;
        if (exec__is_on_demand(d))
            x->rcu = x->wcu = 0;
        else if (x->rcu == 0)
            return exec__reject(c->diag, API_VALIDATION,
                                EXEC_INVALID_VALUES
                                "ProvisionedThroughput must be specified for index: %s",
                                x->name);
        else
            x->max_read_units = x->max_write_units = 0;
    }
    return API_OK;
}

enum api_error exec__change_indexes(const struct exec_settings *c,
                                    const struct api_update_table *in,
                                    Tercet__Pb__TableDescriptor *d) {
    const struct api_index_update *u = in->index_updates.items;
    enum api_error error = API_OK;
    for (size_t i = 0; error == API_OK && i < in->index_updates.count; i++) {
        if (u[i].create)
            error = create_index(c, in, u[i].create, d);
        else if (u[i].del)
            error = delete_index(c, u[i].del->name, API_INDEX_GLOBAL, d);
        else
            error = update_index(c, u[i].update, d);
    }
    const struct api_index_update *v = in->vector_updates.items; /* there is at most one */
    if (error == API_OK && in->vector_updates.count > 0)
        error = v->create ? create_index(c, in, v->create, d)
                          : delete_index(c, v->del->name, API_INDEX_VECTOR, d);
    return error ? error : follow_billing(c, in->billing_mode != 0, d);
}

bool exec__deletes_new_index(const struct api_update_table *in,
                             const Tercet__Pb__TableDescriptor *d) {
    const struct api_index_update *u =
        in->vector_updates.count ? in->vector_updates.items : in->index_updates.items;
    if (in->index_updates.count + in->vector_updates.count != 1 || u->del == NULL)
        return false;
    const Tercet__Pb__IndexDescriptor *x = schema_find_index(d, u->del->name);
    return x && x->backfilling;
}
