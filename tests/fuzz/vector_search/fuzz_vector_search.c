/* Fuzzes a vector search as sent by a router. The input is a RangeRequest, whose group id selects
 * the distance function. An accepted search must end, and find the same distances from the rows
 * alone, with some of their codes, and with all of them. */
#include "base/assert.h"
#include "base/bytes.h"
#include "base/minmax.h"
#include "core/key/key.h"
#include "engine/vector/search.h"
#include "proto/bytes.h"

#include <math.h>
#include <stdio.h>

enum {
    ROWS = VECTOR_BLOCK_ROWS_MAX + 24,
    DIMENSIONS = 3,
    STEPS_MAX = 4 * ROWS,
    READS_PER_MISS = 23,
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint8_t keys[ROWS][2];
static struct tc_buf rows[ROWS];
static size_t read_count;

/* Some rows are tombstones, lack the filter attributes, or have a zero or an extreme vector. */
static void make_row(int i) {
    const float scale = i % 7 == 0 ? ldexpf(1, i % 270 - 149) : (float)(i % 31);
    const float vector[DIMENSIONS] = {scale * (float)(i % 5 - 2), scale * (float)(i % 9), -scale};
    const bool has_filters = i % 4 != 0;
    struct tc_buf item = {0};
    char text[16];
    snprintf(text, sizeof text, "%d", i % 11 - 5);
    tc_buf_append_u8(&item, has_filters ? 3 : 1);
    if (has_filters) {
        tc_buf_append_lenbytes(&item, TC_SLICE_LIT("n"));
        TC_IGNORE(item_put_number(&item, tc_slice_str(text))); /* the text is valid */
        tc_buf_append_lenbytes(&item, TC_SLICE_LIT("s"));
        item_put_string(&item, tc_slice_str(text));
    }
    tc_buf_append_lenbytes(&item, TC_SLICE_LIT("v"));
    item_put_binary(&item, tc_slice(vector, sizeof vector));
    index_version_put(i % 50 == 1 ? TC_SLICE_EMPTY : tc_buf_slice(&item), 1, &rows[i]);
    keys[i][0] = (uint8_t)(i / 2);
    keys[i][1] = (uint8_t)(i % 2);
    tc_buf_deinit(&item);
}

static tc_err next_row(struct vector_source *source, struct tc_slice from, bool continues,
                       struct tc_slice *ret_key, struct tc_slice *ret_value) {
    (void)source;
    (void)continues;
    if (++read_count % READS_PER_MISS == 0)
        return TC_EPENDING;
    for (size_t i = from.len > 0 ? 2u * from.data[0] : 0; i < ROWS; i++) {
        *ret_key = tc_slice(keys[i], sizeof keys[i]);
        *ret_value = tc_buf_slice(&rows[i]);
        if (tc_slice_cmp(*ret_key, from) >= 0)
            return TC_OK;
    }
    return TC_EEND;
}

static tc_err get_row(struct vector_source *source, struct tc_slice key,
                      struct tc_slice *ret_value) {
    struct tc_slice found;
    const tc_err err = next_row(source, key, /* continues= */ false, &found, ret_value);
    TC_ASSERT(err == TC_EPENDING || (err == TC_OK && tc_slice_eq(found, key)));
    return err;
}

/* Returns false if the request is rejected. */
static bool run_search(struct vector_search *s, struct vector_cache *cache,
                       const Tercet__Pb__RangeRequest *req) {
    struct vector_source source = {get_row, next_row};
    const struct tc_slice start = proto_slice(req->start), end = proto_slice(req->end);
    tc_err err = vector_search_init(s, cache, req, start, end);
    if (err == TC_EINVAL)
        return false;
    read_count = 0;
    for (size_t i = 0; i < STEPS_MAX && (err == TC_OK || err == TC_EPENDING); i++)
        err = vector_search_step(s, &source, /* now_ns= */ 0);
    TC_ASSERT(err == TC_EEND && s->hits.count == min_u64(req->limit, s->work.matches));
    for (size_t i = 0; i < s->hits.count; i++) {
        const Tercet__Pb__SearchHit *hit = s->hits.at[i];
        TC_ASSERT(isfinite(hit->distance));
        TC_ASSERT(i == 0 || s->hits.at[i - 1]->distance <= hit->distance);
        TC_ASSERT(key_in_range(proto_slice(hit->key), start, end));
        TC_ASSERT(item_check(proto_slice(hit->item)) == TC_OK);
        TC_ASSERT((hit->vector.len > 0) == (req->search->wants_vectors != 0));
    }
    return true;
}

static void fuzz_request(const Tercet__Pb__RangeRequest *req) {
    const enum index_distance distance = (enum index_distance)(req->group_id % 3);
    const struct index_schema schema = {
        .defs = {{.vector = {TC_SLICE_LIT("v"), DIMENSIONS, distance, .filter_count = 2}}},
        .filters = {{TC_SLICE_LIT("n"), ITEM_N}, {TC_SLICE_LIT("s"), ITEM_S}}};
    struct vector_pool *pool = vector_pool_new(/* budget_bytes= */ 4096);
    struct vector_cache *cache = vector_cache_new(pool, &schema, &schema.defs[0]);
    struct vector_search first, again;
    const bool is_valid = run_search(&first, cache, req);
    pool->budget_bytes = SIZE_MAX;
    for (int n = 0; is_valid && n < 2; n++) {
        (void)run_search(&again, cache, req);
        TC_ASSERT(again.work.matches == first.work.matches);
        for (size_t i = 0; i < first.hits.count; i++)
            TC_ASSERT(again.hits.at[i]->distance == first.hits.at[i]->distance);
        vector_search_deinit(&again);
    }
    vector_search_deinit(&first);
    vector_cache_free(cache);
    vector_pool_free(pool);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    Tercet__Pb__RangeRequest *req = tercet__pb__range_request__unpack(NULL, size, data);
    for (int i = 0; i < ROWS && rows[i].len == 0; i++)
        make_row(i);
    if (req && req->search)
        fuzz_request(req);
    tercet__pb__range_request__free_unpacked(req, NULL);
    return 0;
}
