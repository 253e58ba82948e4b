/* Adds indexes to a table record, for CreateTable and UpdateTable. */
#include "router/exec/indexes/exec_table_index.h"

#include "base/array.h"

const char *exec__attribute_type(const struct api_list *definitions, struct tc_slice name) {
    static const char *const names[] = {"", "S", "N", "B"};
    const struct api_attribute_definition *a = definitions->items;
    for (size_t i = 0; i < definitions->count; i++)
        if (tc_slice_eq(a[i].name, name))
            return names[a[i].type];
    return "S"; /* the decoder's rules made sure that every key attribute is defined */
}

/* An attribute that the table or an index already uses keeps its existing type. */
static Tercet__Pb__KeyAttribute *new_key(const struct api_list *definitions, struct tc_slice name,
                                         const Tercet__Pb__TableDescriptor *d) {
    const Tercet__Pb__KeyAttribute *now = schema_find_definition(d, name);
    Tercet__Pb__KeyAttribute *k = tc_calloc(1, sizeof *k);
    tercet__pb__key_attribute__init(k);
    exec__set_attribute_name(&k->name, name);
    exec__set_text(&k->type,
                   tc_slice_str(now ? now->type : exec__attribute_type(definitions, name)));
    return k;
}

static void set_keys(Tercet__Pb__IndexDescriptor *x, const struct api_index *requested,
                     const struct api_list *definitions, const Tercet__Pb__TableDescriptor *d) {
    const struct api_key_element *k = requested->key_schema.items;
    x->hash_keys = tc_calloc(requested->key_schema.count, sizeof *x->hash_keys);
    x->range_keys = tc_calloc(requested->key_schema.count, sizeof *x->range_keys);
    for (size_t i = 0; i < requested->key_schema.count; i++) {
        Tercet__Pb__KeyAttribute *key = new_key(definitions, k[i].name, d);
        if (k[i].type == API_KEY_HASH && x->vector)
            x->vector->hash_position = (uint32_t)i;
        if (k[i].type == API_KEY_HASH)
            x->hash_keys[x->n_hash_keys++] = key;
        else if (x->vector)
            x->vector->filters[x->vector->n_filters++] = key;
        else
            x->range_keys[x->n_range_keys++] = key;
    }
}

static void set_projection(Tercet__Pb__IndexDescriptor *x, const struct api_projection *p) {
    static const Tercet__Pb__Projection kinds[] = {
        [API_PROJECTION_ALL] = TERCET__PB__PROJECTION__PROJECTION_ALL,
        [API_PROJECTION_KEYS_ONLY] = TERCET__PB__PROJECTION__PROJECTION_KEYS_ONLY,
        [API_PROJECTION_INCLUDE] = TERCET__PB__PROJECTION__PROJECTION_INCLUDE,
    };
    x->projection = kinds[p->type];
    x->attributes = tc_calloc(p->attributes.count, sizeof *x->attributes);
    x->n_attributes = p->attributes.count;
    for (size_t i = 0; i < x->n_attributes; i++)
        exec__set_attribute_name(&x->attributes[i], p->attributes.items[i]);
}

static void append_index(Tercet__Pb__TableDescriptor *d, Tercet__Pb__IndexDescriptor *x) {
    TC_RESIZE(d->indexes, d->n_indexes + 1);
    d->indexes[d->n_indexes++] = x;
}

enum api_error exec__index_add(const struct exec_settings *c, const struct api_index *requested,
                               bool global, const struct api_list *definitions,
                               Tercet__Pb__TableDescriptor *d) {
    Tercet__Pb__IndexDescriptor *x = tc_calloc(1, sizeof *x);
    tercet__pb__index_descriptor__init(x);
    x->id = schema_take_index_id(d);
    x->global = global;
    x->status = TERCET__PB__TABLE_STATUS__TABLE_CREATING;
    x->created_ms = c->now_ms;
    exec__set_text(&x->name, requested->name);
    x->vector = requested->vector ? exec__new_vector(requested) : NULL;
    set_keys(x, requested, definitions, d);
    set_projection(x, requested->projection);
    append_index(d, x);
    if (x->vector)
        return API_OK;
    enum api_error error =
        requested->throughput ? exec__index_set_units(c, requested->throughput, x) : API_OK;
    return error ? error
                 : exec__index_set_limits(c, requested->on_demand, requested->warm,
                                          exec__is_on_demand(d),
                                          /* creating= */ true, x);
}

enum api_error exec__add_indexes(const struct exec_settings *c, const struct api_create_table *in,
                                 Tercet__Pb__TableDescriptor *d) {
    const struct api_index *local = in->local_indexes.items, *global = in->global_indexes.items,
                           *vector = in->vector_indexes.items;
    enum api_error error = API_OK;
    for (size_t i = 0; error == API_OK && i < in->local_indexes.count; i++)
        error = exec__index_add(c, &local[i], /* global= */ false, &in->attribute_definitions, d);
    for (size_t i = 0; error == API_OK && i < in->global_indexes.count; i++)
        error = exec__index_add(c, &global[i], /* global= */ true, &in->attribute_definitions, d);
    for (size_t i = 0; error == API_OK && i < in->vector_indexes.count; i++)
        error = exec__index_add(c, &vector[i], /* global= */ true, &in->attribute_definitions, d);
    if (d->n_indexes)
        d->schema_version = 1;
    return error;
}
