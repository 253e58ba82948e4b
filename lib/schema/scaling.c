#include "schema/scaling.h"

#include "base/encode.h"
#include "base/minmax.h"
#include "core/item/api_limits.h"
#include "schema/arn.h"
#include "schema/change.h"
#include "schema/indexes.h"

#define ARN_PREFIX "arn:aws:application-autoscaling:"
#define DELETING   TERCET__PB__TABLE_STATUS__TABLE_DELETING

/* ---- names */

bool schema_resource_id_read(struct tc_slice text, struct schema_target_key *ret_key) {
    struct schema_target_key key = {0};
    if (text.len == 0 || text.data[text.len - 1] == '/' ||
        !tc_slice_eq(tc_slice_cut(&text, '/'), TC_SLICE_LIT("table")))
        return false;
    key.table = tc_slice_cut(&text, '/');
    if (text.len > 0) {
        if (!tc_slice_eq(tc_slice_cut(&text, '/'), TC_SLICE_LIT("index")) || !api_is_name(text))
            return false;
        key.index = text;
    }
    if (!api_is_name(key.table))
        return false;
    *ret_key = key;
    return true;
}

void schema_resource_id_write(struct tc_buf *out, struct schema_target_key key) {
    tc_buf_printf(out, "table/%.*s", TC_SLICE_ARGS(key.table));
    if (key.index.len > 0)
        tc_buf_printf(out, "/index/%.*s", TC_SLICE_ARGS(key.index));
}

const char *schema_target_dimension(struct schema_target_key key) {
    if (key.index.len > 0)
        return key.write ? "dynamodb:index:WriteCapacityUnits" : "dynamodb:index:ReadCapacityUnits";
    return key.write ? "dynamodb:table:WriteCapacityUnits" : "dynamodb:table:ReadCapacityUnits";
}

void schema_target_arn_write(struct tc_buf *out, struct tc_slice region,
                             struct schema_target_key key) {
    tc_buf_printf(out, ARN_PREFIX "%.*s:%s:scalable-target/", TC_SLICE_ARGS(region),
                  tc_account()->id);
    tc_hex_append(out, key.table);
    if (key.index.len > 0) {
        tc_buf_append_u8(out, '-');
        tc_hex_append(out, key.index);
    }
    tc_buf_append_str(out, key.write ? "-write" : "-read");
}

static bool read_hex_name(struct tc_slice hex, struct tc_arena *arena, struct tc_slice *ret_name) {
    if (hex.len == 0 || hex.len % 2 != 0 || hex.len / 2 > API_NAME_BYTES_MAX)
        return false;
    uint8_t *name = tc_arena_alloc(arena, hex.len / 2);
    if (name == NULL || !tc_hex_decode(hex, name))
        return false;
    *ret_name = tc_slice(name, hex.len / 2);
    return api_is_name(*ret_name);
}

/* The parts are picked out loosely, and the ARN must then equal the one that they would produce. */
bool schema_target_arn_read(struct tc_slice arn, struct tc_arena *arena,
                            struct tc_slice *ret_region, struct schema_target_key *ret_key) {
    struct schema_target_key key = {0};
    if (!tc_slice_has_prefix(arn, TC_SLICE_LIT(ARN_PREFIX)))
        return false;
    struct tc_slice rest = tc_slice_from(arn, strlen(ARN_PREFIX));
    const struct tc_slice region = tc_slice_cut(&rest, ':');
    (void)tc_slice_cut(&rest, '/');
    if (!read_hex_name(tc_slice_cut(&rest, '-'), arena, &key.table))
        return false;
    struct tc_slice last = tc_slice_cut(&rest, '-');
    if (rest.len > 0 && !read_hex_name(last, arena, &key.index))
        return false;
    key.write = tc_slice_eq(rest.len > 0 ? rest : last, TC_SLICE_LIT("write"));
    struct tc_buf expected = {0};
    schema_target_arn_write(&expected, region, key);
    const bool is_arn = tc_slice_eq(arn, tc_buf_slice(&expected));
    tc_buf_deinit(&expected);
    if (is_arn) {
        *ret_region = region;
        *ret_key = key;
    }
    return is_arn;
}

/* ---- records */

static bool find_owner(const Tercet__Pb__TableDescriptor *d, struct schema_target_key key,
                       Tercet__Pb__IndexDescriptor **ret_index) {
    Tercet__Pb__IndexDescriptor *x = key.index.len > 0 ? schema_find_index(d, key.index) : NULL;
    *ret_index = x;
    return d->status != DELETING &&
           (key.index.len == 0 || (x && schema_is_gsi(x) && x->status != DELETING));
}

bool schema_find_capacity(Tercet__Pb__TableDescriptor *d, struct schema_target_key key,
                          struct schema_capacity *ret_capacity) {
    Tercet__Pb__IndexDescriptor *x;
    if (!find_owner(d, key, &x))
        return false;
    if (x)
        *ret_capacity = key.write ? (struct schema_capacity){x, &x->write_scaling, &x->wcu}
                                  : (struct schema_capacity){x, &x->read_scaling, &x->rcu};
    else
        *ret_capacity = key.write ? (struct schema_capacity){NULL, &d->write_scaling, &d->wcu}
                                  : (struct schema_capacity){NULL, &d->read_scaling, &d->rcu};
    return true;
}

Tercet__Pb__ScalableTarget *schema_find_target(const Tercet__Pb__TableDescriptor *d,
                                               struct schema_target_key key) {
    Tercet__Pb__IndexDescriptor *x;
    if (!find_owner(d, key, &x))
        return NULL;
    if (x)
        return key.write ? x->write_scaling : x->read_scaling;
    return key.write ? d->write_scaling : d->read_scaling;
}

bool schema_has_targets(const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_indexes; i++)
        if (d->indexes[i]->read_scaling || d->indexes[i]->write_scaling)
            return true;
    return d->read_scaling || d->write_scaling;
}

uint64_t schema_scaled_units(uint64_t provisioned, const Tercet__Pb__ScalableTarget *t) {
    const bool scales_out = t && t->n_policies > 0 && !t->scale_out_suspended;
    return scales_out ? max_u64(provisioned, t->max_units) : provisioned;
}

/* ---- validation */

bool schema_scaling_text_is_valid(struct tc_slice text) {
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] < ' ' || text.data[i] > '~')
            return false;
    return true;
}

static bool is_text(const char *text, size_t bytes_max) {
    return strlen(text) <= bytes_max && schema_scaling_text_is_valid(tc_slice_str(text));
}

static bool policy_is_valid(const Tercet__Pb__ScalingPolicy *p) {
    return *p->name && is_text(p->name, SCHEMA_POLICY_NAME_BYTES_MAX) &&
           is_text(p->id, SCHEMA_UUID_BYTES) && p->target_percent >= SCHEMA_TARGET_PERCENT_MIN &&
           p->target_percent <= SCHEMA_TARGET_PERCENT_MAX &&
           (p->scale_in_cooldown_s | p->scale_out_cooldown_s) <= INT32_MAX;
}

bool schema_target_is_valid(const Tercet__Pb__ScalableTarget *t) {
    if (t == NULL)
        return true;
    for (size_t i = 0; i < t->n_policies; i++)
        if (!policy_is_valid(t->policies[i]) ||
            (i > 0 && strcmp(t->policies[i - 1]->name, t->policies[i]->name) >= 0))
            return false;
    return t->min_units >= 1 && t->min_units <= t->max_units && t->max_units <= INT32_MAX &&
           t->n_policies <= SCHEMA_GLOBAL_POLICIES_MAX &&
           is_text(t->role_arn, SCHEMA_ROLE_ARN_BYTES_MAX);
}
