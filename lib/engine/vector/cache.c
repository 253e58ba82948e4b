#include "engine/vector/cache.h"

#include "base/array.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "core/key/key.h"

struct vector_pool *vector_pool_new(size_t budget_bytes) {
    struct vector_pool *p = tc_calloc(1, sizeof *p);
    p->budget_bytes = budget_bytes;
    tc_list_init(&p->blocks);
    tc_list_init(&p->caches);
    return p;
}

void vector_pool_free(struct vector_pool *p) {
    TC_ASSERT(tc_list_empty(&p->caches) && p->bytes == 0);
    free(p);
}

struct vector_cache *vector_cache_new(struct vector_pool *p, const struct index_schema *s,
                                      const struct index_def *def) {
    struct vector_cache *c = tc_calloc(1, sizeof *c);
    c->pool = p;
    tc_list_push_back(&p->caches, &c->link);
    vector_shape_init(&c->shape, s, def);
    return c;
}

void vector_cache_free(struct vector_cache *c) {
    if (c == NULL)
        return;
    vector_cache_clear(c);
    tc_list_remove(&c->link);
    vector_shape_deinit(&c->shape);
    free((void *)c->blocks);
    free(c);
}

/* ---- the array of blocks */

/* Return the number of blocks that start at or before the key. */
static size_t count_started(const struct vector_cache *c, struct tc_slice key) {
    size_t low = 0, high = c->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (tc_slice_cmp(tc_buf_slice(&c->blocks[middle]->start), key) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool covers(const struct vector_block *b, struct tc_slice key) {
    return key_in_range(key, tc_buf_slice(&b->start), tc_buf_slice(&b->end));
}

static void charge(struct vector_block *b, size_t bytes) {
    b->cache->bytes = b->cache->bytes - b->charged_bytes + bytes;
    b->cache->pool->bytes = b->cache->pool->bytes - b->charged_bytes + bytes;
    b->charged_bytes = bytes;
}

static void insert_block(struct vector_cache *c, size_t at, struct vector_block *b) {
    TC_RESERVE(c->blocks, c->cap, c->count + 1, 16);
    memmove(c->blocks + at + 1, c->blocks + at, (c->count++ - at) * sizeof(struct vector_block *));
    c->blocks[at] = b;
    b->cache = c;
}

static void drop_block(struct vector_cache *c, size_t at) {
    struct vector_block *b = c->blocks[at];
    memmove(c->blocks + at, c->blocks + at + 1, (--c->count - at) * sizeof(struct vector_block *));
    charge(b, 0);
    tc_list_remove(&b->link);
    vector_block_free(b);
}

void vector_cache_clear(struct vector_cache *c) {
    while (c->count > 0)
        drop_block(c, c->count - 1);
}

/* ---- the budget */

static void mark_searched(struct vector_block *b, uint64_t now_ns) {
    b->searched_ns = now_ns;
    tc_list_remove(&b->link);
    tc_list_push_back(&b->cache->pool->blocks, &b->link);
}

static struct vector_cache *largest_cache(struct vector_cache *any) {
    struct vector_cache *largest = any;
    struct tc_list *caches = &any->pool->caches;
    for (struct tc_list *at = caches->next; at != caches; at = at->next) {
        struct vector_cache *c = TC_CONTAINER(at, struct vector_cache, link);
        largest = c->bytes > largest->bytes ? c : largest;
    }
    return largest;
}

/* Drop one block in favor of `c`. The largest cache must stay the larger of the two, or it would
 * take the room back. */
static bool drop_for(struct vector_cache *c, uint64_t now_ns) {
    if (tc_list_empty(&c->pool->blocks))
        return false;
    struct vector_block *oldest = TC_CONTAINER(c->pool->blocks.next, struct vector_block, link);
    if (now_ns >= oldest->searched_ns + VECTOR_IDLE_NS) {
        drop_block(oldest->cache, count_started(oldest->cache, tc_buf_slice(&oldest->start)) - 1);
        return true;
    }
    struct vector_cache *largest = largest_cache(c);
    if (largest->bytes < c->bytes + 2 * largest->blocks[largest->count - 1]->charged_bytes)
        return false;
    drop_block(largest, largest->count - 1);
    return true;
}

/* ---- writes */

/* Split the full block at `at`, and write the row to its half. */
static void split_and_write(struct vector_cache *c, size_t at, const struct vector_row *row) {
    struct vector_block *lower = c->blocks[at], *upper = vector_block_split(lower);
    insert_block(c, at + 1, upper);
    upper->searched_ns = lower->searched_ns;
    tc_list_push_front(&lower->link, &upper->link);
    const bool fits = vector_block_write(covers(lower, row->key) ? lower : upper, row);
    TC_ASSERT(fits);
    charge(upper, vector_block_bytes(upper));
}

void vector_cache_write(struct vector_cache *c, struct tc_slice key, struct tc_slice stored) {
    struct vector_row row;
    const size_t started = count_started(c, key), bytes_before = c->bytes;
    if (started == 0 || !covers(c->blocks[started - 1], key))
        return;
    struct vector_block *b = c->blocks[started - 1];
    if (vector_row_read(&c->shape, key, stored, &row) != TC_OK) {
        drop_block(c, started - 1); /* the next search reads the row, and reports the error */
        return;
    }
    if (!vector_block_write(b, &row))
        split_and_write(c, started - 1, &row);
    charge(b, vector_block_bytes(b));
    /* The next search adds these rows again if they deserve the room. */
    if (c->bytes > bytes_before && c->pool->bytes > c->pool->budget_bytes)
        drop_block(c, started - 1);
}

/* ---- searches */

const struct vector_block *vector_cache_find(struct vector_cache *c, struct tc_slice key,
                                             uint64_t now_ns, struct tc_slice *ret_end) {
    const size_t started = count_started(c, key);
    if (started == 0 || !covers(c->blocks[started - 1], key)) {
        *ret_end = started < c->count ? tc_buf_slice(&c->blocks[started]->start) : TC_SLICE_EMPTY;
        return NULL;
    }
    struct vector_block *b = c->blocks[started - 1];
    mark_searched(b, now_ns);
    *ret_end = tc_buf_slice(&b->end);
    return b;
}

bool vector_cache_add(struct vector_cache *c, struct tc_slice start, struct tc_slice end,
                      const struct vector_row *row, uint64_t now_ns) {
    while (c->pool->bytes >= c->pool->budget_bytes)
        if (!drop_for(c, now_ns))
            return false;
    const size_t started = count_started(c, start);
    struct vector_block *b = started > 0 ? c->blocks[started - 1] : NULL;
    TC_ASSERT(b == NULL || !covers(b, start));
    if (b == NULL || !tc_slice_eq(tc_buf_slice(&b->end), start) ||
        (row && b->count == VECTOR_BLOCK_ROWS_MAX)) {
        b = vector_block_new(&c->shape, start);
        insert_block(c, started, b);
    }
    tc_buf_set(&b->end, end);
    const bool fits = row == NULL || vector_block_write(b, row);
    TC_ASSERT(fits);
    charge(b, vector_block_bytes(b));
    mark_searched(b, now_ns);
    return true;
}
