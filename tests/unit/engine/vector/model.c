#include "model.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/bytes.h"

#include <math.h>
#include <stdio.h>

static size_t first_row_from(struct tc_slice key) {
    return key.len == 0 ? 0 : (size_t)(key.data[0] << 8 | key.data[1]) + (key.len > 2);
}

static tc_err get_row(struct vector_source *source, struct tc_slice key,
                      struct tc_slice *ret_value) {
    struct model *m = TC_CONTAINER(source, struct model, source);
    if (m->defers_reads && tc_prng_chance(&m->prng, 1, 10))
        return TC_EPENDING;
    *ret_value = tc_buf_slice(&m->rows[first_row_from(key)].stored);
    return TC_OK;
}

static tc_err next_row(struct vector_source *source, struct tc_slice from, bool continues,
                       struct tc_slice *ret_key, struct tc_slice *ret_value) {
    struct model *m = TC_CONTAINER(source, struct model, source);
    (void)continues;
    for (size_t i = first_row_from(from); i < m->count; i++) {
        *ret_key = tc_slice(m->rows[i].key, 2);
        if (m->rows[i].stored.len > 0)
            return get_row(source, *ret_key, ret_value);
    }
    return TC_EEND;
}

void model_init(struct model *m, struct vector_pool *pool) {
    const struct index_schema s = {
        .defs = {{.vector = {TC_SLICE_LIT("v"), (uint32_t)m->dimensions, m->distance, 0, 2}}},
        .filters = {{TC_SLICE_LIT("n"), ITEM_N}, {TC_SLICE_LIT("s"), ITEM_S}}};
    m->source = (struct vector_source){get_row, next_row};
    m->cache = vector_cache_new(pool, &s, &s.defs[0]);
    m->rows = tc_calloc(m->count, sizeof *m->rows);
    for (size_t i = 0; i < m->count; i++)
        m->rows[i] = (struct model_row){.key = {(uint8_t)(i >> 8), (uint8_t)i}};
}

void model_deinit(struct model *m) {
    for (size_t i = 0; i < m->count; i++) {
        tc_buf_deinit(&m->rows[i].stored);
        free(m->rows[i].vector);
    }
    free(m->rows);
    vector_cache_free(m->cache);
}

float *model_vector(struct model *m) {
    float *x = tc_calloc(m->dimensions, sizeof *x);
    const int exponent = (int)tc_prng_below(&m->prng, 278) - 149;
    for (size_t i = 0; i < m->dimensions; i++) {
        x[i] = (float)tc_prng_below(&m->prng, 1999999) / 1e6f - 0.999999f;
        if (m->data == DATA_CLUSTERED)
            x[i] += 1e5f;
        if (m->data == DATA_EXTREME)
            x[i] = ldexpf(x[i], exponent);
        if (m->data == DATA_REPEATED)
            x[i] = (float)(exponent % 2);
    }
    if (m->data == DATA_OUTLIER)
        x[0] = 20;
    return x;
}

struct tc_slice model_packed(const struct model *m, const float *vector) {
    return tc_slice(vector, m->dimensions * sizeof *vector);
}

void model_put_filter(struct tc_buf *out, size_t attribute, int value) {
    char text[16];
    snprintf(text, sizeof text, "%de-1", value);
    if (attribute == 0)
        TC_IGNORE(item_put_number(out, tc_slice_str(text)));
    else
        item_put_string(out, tc_slice_str(text));
}

static void draw_item(struct model *m, struct model_row *row, struct tc_buf *out) {
    tc_buf_append_u8(out, 2);
    for (size_t i = 0; i < 2; i++) {
        row->filters[i] = MODEL_MISSING + (int)tc_prng_below(&m->prng, 6);
        if (row->filters[i] == MODEL_MISSING)
            continue;
        out->data[0]++;
        tc_buf_append_lenbytes(out, m->cache->shape.filters[i].name);
        model_put_filter(out, i, row->filters[i]);
    }
    row->vector = model_vector(m);
    tc_buf_append_lenbytes(out, TC_SLICE_LIT("v"));
    item_put_binary(out, model_packed(m, row->vector));
    tc_buf_append_lenbytes(out, TC_SLICE_LIT("x"));
    tc_buf_append_u8(out, ITEM_B);
    tc_buf_append_varint(out, m->padding_bytes);
    memset(tc_buf_extend(out, m->padding_bytes), 0, m->padding_bytes);
    TC_ASSERT(item_check(tc_buf_slice(out)) == TC_OK);
}

void model_write(struct model *m, size_t row, bool exists) {
    struct model_row *r = &m->rows[row];
    struct tc_buf item = {0};
    free(r->vector);
    r->vector = NULL;
    r->is_changed = true;
    tc_buf_clear(&r->stored);
    if (exists)
        draw_item(m, r, &item);
    if (exists || tc_prng_chance(&m->prng, 1, 4))
        index_version_put(tc_buf_slice(&item), 1, &r->stored);
    vector_cache_write(m->cache, tc_slice(r->key, 2), tc_buf_slice(&r->stored));
    tc_buf_deinit(&item);
}
