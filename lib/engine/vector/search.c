#include "engine/vector/search.h"

#include "base/bytes.h"
#include "base/minmax.h"
#include "core/expr/expr.h"
#include "proto/bytes.h"

#include <math.h>

enum {
    /* The candidates are rescored after this much, so that an interrupted search loses little. */
    BLOCKS_MAX = 1024,
    CANDIDATES_MAX = 1024,
    STEP_ROWS_MAX = 64,
    STEP_BYTES_MAX = 128 << 10,
    CODES_AHEAD = 4,
    READS_AHEAD = 16,
};

static bool is_before(struct tc_slice key, struct tc_slice end) {
    return end.len == 0 || tc_slice_cmp(key, end) < 0;
}

tc_err vector_search_init(struct vector_search *s, struct vector_cache *cache,
                          const Tercet__Pb__RangeRequest *request, struct tc_slice start,
                          struct tc_slice end) {
    const struct tc_slice vector = proto_slice(request->search->vector);
    const struct tc_slice projection = proto_slice(request->projection);
    *s = (struct vector_search){.hits.limit = request->limit,
                                .candidates.limit = request->limit,
                                .cache = cache,
                                .wants_vectors = request->search->wants_vectors,
                                .is_at_end = !is_before(start, end)};
    if (request->limit == 0 || request->limit > INDEX_SEARCH_HITS_MAX ||
        !vector_is_valid(&cache->shape, vector) ||
        (projection.len > 0 && expr_check(projection, EXPR_PROJECTION) != TC_OK))
        return TC_EINVAL;
    vector_query_init(&s->query, &cache->shape, vector);
    tc_buf_set(&s->projection, projection);
    tc_buf_set(&s->settled, start);
    tc_buf_set(&s->position, start);
    tc_buf_set(&s->end, end);
    return vector_filter_init(&s->filter, &cache->shape, request->search);
}

void vector_search_deinit(struct vector_search *s) {
    vector_hits_deinit(&s->hits);
    vector_query_deinit(&s->query);
    vector_filter_deinit(&s->filter);
    vector_candidates_deinit(&s->candidates);
    tc_buf_deinit(&s->settled);
    tc_buf_deinit(&s->projection);
    tc_buf_deinit(&s->end);
    tc_buf_deinit(&s->position);
    tc_buf_deinit(&s->scratch[0]);
    tc_buf_deinit(&s->scratch[1]);
    tc_buf_deinit(&s->gap_end);
    tc_buf_deinit(&s->successor);
}

size_t vector_search_bytes(const struct vector_search *s) {
    const size_t query_bytes =
        vector_code_bytes(s->query.shape) * (sizeof *s->query.elements + sizeof *s->query.code);
    return query_bytes + vector_filter_bytes(&s->filter) + s->projection.len + s->hits.bytes +
           s->candidates.cap * sizeof *s->candidates.at + s->scratch[0].cap + s->scratch[1].cap;
}

static void advance(struct vector_search *s, struct tc_slice to) {
    tc_buf_set(&s->position, to);
    s->is_at_end = tc_slice_eq(to, tc_buf_slice(&s->end));
}

/* ---- scoring a row */

static struct tc_slice item_of(struct vector_search *s, const struct vector_row *row) {
    tc_buf_clear(&s->scratch[0]);
    vector_row_append_item(&s->cache->shape, row, &s->scratch[0]);
    if (s->projection.len == 0)
        return tc_buf_slice(&s->scratch[0]);
    tc_buf_clear(&s->scratch[1]);
    expr_project(tc_buf_slice(&s->projection), tc_buf_slice(&s->scratch[0]), &s->scratch[1]);
    return tc_buf_slice(&s->scratch[1]);
}

/* Add the row to the hits if it belongs there. Returns true if it matches the filter. */
static bool score_row(struct vector_search *s, const struct vector_row *row) {
    Tercet__Pb__SearchHit hit = TERCET__PB__SEARCH_HIT__INIT;
    s->work.row_bytes += row->key.len + row->stored.len;
    if (row->vector.len == 0 || !vector_filter_matches(&s->filter, row))
        return false;
    hit.distance = vector_distance(&s->query, row->vector);
    if (hit.distance >= vector_hits_cutoff(&s->hits))
        return true;
    hit.key = proto_bytes(row->key);
    hit.item = proto_bytes(item_of(s, row));
    if (s->wants_vectors)
        hit.vector = proto_bytes(row->vector);
    vector_hits_add(&s->hits, &hit);
    return true;
}

/* ---- rows without codes */

/* Score the next rows before s->gap_end, and add them to the cache while it has room. */
static tc_err scan_rows(struct vector_search *s, struct vector_source *source, uint64_t now_ns) {
    const struct tc_slice end = tc_buf_slice(&s->gap_end);
    const uint64_t bytes_max = s->work.row_bytes + STEP_BYTES_MAX;
    bool has_room = true;
    for (size_t i = 0; i < STEP_ROWS_MAX && s->work.row_bytes < bytes_max; i++) {
        const struct tc_slice from = tc_buf_slice(&s->position);
        struct tc_slice key, value, to = end;
        struct vector_row row;
        const tc_err err = source->next(source, from, /* continues= */ i > 0, &key, &value);
        if (err != TC_OK && err != TC_EEND)
            return err;
        const bool has_row = err == TC_OK && is_before(key, end);
        if (has_row) {
            TC_TRY(vector_row_read(&s->cache->shape, key, value, &row));
            s->work.scanned++;
            s->work.matches += score_row(s, &row);
            tc_buf_set(&s->successor, key);
            tc_buf_append_u8(&s->successor, 0);
            to = tc_buf_slice(&s->successor);
        }
        has_room = has_room && vector_cache_add(s->cache, from, to, has_row ? &row : NULL, now_ns);
        advance(s, to);
        tc_buf_set(&s->settled, to);
        if (tc_slice_eq(to, end))
            break;
    }
    return TC_OK;
}

/* ---- rows with codes */

/* Return the distance from which a row is not needed. */
static double cutoff_of(const struct vector_search *s) {
    return fmin(vector_hits_cutoff(&s->hits),
                s->is_cautious ? INFINITY : vector_candidates_cutoff(&s->candidates));
}

static void scan_block(struct vector_search *s, const struct vector_block *b, struct tc_slice end) {
    uint16_t rows[VECTOR_BLOCK_ROWS_MAX];
    vector_kernel *const kernel = vector_kernel_best();
    const size_t width = vector_code_bytes(b->shape);
    const size_t from = vector_block_rank(b, tc_buf_slice(&s->position));
    const size_t to =
        tc_slice_eq(end, tc_buf_slice(&b->end)) ? b->count : vector_block_rank(b, end);
    const size_t count = vector_filter_select(&s->filter, b->columns, from, to, rows);
    double cutoff = cutoff_of(s);
    for (size_t i = 0; i < count; i++) {
        const size_t row = rows[i], upcoming = rows[min_u64(i + CODES_AHEAD, count - 1)];
        __builtin_prefetch(&b->scales[upcoming]);
        const int32_t product =
            kernel(s->query.code, b->codes + row * width, width, b->codes + upcoming * width);
        const struct vector_bounds bounds =
            vector_distance_bounds(&s->query, &b->scales[row], product);
        if (bounds.lower >= cutoff)
            continue;
        vector_candidates_add(&s->candidates, b->keys[row], bounds);
        cutoff = cutoff_of(s);
    }
    s->work.cells += (to - from) * s->filter.count;
    s->work.codes += count;
    s->work.matches += count;
    s->block_count++;
    advance(s, end);
}

/* ---- rescoring the candidates */

static void begin_rescoring(struct vector_search *s) {
    vector_candidates_sort(&s->candidates);
    s->is_rescoring = true;
    s->rescored_count = 0;
}

/* Rows were ruled out by the candidates' cutoff. If the hits do not reach it, a candidate has
 * changed meanwhile, and one of those rows may have to take its place. */
static void end_rescoring(struct vector_search *s) {
    if (vector_hits_cutoff(&s->hits) > cutoff_of(s)) {
        s->is_cautious = true;
        s->is_at_end = false;
        tc_buf_set(&s->position, tc_buf_slice(&s->settled));
    } else {
        tc_buf_set(&s->settled, tc_buf_slice(&s->position));
    }
    vector_candidates_clear(&s->candidates);
    s->is_rescoring = false;
    s->block_count = 0;
}

/* Start to read the next candidates, so that the reads run concurrently. */
static void prefetch_candidates(const struct vector_search *s, struct vector_source *source) {
    const size_t end = min_u64(s->rescored_count + READS_AHEAD, s->candidates.count);
    struct tc_slice value;
    for (size_t i = s->rescored_count + 1; i < end && s->candidates.at[i].lower < cutoff_of(s); i++)
        TC_IGNORE(source->get(source, tc_blob_slice(s->candidates.at[i].key), &value));
}

static tc_err rescore_next(struct vector_search *s, struct vector_source *source) {
    struct tc_slice value;
    struct vector_row row;
    if (s->rescored_count == s->candidates.count ||
        s->candidates.at[s->rescored_count].lower >= vector_hits_cutoff(&s->hits)) {
        end_rescoring(s);
        return TC_OK;
    }
    const struct tc_slice key = tc_blob_slice(s->candidates.at[s->rescored_count].key);
    const tc_err err = source->get(source, key, &value);
    if (err == TC_EPENDING)
        prefetch_candidates(s, source);
    TC_TRY(err);
    TC_TRY(vector_row_read(&s->cache->shape, key, value, &row));
    (void)score_row(s, &row);
    s->rescored_count++;
    s->work.rescored++;
    return TC_OK;
}

/* ---- steps */

static tc_err scan_next(struct vector_search *s, struct vector_source *source, uint64_t now_ns) {
    struct tc_slice end;
    const struct vector_block *b =
        vector_cache_find(s->cache, tc_buf_slice(&s->position), now_ns, &end);
    if (end.len == 0 || !is_before(end, tc_buf_slice(&s->end)))
        end = tc_buf_slice(&s->end);
    if (b == NULL && s->block_count == 0) {
        tc_buf_set(&s->gap_end, end);
        return scan_rows(s, source, now_ns);
    }
    if (b)
        scan_block(s, b, end);
    if (b == NULL || s->is_at_end || s->block_count >= BLOCKS_MAX ||
        s->candidates.count >= CANDIDATES_MAX)
        begin_rescoring(s);
    return TC_OK;
}

tc_err vector_search_step(struct vector_search *s, struct vector_source *source, uint64_t now_ns) {
    if (s->is_rescoring)
        TC_TRY(rescore_next(s, source));
    else if (!s->is_at_end)
        TC_TRY(scan_next(s, source, now_ns));
    return s->is_at_end && !s->is_rescoring ? TC_EEND : TC_OK;
}
