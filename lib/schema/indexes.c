#include "schema/indexes.h"

#include "base/minmax.h"
#include "proto/bytes.h"

size_t schema_vector_index_count(const Tercet__Pb__TableDescriptor *d) {
    size_t count = 0;
    for (size_t i = 0; i < d->n_indexes; i++)
        count += d->indexes[i]->vector != NULL;
    return count;
}

const Tercet__Pb__VectorDefinition *schema_find_vector(const Tercet__Pb__TableDescriptor *d,
                                                       struct tc_slice attribute) {
    for (size_t i = 0; i < d->n_indexes; i++) {
        const Tercet__Pb__VectorDefinition *v = d->indexes[i]->vector;
        if (v && tc_slice_eq(proto_slice(v->attribute), attribute))
            return v;
    }
    return NULL;
}

size_t schema_element_count(const Tercet__Pb__IndexDescriptor *x) {
    return x->n_hash_keys + (x->vector ? x->vector->n_filters : x->n_range_keys);
}

static size_t first_hash(const Tercet__Pb__IndexDescriptor *x) {
    return x->vector ? min_u64(x->vector->hash_position, x->vector->n_filters) : 0;
}

bool schema_element_is_hash(const Tercet__Pb__IndexDescriptor *x, size_t position) {
    return position >= first_hash(x) && position < first_hash(x) + x->n_hash_keys;
}

const Tercet__Pb__KeyAttribute *schema_element(const Tercet__Pb__IndexDescriptor *x,
                                               size_t position) {
    if (schema_element_is_hash(x, position))
        return x->hash_keys[position - first_hash(x)];
    Tercet__Pb__KeyAttribute *const *others = x->vector ? x->vector->filters : x->range_keys;
    return others[position < first_hash(x) ? position : position - x->n_hash_keys];
}

const Tercet__Pb__KeyAttribute *schema_find_definition(const Tercet__Pb__TableDescriptor *d,
                                                       struct tc_slice name) {
    for (size_t i = 0; i < d->n_keys; i++)
        if (tc_slice_eq(proto_slice(d->keys[i]->name), name))
            return d->keys[i];
    for (size_t i = 0; i < d->n_indexes; i++)
        for (size_t k = 0; k < schema_element_count(d->indexes[i]); k++)
            if (tc_slice_eq(proto_slice(schema_element(d->indexes[i], k)->name), name))
                return schema_element(d->indexes[i], k);
    return NULL;
}
