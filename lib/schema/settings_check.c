/* Validates the settings and overrides that another region sent. */
#include "schema/settings.h"

#include "base/utf8.h"
#include "schema/change.h"
#include "schema/indexes.h"
#include "schema/keys.h"
#include "schema/kms_key.h"
#include "schema/scaling.h"
#include "schema/schema.h"
#include "schema/simple_settings.h"

#define UNITS_MAX   (UINT64_C(1) << 40)
#define TIME_MS_MAX (UINT64_C(1) << 47)

enum {
    SETTINGS_BYTES_MAX = 2 * INDEX_SCHEMA_BYTES_MAX,
};

/* For a table or an index, which have these fields under the same names. */
#define THROUGHPUT_IS_VALID(x, provisioned)                                                        \
    (((x)->rcu != 0) == (provisioned) && ((x)->wcu != 0) == (provisioned) &&                       \
     ((x)->rcu | (x)->wcu | (x)->max_read_units | (x)->max_write_units | (x)->warm_read_units |    \
      (x)->warm_write_units) < UNITS_MAX &&                                                        \
     ((x)->last_increase_ms | (x)->last_decrease_ms) < TIME_MS_MAX && (x)->read_scaling == NULL && \
     schema_target_is_valid((x)->write_scaling))

static bool is_attribute_name(ProtobufCBinaryData name) {
    return name.len > 0 && name.len <= API_NAME_BYTES_MAX && tc_utf8_valid(proto_slice(name));
}

static bool is_index_name(const char *name) {
    size_t n = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-");
    return name[n] == '\0' && n > 0 && n <= API_NAME_BYTES_MAX;
}

static bool keys_are_valid(Tercet__Pb__KeyAttribute *const *keys, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (!is_attribute_name(keys[i]->name) || strlen(keys[i]->type) != 1)
            return false;
    return true;
}

/* The schema's encoder checks the dimensions, the distance and the numbers of attributes. */
static bool vector_is_valid(const Tercet__Pb__TableDescriptor *s,
                            const Tercet__Pb__IndexDescriptor *x) {
    const Tercet__Pb__VectorDefinition *v = x->vector;
    const bool has_throughput = x->max_read_units || x->max_write_units || x->warm_read_units ||
                                x->warm_write_units || x->write_scaling;
    return s->billing == TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND && !has_throughput &&
           is_attribute_name(v->attribute) && keys_are_valid(v->filters, v->n_filters) &&
           v->hash_position <= v->n_filters &&
           schema_find_definition(s, proto_slice(v->attribute)) == NULL &&
           schema_find_vector(s, proto_slice(v->attribute))->dimensions == v->dimensions;
}

static bool index_is_valid(const Tercet__Pb__TableDescriptor *s,
                           const Tercet__Pb__IndexDescriptor *x) {
    bool provisioned = x->global && s->billing == TERCET__PB__BILLING_MODE__BILLING_PROVISIONED;
    for (size_t i = 0; i < x->n_attributes; i++)
        if (!is_attribute_name(x->attributes[i]))
            return false;
    return is_index_name(x->name) && schema_find_index(s, tc_slice_str(x->name)) == x &&
           (unsigned)x->projection <= TERCET__PB__PROJECTION__PROJECTION_INCLUDE &&
           keys_are_valid(x->hash_keys, x->n_hash_keys) &&
           keys_are_valid(x->range_keys, x->n_range_keys) && THROUGHPUT_IS_VALID(x, provisioned) &&
           (x->vector == NULL || vector_is_valid(s, x));
}

/* Give the indexes and the stream ids, and check that a group would accept the resulting schema. */
static bool has_valid_schema(Tercet__Pb__TableDescriptor *s) {
    for (size_t i = 0; i < s->n_indexes; i++) {
        if (!index_is_valid(s, s->indexes[i]))
            return false;
        s->indexes[i]->table_id = s->indexes[i]->id = (uint32_t)i + 1;
        s->indexes[i]->status = TERCET__PB__TABLE_STATUS__TABLE_ACTIVE;
    }
    s->captures[0]->id = 1;
    struct tc_buf encoded = {0};
    tc_err err = schema_append_table(s, &encoded);
    tc_buf_deinit(&encoded);
    return err == TC_OK;
}

static bool table_is_valid(Tercet__Pb__TableDescriptor *s) {
    bool provisioned = s->billing == TERCET__PB__BILLING_MODE__BILLING_PROVISIONED;
    if (!provisioned && s->billing != TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND)
        return false;
    if (s->n_captures != 1 || s->captures[0]->kind != TERCET__PB__CAPTURE_KIND__CAPTURE_STREAM ||
        (unsigned)s->captures[0]->view > TERCET__PB__CAPTURE_VIEW__VIEW_NEW_AND_OLD_IMAGES)
        return false;
    /* Another region must not grant access here. */
    if (s->captures[0]->policy || s->captures[0]->n_tags > 0)
        return false;
    if (schema_key_name_count(s) != s->n_keys)
        return false;
    return keys_are_valid(s->keys, s->n_keys) && THROUGHPUT_IS_VALID(s, provisioned) &&
           schema_kms_key_is_valid(tc_slice_str(s->kms_key_arn)) &&
           schema_simple_settings_are_valid(s) &&
           s->n_on_demand_switches_ms <= SCHEMA_CHANGE_TIMES_MAX &&
           (s->ttl_enabled ? is_attribute_name(s->ttl_attribute) : s->ttl_attribute.len == 0) &&
           s->n_indexes <= INDEX_DEFS_MAX && has_valid_schema(s);
}

/* An override for an index that does not exist has no effect. */
static bool overrides_are_valid(const Tercet__Pb__ReplicaOverrides *o) {
    for (size_t i = 0; i < o->n_indexes; i++)
        if (!is_index_name(o->indexes[i]->name) ||
            !schema_target_is_valid(o->indexes[i]->read_scaling) ||
            (o->indexes[i]->rcu | o->indexes[i]->max_read_units) >= UNITS_MAX)
            return false;
    return o->n_indexes <= INDEX_GLOBAL_MAX && (o->rcu | o->max_read_units) < UNITS_MAX &&
           schema_target_is_valid(o->read_scaling) &&
           schema_setting_allows(&schema_simple_settings[SCHEMA_SETTING_TableClass],
                                 tc_slice_str(o->table_class)) &&
           schema_kms_key_is_valid(tc_slice_str(o->kms_key_arn));
}

bool schema_settings_are_valid(struct tc_slice settings,
                               const Tercet__Pb__ReplicaOverrides *overrides) {
    if (settings.len > SETTINGS_BYTES_MAX || (overrides && !overrides_are_valid(overrides)))
        return false;
    struct tc_arena arena = {0};
    Tercet__Pb__TableDescriptor *s = schema_settings_decode(settings, &arena);
    bool valid = s != NULL && table_is_valid(s);
    tc_arena_deinit(&arena);
    return valid;
}
