#include "schema/schema.h"

#include "core/key/key.h"
#include "proto/bytes.h"
#include "schema/capture.h"

static bool convert_key_attr(const Tercet__Pb__KeyAttribute *k, struct index_attr *ret) {
    ret->name = proto_slice(k->name);
    switch (k->type[0]) {
    case 'S':
        ret->type = ITEM_S;
        return true;
    case 'N':
        ret->type = ITEM_N;
        return true;
    case 'B':
        ret->type = ITEM_B;
        return true;
    default:
        return false;
    }
}

static bool convert_key_attrs(Tercet__Pb__KeyAttribute *const *keys, size_t count,
                              struct index_attr ret[INDEX_KEY_ATTRS_MAX], size_t *ret_count) {
    bool ok = count <= INDEX_KEY_ATTRS_MAX;
    for (size_t i = 0; ok && i < count; i++)
        ok = convert_key_attr(keys[i], &ret[i]);
    *ret_count = ok ? count : 0;
    return ok;
}

static bool init_schema_keys(const Tercet__Pb__TableDescriptor *d, enum index_schema_kind kind,
                             struct index_schema *s) {
    *s = (struct index_schema){.version = d->schema_version ? d->schema_version : 1, .kind = kind};
    s->has_range = d->n_keys == 2;
    return d->n_keys >= 1 && d->n_keys <= 2 && convert_key_attr(d->keys[0], &s->hash) &&
           (!s->has_range || convert_key_attr(d->keys[1], &s->range));
}

static enum index_projection projection_of(const Tercet__Pb__IndexDescriptor *x) {
    switch (x->projection) {
    case TERCET__PB__PROJECTION__PROJECTION_KEYS_ONLY:
        return INDEX_KEYS_ONLY;
    case TERCET__PB__PROJECTION__PROJECTION_INCLUDE:
        return INDEX_INCLUDE;
    case TERCET__PB__PROJECTION__PROJECTION_ALL:
    case _TERCET__PB__PROJECTION_IS_INT_SIZE:
        break;
    }
    return INDEX_ALL;
}

static_assert((int)TERCET__PB__VECTOR_DISTANCE__DISTANCE_COSINE == INDEX_COSINE &&
                  (int)TERCET__PB__VECTOR_DISTANCE__DISTANCE_EUCLIDEAN == INDEX_EUCLIDEAN &&
                  (int)TERCET__PB__VECTOR_DISTANCE__DISTANCE_DOT_PRODUCT == INDEX_DOT_PRODUCT,
              "records and schemas number the distance functions alike");

static bool add_vector(struct index_schema *s, const Tercet__Pb__VectorDefinition *v,
                       struct index_vector *ret) {
    *ret = (struct index_vector){.attribute = proto_slice(v->attribute),
                                 .dimensions = v->dimensions,
                                 .distance = (enum index_distance)v->distance,
                                 .filter_at = s->filter_count,
                                 .filter_count = v->n_filters};
    bool ok = v->dimensions > 0 && v->n_filters <= INDEX_SCHEMA_FILTERS_MAX - s->filter_count;
    for (size_t i = 0; ok && i < v->n_filters; i++)
        ok = convert_key_attr(v->filters[i], &s->filters[s->filter_count++]);
    return ok;
}

static bool add_index(struct index_schema *s, const Tercet__Pb__IndexDescriptor *x) {
    if (s->def_count == INDEX_DEFS_MAX || x->id == 0 || x->id > UINT8_MAX ||
        x->n_attributes > INDEX_ATTRIBUTES_MAX - s->attribute_count)
        return false;
    struct index_def *def = &s->defs[s->def_count++];
    *def = (struct index_def){.id = (uint8_t)x->id,
                              .global = x->global,
                              .table_id = x->global ? x->table_id : 0,
                              .name = tc_slice_str(x->name),
                              .projection = projection_of(x),
                              .attribute_at = s->attribute_count,
                              .attribute_count = x->n_attributes};
    for (size_t i = 0; i < x->n_attributes; i++)
        s->attributes[s->attribute_count++] = proto_slice(x->attributes[i]);
    return convert_key_attrs(x->hash_keys, x->n_hash_keys, def->hash, &def->hash_count) &&
           convert_key_attrs(x->range_keys, x->n_range_keys, def->range, &def->range_count) &&
           (x->vector ? add_vector(s, x->vector, &def->vector) : def->hash_count > 0);
}

bool schema_has_index(const Tercet__Pb__TableDescriptor *d, const Tercet__Pb__IndexDescriptor *x) {
    /* The index is created with the table. */
    bool with_table = d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING;
    if (x->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING || (x->global && x->table_id == 0))
        return false;
    return !x->global || with_table || x->backfilling ||
           x->status != TERCET__PB__TABLE_STATUS__TABLE_CREATING;
}

static bool add_captures(struct index_schema *s, const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_captures; i++) {
        const Tercet__Pb__Capture *c = d->captures[i];
        if (!schema_wants_capture(d, c))
            continue;
        if (s->capture_count == INDEX_CAPTURES_MAX)
            return false;
        s->captures[s->capture_count++] =
            (struct index_capture){.id = c->id, .old_images = schema_view_has_old(c->view)};
    }
    return true;
}

tc_err schema_of_table(const Tercet__Pb__TableDescriptor *d, struct index_schema *ret_schema) {
    if (!init_schema_keys(d, INDEX_TABLE, ret_schema) || !add_captures(ret_schema, d))
        return TC_EINVAL;
    for (size_t i = 0; i < d->n_indexes; i++)
        if (schema_has_index(d, d->indexes[i]) && !add_index(ret_schema, d->indexes[i]))
            return TC_EINVAL;
    if (d->ttl_enabled) {
        ret_schema->ttl = proto_slice(d->ttl_attribute);
        ret_schema->ttl_tag = d->ttl_changed_ms; /* changes each time TTL is enabled */
    }
    if (d->test_timing)
        ret_schema->test_timing = (struct index_test_timing){
            d->test_timing->ttl_offset_s, d->test_timing->ttl_paused, d->test_timing->index_lag_ms};
    return TC_OK;
}

tc_err schema_of_index(const Tercet__Pb__TableDescriptor *d,
                       const Tercet__Pb__IndexDescriptor *index, struct index_schema *ret_schema) {
    bool ok = init_schema_keys(d, INDEX_TABLE, ret_schema) && add_index(ret_schema, index);
    return ok ? TC_OK : TC_EINVAL;
}

tc_err schema_append_table(const Tercet__Pb__TableDescriptor *d, struct tc_buf *out) {
    struct index_schema s;
    TC_TRY(schema_of_table(d, &s));
    if (d->schema_version == 0 && s.def_count == 0 && s.ttl.len == 0 && d->n_captures == 0)
        return TC_OK;
    return index_schema_encode(&s, out);
}

tc_err schema_append_index(const Tercet__Pb__TableDescriptor *d,
                           const Tercet__Pb__IndexDescriptor *index, struct tc_buf *out) {
    struct index_schema s;
    if (!init_schema_keys(d, INDEX_GLOBAL, &s) || (index->vector && !add_index(&s, index)))
        return TC_EINVAL;
    s.version = 1; /* an index's schema never changes */
    return index_schema_encode(&s, out);
}

tc_err schema_key_of_item(const Tercet__Pb__TableDescriptor *d, struct tc_slice item,
                          struct tc_buf *out) {
    for (size_t i = 0; i < d->n_keys; i++) {
        struct index_attr attr;
        struct item_value v;
        if (!convert_key_attr(d->keys[i], &attr) || !item_get(item, attr.name, &v) ||
            v.type != attr.type || (i ? key_range_check(v) : key_hash_check(v)) != TC_OK)
            return TC_EINVAL;
        if (i == 0)
            key_append_hash(out, v);
        else
            key_append_range(out, v);
    }
    return d->n_keys > 0 ? TC_OK : TC_EINVAL;
}
