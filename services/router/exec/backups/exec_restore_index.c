/* The indexes of a restored table: all of the source's, or the subset that the request lists. */
#include "base/alloc.h"
#include "router/api/tables/api_check_index.h"
#include "router/exec/backups/exec_recovery.h"
#include "router/exec/indexes/exec_table_index.h"

static const struct api_index *find_requested_index(const struct api_list *list, const char *name) {
    const struct api_index *x = list->items;
    for (size_t i = 0; i < list->count; i++)
        if (tc_slice_eq(x[i].name, tc_slice_str(name)))
            return &x[i];
    return NULL;
}

static bool same_keys(const struct api_index *requested, const Tercet__Pb__IndexDescriptor *x) {
    const struct api_key_element *k = requested->key_schema.items;
    if (requested->key_schema.count != schema_element_count(x))
        return false;
    for (size_t i = 0; i < requested->key_schema.count; i++)
        if ((k[i].type == API_KEY_HASH) != schema_element_is_hash(x, i) ||
            !tc_slice_eq(k[i].name, proto_slice(schema_element(x, i)->name)))
            return false;
    return true;
}

static bool same_vector(const struct api_index *requested, const Tercet__Pb__VectorDefinition *v) {
    return tc_slice_eq(requested->vector->name, proto_slice(v->attribute)) &&
           requested->dimensions.value == v->dimensions &&
           requested->distance == exec__vector_distance(v);
}

static bool projects_attribute(const Tercet__Pb__IndexDescriptor *x, struct tc_slice name) {
    for (size_t i = 0; i < x->n_attributes; i++)
        if (tc_slice_eq(proto_slice(x->attributes[i]), name))
            return true;
    return false;
}

static bool same_projection(const struct api_projection *p, const Tercet__Pb__IndexDescriptor *x) {
    static const unsigned kinds[] = {
        [TERCET__PB__PROJECTION__PROJECTION_ALL] = API_PROJECTION_ALL,
        [TERCET__PB__PROJECTION__PROJECTION_KEYS_ONLY] = API_PROJECTION_KEYS_ONLY,
        [TERCET__PB__PROJECTION__PROJECTION_INCLUDE] = API_PROJECTION_INCLUDE,
    };
    if ((unsigned)x->projection >= 3 || p->type != kinds[x->projection] ||
        p->attributes.count != x->n_attributes)
        return false;
    for (size_t i = 0; i < p->attributes.count; i++)
        if (!projects_attribute(x, p->attributes.items[i]))
            return false;
    return true;
}

static bool source_has_index(const Tercet__Pb__TableDescriptor *from, enum api_index_kind kind,
                             const struct api_index *requested) {
    for (size_t i = 0; i < from->n_indexes; i++) {
        const Tercet__Pb__IndexDescriptor *x = from->indexes[i];
        if (exec__index_kind(x) == kind && x->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING &&
            tc_slice_eq(requested->name, tc_slice_str(x->name)))
            return same_keys(requested, x) && same_projection(requested->projection, x) &&
                   (x->vector == NULL || same_vector(requested, x->vector));
    }
    return false;
}

static enum api_error check_requested_indexes(const struct exec_settings *c,
                                              const struct api_list *list, enum api_index_kind kind,
                                              const Tercet__Pb__TableDescriptor *from) {
    const struct api_index *requested = list->items;
    for (size_t i = 0; i < list->count; i++)
        if (!source_has_index(from, kind, &requested[i]))
            return exec__reject(c->diag, API_VALIDATION,
                                EXEC_INVALID_VALUES
                                "The table that is restored has no such index: %.*s",
                                TC_SLICE_ARGS(requested[i].name));
    return API_OK;
}

/* ---- throughput of a global index */

static enum api_error set_units(const struct exec_settings *c,
                                const struct api_throughput *requested, bool on_demand,
                                Tercet__Pb__IndexDescriptor *x) {
    if (on_demand && requested)
        return exec__reject(c->diag, API_VALIDATION,
                            EXEC_INVALID_VALUES
                            "ProvisionedThroughput should not be specified for index: %s when "
                            "BillingMode is PAY_PER_REQUEST",
                            x->name);
    if (on_demand) {
        x->rcu = x->wcu = 0;
        return API_OK;
    }
    x->max_read_units = x->max_write_units = 0;
    if (requested)
        return exec__index_set_units(c, requested, x);
    if (x->rcu == 0 || x->wcu == 0)
        return exec__reject(
            c->diag, API_VALIDATION,
            EXEC_INVALID_VALUES "ProvisionedThroughput is not specified for index: %s", x->name);
    return API_OK;
}

static enum api_error set_throughput(const struct exec_settings *c,
                                     const struct api_index *requested, bool on_demand,
                                     Tercet__Pb__IndexDescriptor *x) {
    x->warm_read_units = x->warm_write_units = 0;
    enum api_error error = set_units(c, requested ? requested->throughput : NULL, on_demand, x);
    if (error || requested == NULL)
        return error;
    return exec__index_set_limits(c, requested->on_demand, requested->warm, on_demand,
                                  /* creating= */ true, x);
}

/* ---- the index itself */

/* Reset the id, placement, history and auto scaling that the index had in the source table. */
static void reset_index_state(const struct exec_settings *c, uint32_t id,
                              Tercet__Pb__IndexDescriptor *x) {
    x->id = id;
    x->status = TERCET__PB__TABLE_STATUS__TABLE_CREATING;
    x->backfilling = false;
    x->created_ms = c->now_ms;
    x->table_id = x->last_increase_ms = x->last_decrease_ms = x->insights_changed_ms = 0;
    x->decreases_today = 0;
    x->insights = TERCET__PB__INSIGHTS_MODE__INSIGHTS_OFF;
    x->partitions_wanted = (uint32_t)x->n_group_ids;
    free(x->group_ids);
    x->group_ids = NULL;
    x->n_group_ids = 0;
    tercet__pb__scalable_target__free_unpacked(x->read_scaling, NULL);
    tercet__pb__scalable_target__free_unpacked(x->write_scaling, NULL);
    x->read_scaling = x->write_scaling = NULL;
}

enum api_error exec__restore_indexes(const struct exec_settings *c, const struct api_restore *in,
                                     Tercet__Pb__TableDescriptor *from,
                                     Tercet__Pb__TableDescriptor *d) {
    const struct api_list *const lists[] = {
        [API_INDEX_LOCAL] = &in->local_indexes,
        [API_INDEX_GLOBAL] = &in->global_indexes,
        [API_INDEX_VECTOR] = &in->vector_indexes,
    };
    enum api_error error = API_OK;
    for (enum api_index_kind kind = API_INDEX_LOCAL; !error && kind <= API_INDEX_VECTOR; kind++)
        error = check_requested_indexes(c, lists[kind], kind, from);
    d->indexes = tc_calloc(from->n_indexes + 1, sizeof *d->indexes);
    size_t left = 0;
    for (size_t i = 0; i < from->n_indexes; i++) {
        Tercet__Pb__IndexDescriptor *x = from->indexes[i];
        const struct api_list *list = lists[exec__index_kind(x)];
        const struct api_index *requested = find_requested_index(list, x->name);
        if (error || x->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING ||
            (list->set && requested == NULL)) {
            from->indexes[left++] = x;
            continue;
        }
        d->indexes[d->n_indexes++] = x;
        reset_index_state(c, (uint32_t)d->n_indexes, x);
        if (x->vector && !exec__is_on_demand(d))
            error =
                exec__reject(c->diag, API_VALIDATION, EXEC_INVALID_VALUES API_VECTOR_BILLING_TEXT);
        else if (schema_is_gsi(x))
            error = set_throughput(c, requested, exec__is_on_demand(d), x);
    }
    from->n_indexes = left;
    d->next_index_id = (uint32_t)d->n_indexes + 1;
    d->schema_version = d->n_indexes ? 1 : 0;
    return error;
}
