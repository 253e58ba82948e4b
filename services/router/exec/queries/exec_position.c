/* Makes up a LastEvaluatedKey for a page that has found no item.
 *
 * Any valid key continues a Scan, whether or not an item has it. Storage keys begin with a hash, so
 * a key in a given range can only be found by trying, or by decoding a storage key in that range.
 */
#include "router/exec/queries/exec_page.h"

#include "core/index/index.h"
#include "core/key/key.h"

#include <stdio.h>

enum {
    TRIES = 2048, /* about one for every two partitions of the largest table */
};

/* One number, encoded as each type that a key attribute can have. */
struct values {
    struct tc_buf string, number, binary;
};

static void add_attrs(struct item_builder *b, const struct expr_key_attr *attrs, size_t count,
                      const struct values *v) {
    for (size_t i = 0; i < count; i++) {
        const struct tc_buf *value = attrs[i].type == ITEM_S   ? &v->string
                                     : attrs[i].type == ITEM_N ? &v->number
                                                               : &v->binary;
        bool is_new = true; /* an index may share attributes with its table */
        for (size_t k = 0; k < b->count; k++)
            is_new = is_new && !tc_slice_eq(b->attrs[k].name, attrs[i].name);
        if (is_new)
            item_builder_add(b, attrs[i].name, tc_buf_slice(value));
    }
}

/* Append the key in which all attributes of both schemas have the value n. */
static tc_err append_candidate(const struct expr_key_schema schemas[2], unsigned n,
                               struct tc_buf *out) {
    struct item_builder b = {0};
    struct values v = {0};
    char text[16];
    (void)snprintf(text, sizeof text, "%u", n);
    item_put_string(&v.string, tc_slice_str(text));
    item_put_binary(&v.binary, tc_slice_str(text));
    tc_err err = item_put_number(&v.number, tc_slice_str(text));
    for (size_t i = 0; i < 2; i++) {
        add_attrs(&b, schemas[i].hash, schemas[i].hash_count, &v);
        add_attrs(&b, schemas[i].sort, schemas[i].sort_count, &v);
    }
    if (err == TC_OK)
        err = item_builder_finish(&b, out);
    item_builder_deinit(&b);
    tc_buf_deinit(&v.string);
    tc_buf_deinit(&v.number);
    tc_buf_deinit(&v.binary);
    return err;
}

bool exec__key_between(const Tercet__Pb__TableDescriptor *d, const struct exec_index *index,
                       struct tc_slice after, struct tc_slice before, struct tc_buf *ret_key) {
    struct expr_key_schema schemas[2] = {schema_table_key(d)};
    if (index)
        schemas[1] = schema_index_key(index->def);
    struct tc_buf key = {0}, stored = {0}, best = {0}, why = {0};
    tc_buf_append_slice(&best, after);
    tc_buf_clear(ret_key);
    for (unsigned n = 1; n <= TRIES; n++) {
        tc_buf_clear(&key);
        tc_buf_clear(&stored);
        bool valid = append_candidate(schemas, n, &key) == TC_OK &&
                     (index ? exec__index_start_key(index, tc_buf_slice(&key), &stored)
                            : exec__key_of_key(d, tc_buf_slice(&key), &stored, &why) == TC_OK);
        if (!valid || tc_slice_cmp(tc_buf_slice(&stored), tc_buf_slice(&best)) <= 0 ||
            tc_slice_cmp(tc_buf_slice(&stored), before) >= 0)
            continue;
        tc_buf_clear(&best);
        tc_buf_append_slice(&best, tc_buf_slice(&stored));
        tc_buf_clear(ret_key);
        tc_buf_append_slice(ret_key, tc_buf_slice(&key));
    }
    tc_buf_deinit(&key);
    tc_buf_deinit(&stored);
    tc_buf_deinit(&best);
    tc_buf_deinit(&why);
    return ret_key->len > 0;
}

static tc_err decode_key(const Tercet__Pb__TableDescriptor *d, const struct exec_index *index,
                         struct tc_slice stored, struct tc_buf *ret_key) {
    if (index)
        return index_position_decode(&index->schema, index->def, stored, ret_key);
    const struct expr_key_schema k = schema_table_key(d);
    const struct index_schema table = {.hash = {k.hash[0].name, k.hash[0].type},
                                       .range = {k.sort[0].name, k.sort[0].type},
                                       .has_range = k.sort_count > 0};
    return index_position_decode(&table, NULL, stored, ret_key);
}

static bool was_passed(const struct exec_page *p, struct tc_slice key) {
    struct tc_slice began = tc_buf_slice(&p->began), at = tc_buf_slice(&p->at);
    return p->reverse ? key_in_range(key, at, began)
                      : tc_slice_cmp(key, began) > 0 && tc_slice_cmp(key, at) <= 0;
}

bool exec__key_from_passed(const Tercet__Pb__TableDescriptor *d, struct exec_page *p,
                           struct tc_slice passed) {
    struct tc_buf stored = {0}, why = {0};
    bool found = decode_key(d, p->index, passed, &p->last) == TC_OK &&
                 (p->index ? exec__index_start_key(p->index, tc_buf_slice(&p->last), &stored)
                           : exec__key_of_key(d, tc_buf_slice(&p->last), &stored, &why) == TC_OK) &&
                 was_passed(p, tc_buf_slice(&stored));
    if (!found)
        tc_buf_clear(&p->last);
    tc_buf_deinit(&stored);
    tc_buf_deinit(&why);
    return found;
}
