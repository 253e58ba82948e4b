#include "router/exec/indexes/exec_table_index.h"

static void *alloc_array(struct exec_op *op, size_t count, size_t size) {
    void *p = tc_arena_calloc(op->req->arena, count + 1, size);
    TC_ASSERT(p != NULL);
    return p;
}

/* ---- AttributeDefinitions: all keys and filters, sorted by name, without duplicates */

static void insert_definition(struct api_table_description *t, struct api_table_key *list,
                              const Tercet__Pb__KeyAttribute *k) {
    size_t at = 0;
    int order = 1;
    while (at < t->definition_count &&
           (order = tc_slice_cmp(list[at].name, proto_slice(k->name))) < 0)
        at++;
    if (at < t->definition_count && order == 0)
        return;
    memmove(&list[at + 1], &list[at], (t->definition_count - at) * sizeof *list);
    list[at] = (struct api_table_key){proto_slice(k->name), tc_slice_str(k->type)};
    t->definition_count++;
}

static void add_definitions(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                            struct api_table_description *t) {
    size_t most = d->n_keys;
    for (size_t i = 0; i < d->n_indexes; i++)
        most += schema_element_count(d->indexes[i]);
    struct api_table_key *list = alloc_array(op, most, sizeof *list);
    t->definitions = list;
    for (size_t i = 0; i < d->n_keys; i++)
        insert_definition(t, list, d->keys[i]);
    for (size_t i = 0; i < d->n_indexes; i++)
        for (size_t k = 0; k < schema_element_count(d->indexes[i]); k++)
            insert_definition(t, list, schema_element(d->indexes[i], k));
}

/* ---- one index */

static void add_keys(struct exec_op *op, const Tercet__Pb__IndexDescriptor *x,
                     struct api_index_description *ret) {
    ret->key_count = schema_element_count(x);
    struct api_key_element *keys = alloc_array(op, ret->key_count, sizeof *keys);
    for (size_t i = 0; i < ret->key_count; i++) {
        keys[i].name = proto_slice(schema_element(x, i)->name);
        keys[i].type = schema_element_is_hash(x, i) ? API_KEY_HASH : API_KEY_RANGE;
    }
    ret->keys = keys;
}

static void add_vector(const Tercet__Pb__VectorDefinition *v, struct api_index_description *ret) {
    ret->vector_attribute = proto_slice(v->attribute);
    ret->dimensions = v->dimensions;
    ret->distance = exec__vector_distance(v);
}

static void add_projection(struct exec_op *op, const Tercet__Pb__IndexDescriptor *x,
                           struct api_index_description *ret) {
    static const unsigned kinds[] = {
        [TERCET__PB__PROJECTION__PROJECTION_ALL] = API_PROJECTION_ALL,
        [TERCET__PB__PROJECTION__PROJECTION_KEYS_ONLY] = API_PROJECTION_KEYS_ONLY,
        [TERCET__PB__PROJECTION__PROJECTION_INCLUDE] = API_PROJECTION_INCLUDE,
    };
    struct tc_slice *names = alloc_array(op, x->n_attributes, sizeof *names);
    ret->projection = (unsigned)x->projection < 3 ? kinds[x->projection] : API_PROJECTION_ALL;
    ret->attributes = names;
    ret->attribute_count = x->n_attributes;
    for (size_t i = 0; i < x->n_attributes; i++)
        names[i] = proto_slice(x->attributes[i]);
}

static void add_throughput(const Tercet__Pb__IndexDescriptor *x, bool on_demand, uint64_t now_ms,
                           struct api_index_description *ret) {
    ret->on_demand = on_demand;
    ret->read_units = x->rcu;
    ret->write_units = x->wcu;
    ret->last_increase_ms = x->last_increase_ms;
    ret->last_decrease_ms = x->last_decrease_ms;
    ret->decreases_today = exec__decreases_today(x->last_decrease_ms, x->decreases_today, now_ms);
    ret->max_read_units = x->max_read_units;
    ret->max_write_units = x->max_write_units;
    ret->warm_asked = x->warm_read_units != 0 || x->warm_write_units != 0;
    ret->warm_read_units = exec__index_warm_read(x, on_demand);
    ret->warm_write_units = exec__index_warm_write(x, on_demand);
}

/* The counts stay 0 until autoadmin has counted the index. */
static void add_count(const Tercet__Pb__IndexDescriptor *x, const Tercet__Pb__TableCount *count,
                      struct api_index_description *ret) {
    for (size_t i = 0; count && i < count->n_indexes; i++)
        if (count->indexes[i]->id == x->id) {
            ret->item_count = count->indexes[i]->items;
            ret->size_bytes = count->indexes[i]->bytes;
        }
}

static void add_index(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                      const Tercet__Pb__IndexDescriptor *x, const Tercet__Pb__TableCount *count,
                      struct api_index_description *ret) {
    *ret = (struct api_index_description){
        .name = tc_slice_str(x->name),
        .kind = exec__index_kind(x),
        .status = (enum api_table_status)x->status,
        .backfilling = x->backfilling,
        /* Backfilling is reported only for an index that is added to an existing table. */
        .shows_backfilling = x->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING &&
                             d->status != TERCET__PB__TABLE_STATUS__TABLE_CREATING,
    };
    add_keys(op, x, ret);
    add_projection(op, x, ret);
    if (x->vector)
        add_vector(x->vector, ret);
    else
        add_throughput(x, exec__is_on_demand(d), exec_wall_ms(op->exec), ret);
    add_count(x, count, ret);
}

void exec__describe_indexes(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                            const Tercet__Pb__TableCount *count, struct api_table_description *t) {
    add_definitions(op, d, t);
    if (d->n_indexes == 0)
        return;
    struct api_index_description *list = alloc_array(op, d->n_indexes, sizeof *list);
    for (size_t i = 0; i < d->n_indexes; i++)
        add_index(op, d, d->indexes[i], count, &list[i]);
    t->indexes = list;
    t->index_count = d->n_indexes;
}
