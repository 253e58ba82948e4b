/* Decodes a storage key (core/key/key.h, core/index/index_aux.h) into key attributes. */
#include "core/index/index_private.h"

#include "base/assert.h"
#include "core/index/index_aux.h"

struct decoder {
    struct tc_slice rest;
    struct item_builder key;
    struct tc_buf values[2 + 2 * INDEX_KEY_ATTRS_MAX];
};

static void skip_bytes(struct decoder *k, size_t count) {
    k->rest = count < k->rest.len ? tc_slice_from(k->rest, count) : TC_SLICE_EMPTY;
}

static void add_value(struct decoder *k, struct index_attr attr, struct tc_slice body) {
    for (size_t i = 0; i < k->key.count; i++)
        if (tc_slice_eq(k->key.attrs[i].name, attr.name))
            return;
    struct tc_buf *value = &k->values[k->key.count];
    if (body.len == 0 && attr.type == ITEM_N) {
        tc_err err = item_put_number(value, TC_SLICE_LIT("1"));
        TC_ASSERT(err == TC_OK);
    } else {
        body = body.len > 0 ? body : TC_SLICE_LIT("1");
        tc_buf_append_u8(value, (uint8_t)attr.type);
        tc_buf_append_varint(value, body.len);
        tc_buf_append_slice(value, body);
    }
    item_builder_add(&k->key, attr.name, tc_buf_slice(value));
}

static void take_escaped(struct decoder *k, struct index_attr attr) {
    struct tc_buf body = {0};
    skip_bytes(k, k->rest.len > 0 && k->rest.data[0] == attr.type ? 1 : SIZE_MAX);
    while (k->rest.len >= 2 && (k->rest.data[0] != 0 || k->rest.data[1] != 0)) {
        tc_buf_append_u8(&body, k->rest.data[0]);
        skip_bytes(k, k->rest.data[0] == 0 ? 2 : 1);
    }
    skip_bytes(k, 2);
    add_value(k, attr, tc_buf_slice(&body));
    tc_buf_deinit(&body);
}

static void take_table_key(struct decoder *k, const struct index_schema *s, enum index_kind kind) {
    take_escaped(k, s->hash);
    if (s->has_range)
        add_value(k, s->range, kind == INDEX_KIND_ITEM ? k->rest : TC_SLICE_EMPTY);
}

static void take_index_key(struct decoder *k, const struct index_schema *s,
                           const struct index_def *def, enum index_kind kind) {
    for (size_t i = 0; i < def->hash_count; i++)
        take_escaped(k, def->hash[i]);
    if (!def->global) {
        bool is_row = kind == INDEX_KIND_LOCAL && k->rest.len > 0 && k->rest.data[0] == def->id;
        skip_bytes(k, is_row ? 1 : SIZE_MAX);
    }
    for (size_t i = 0; i < def->range_count; i++)
        take_escaped(k, def->range[i]);
    if (def->global)
        take_escaped(k, s->hash);
    if (s->has_range)
        add_value(k, s->range, k->rest);
}

tc_err index_position_decode(const struct index_schema *s, const struct index_def *def,
                             struct tc_slice stored, struct tc_buf *ret_key) {
    struct decoder k = {.rest = stored};
    skip_bytes(&k, index_key_is_auxiliary(stored) ? INDEX__HASH_BYTES + 1 : INDEX__HASH_BYTES);
    if (def)
        take_index_key(&k, s, def, index_key_kind(stored));
    else
        take_table_key(&k, s, index_key_kind(stored));
    tc_buf_clear(ret_key);
    tc_err err = item_builder_finish(&k.key, ret_key);
    item_builder_deinit(&k.key);
    for (size_t i = 0; i < sizeof k.values / sizeof k.values[0]; i++)
        tc_buf_deinit(&k.values[i]);
    return err == TC_OK ? item_check(tc_buf_slice(ret_key)) : err;
}
