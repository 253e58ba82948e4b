/* Searches while rows change, reads are deferred and memory is short. */
#include "model.h"

#include "proto/bytes.h"

#include <math.h>
#include <stdlib.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define OP(name) TERCET__PB__SEARCH_OP__SEARCH_##name

enum {
    STEPS_MAX = 16,
    MIB = 1 << 20,
};

struct request {
    size_t from, to; /* rows */
    uint32_t limit;
    size_t step_count;
    struct step {
        Tercet__Pb__SearchStep pb;
        int operands[2];
        struct tc_buf bytes[2];
        ProtobufCBinaryData values[2];
    } steps[STEPS_MAX];
};

static void draw_filter(struct model *m, struct request *r, int depth) {
    const Tercet__Pb__SearchOp op =
        (Tercet__Pb__SearchOp)(depth > 0 ? OP(AND) + tc_prng_below(&m->prng, 3)
                                         : tc_prng_below(&m->prng, OP(AND)));
    for (int i = op == OP(NOT); depth > 0 && i < 2; i++)
        draw_filter(m, r, (int)tc_prng_below(&m->prng, (uint64_t)depth));
    struct step *s = &r->steps[r->step_count++];
    tercet__pb__search_step__init(&s->pb);
    s->pb.op = op;
    s->pb.attribute = op <= OP(IN) && tc_prng_chance(&m->prng, 1, 2);
    s->pb.values = s->values;
    s->pb.n_values = op == OP(IN) ? 2 : depth == 0 && op != OP(EXISTS);
    for (size_t i = 0; i < s->pb.n_values; i++) {
        s->operands[i] = (int)tc_prng_below(&m->prng, 5) - 2;
        model_put_filter(&s->bytes[i], s->pb.attribute, s->operands[i]);
        s->values[i] = proto_bytes(tc_buf_slice(&s->bytes[i]));
    }
}

/* Evaluate the expression that ends before step *end, and move *end to its start. */
static bool holds(const struct request *r, const struct model_row *row, size_t *end) {
    const struct step *s = &r->steps[--*end];
    if (s->pb.op >= OP(AND)) {
        const bool a = holds(r, row, end), b = s->pb.op != OP(NOT) && holds(r, row, end);
        return s->pb.op == OP(NOT) ? !a : s->pb.op == OP(AND) ? a && b : a || b;
    }
    const int v = row->filters[s->pb.attribute], x = s->operands[0];
    const bool results[] = {true, v == x || v == s->operands[1], (v < x), v <= x, (v > x), v >= x};
    return v != MODEL_MISSING && results[s->pb.op];
}

static struct tc_slice bound_of(const struct model *m, size_t row) {
    return row == 0 || row == m->count ? TC_SLICE_EMPTY : tc_slice(m->rows[row].key, 2);
}

static void begin(struct model *m, struct request *r, struct vector_search *s) {
    Tercet__Pb__RangeRequest range = TERCET__PB__RANGE_REQUEST__INIT;
    Tercet__Pb__VectorSearch search = TERCET__PB__VECTOR_SEARCH__INIT;
    Tercet__Pb__SearchStep *steps[STEPS_MAX];
    float *query = model_vector(m);
    for (size_t i = 0; i < r->step_count; i++)
        steps[i] = &r->steps[i].pb;
    search.vector = proto_bytes(model_packed(m, query));
    search.filter = steps;
    search.n_filter = r->step_count;
    search.wants_vectors = true;
    range.search = &search;
    range.limit = r->limit;
    assert_int_equal(
        vector_search_init(s, m->cache, &range, bound_of(m, r->from), bound_of(m, r->to)), TC_OK);
    free(query);
    for (size_t i = 0; i < 2 * r->step_count; i++)
        tc_buf_deinit(&r->steps[i / 2].bytes[i % 2]);
    for (size_t i = 0; i < m->count; i++)
        m->rows[i].is_changed = false;
}

static size_t row_of(const uint8_t *key) {
    return (size_t)(key[0] << 8 | key[1]);
}

/* Check the contract of search.h, for an incomplete search up to its settled key. */
static void check_hits(const struct model *m, const struct request *r,
                       const struct vector_search *s, bool is_complete) {
    bool *is_hit = calloc(m->count, sizeof *is_hit);
    for (size_t i = 0; i < s->hits.count; i++) {
        const Tercet__Pb__SearchHit *hit = s->hits.at[i];
        const size_t row = row_of(hit->key.data);
        assert_true(row >= r->from && row < r->to && !is_hit[row]);
        assert_true(i == 0 || s->hits.at[i - 1]->distance <= hit->distance);
        assert_true(hit->distance == vector_distance(&s->query, proto_slice(hit->vector)));
        assert_int_equal(item_check(proto_slice(hit->item)), TC_OK);
        assert_true(m->rows[row].is_changed ||
                    tc_slice_eq(proto_slice(hit->vector), model_packed(m, m->rows[row].vector)));
        is_hit[row] = true;
    }
    for (size_t i = r->from; i < r->to; i++) {
        const struct model_row *row = &m->rows[i];
        size_t end = r->step_count;
        if (row->is_changed || row->vector == NULL)
            continue;
        if (end > 0 && !holds(r, row, &end))
            assert_false(is_hit[i]);
        else if (!is_hit[i] && (is_complete ||
                                tc_slice_cmp(tc_slice(row->key, 2), tc_buf_slice(&s->settled)) < 0))
            assert_true(vector_distance(&s->query, model_packed(m, row->vector)) >=
                        vector_hits_cutoff(&s->hits));
    }
    free(is_hit);
}

static void disturb(struct model *m, const struct vector_search *s) {
    for (size_t i = 0; i < s->candidates.count && i < 3 && tc_prng_chance(&m->prng, 1, 2); i++)
        model_write(m, row_of(s->candidates.at[i].key->data), tc_prng_chance(&m->prng, 1, 2));
    model_write(m, tc_prng_below(&m->prng, m->count), tc_prng_chance(&m->prng, 1, 2));
    if (tc_prng_chance(&m->prng, 1, 2000))
        vector_cache_clear(m->cache);
}

/* Returns true if the search had to repeat a part. */
static bool search_at_random(struct model *m, uint64_t now_ns) {
    struct request r = {
        .to = m->count,
        .limit = 1 + (uint32_t)tc_prng_below(&m->prng, tc_prng_chance(&m->prng, 1, 4) ? 100 : 4)};
    struct vector_search s;
    if (tc_prng_chance(&m->prng, 1, 2)) {
        r.from = tc_prng_below(&m->prng, m->count);
        r.to = r.from + 1 + tc_prng_below(&m->prng, m->count - r.from);
    }
    if (tc_prng_chance(&m->prng, 1, 2))
        draw_filter(m, &r, (int)tc_prng_below(&m->prng, 4));
    begin(m, &r, &s);
    const bool is_disturbed = tc_prng_chance(&m->prng, 1, 2);
    for (tc_err err; (err = vector_search_step(&s, &m->source, now_ns)) != TC_EEND;) {
        assert_true(err == TC_OK || err == TC_EPENDING);
        if (is_disturbed)
            disturb(m, &s);
        if (tc_prng_chance(&m->prng, 1, 200))
            check_hits(m, &r, &s, /* is_complete= */ false);
    }
    check_hits(m, &r, &s, /* is_complete= */ true);
    const bool has_repeated = s.is_cautious;
    assert_true(is_disturbed || !has_repeated);
    vector_search_deinit(&s);
    return has_repeated;
}

static void searches_find_the_nearest_rows(void **state) {
    (void)state;
    static const size_t budgets[] = {0, 40000, 150000, MIB};
    size_t repeated = 0;
    for (uint64_t seed = 0; seed < 60; seed++) {
        struct vector_pool *pool = vector_pool_new(budgets[seed % 4]);
        struct model m = {.prng = tc_prng(seed),
                          .data = seed % DATA_COUNT,
                          .dimensions = 1 + seed % 41,
                          .distance = seed % 3,
                          .count = 2000,
                          .defers_reads = true};
        model_init(&m, pool);
        for (uint64_t round = 0; round < 40; round++) {
            repeated += search_at_random(&m, round * VECTOR_IDLE_NS / 2);
            for (int i = 0; i < 300; i++)
                model_write(&m, tc_prng_below(&m.prng, m.count), round < 30);
            assert_true(pool->bytes <= pool->budget_bytes + 10000);
        }
        model_deinit(&m);
        vector_pool_free(pool);
    }
    assert_true(repeated > 10);
}

static void fill(struct model *m, struct vector_pool *pool) {
    m->prng = tc_prng(m->count);
    m->dimensions = 128;
    model_init(m, pool);
    for (size_t i = 0; i < m->count; i++)
        model_write(m, i, /* exists= */ true);
}

static struct vector_work search_all(struct model *m, uint64_t now_ns) {
    struct request r = {.to = m->count, .limit = 10};
    struct vector_search s;
    begin(m, &r, &s);
    while (vector_search_step(&s, &m->source, now_ns) == TC_OK)
        ;
    check_hits(m, &r, &s, /* is_complete= */ true);
    vector_search_deinit(&s);
    return s.work;
}

static void a_large_index_shares_the_memory_with_a_small_one(void **state) {
    (void)state;
    struct vector_pool *pool = vector_pool_new(MIB);
    struct model large = {.count = 8000}, small = {.count = 2000};
    fill(&large, pool);
    fill(&small, pool);
    assert_int_equal(search_all(&large, 0).scanned, large.count);
    const uint64_t alone = search_all(&large, 0).codes;
    assert_true(alone > 4500 && alone < large.count);
    assert_int_equal(search_all(&small, 0).scanned, small.count);
    for (int i = 0; i < 3; i++) {
        assert_in_range(search_all(&large, 0).codes, 2500, alone - 1500);
        const struct vector_work work = search_all(&small, 0);
        assert_int_equal(work.scanned, 0);
        assert_in_range(work.rescored, 10, 30);
    }
    (void)search_all(&large, VECTOR_IDLE_NS);
    assert_int_equal(small.cache->bytes, 0);
    model_deinit(&large);
    model_deinit(&small);
    vector_pool_free(pool);
}

static void hits_beyond_the_size_limit_have_no_item(void **state) {
    (void)state;
    struct vector_pool *pool = vector_pool_new(MIB);
    struct model m = {.count = 60, .padding_bytes = 400000};
    struct request r = {.to = m.count, .limit = 50};
    struct vector_search s;
    fill(&m, pool);
    begin(&m, &r, &s);
    while (vector_search_step(&s, &m.source, 0) == TC_OK)
        assert_true(s.hits.bytes <= INDEX_SEARCH_BYTES_MAX);
    assert_int_equal(s.hits.count, 50);
    for (size_t i = 0; i < s.hits.count; i++)
        assert_int_equal(s.hits.at[i]->item.len > 0, i < 41);
    vector_search_deinit(&s);
    model_deinit(&m);
    vector_pool_free(pool);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(searches_find_the_nearest_rows),
        cmocka_unit_test(a_large_index_shares_the_memory_with_a_small_one),
        cmocka_unit_test(hits_beyond_the_size_limit_have_no_item),
    };
    return code_tests() + cmocka_run_group_tests(tests, NULL, NULL);
}
