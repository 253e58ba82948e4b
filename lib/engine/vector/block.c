#include "engine/vector/block.h"

#include "base/array.h"
#include "base/assert.h"
#include "base/blob.h"
#include "base/bytes.h"

enum {
    KEY_OVERHEAD_BYTES = 32, /* its pointer, its header and the allocator's rounding */
    /* Each searched HASH value needs a block, and adding one moves the cache's array of blocks. */
    BLOCK_BYTES_MIN = 4096,
};

struct vector_block *vector_block_new(const struct vector_shape *shape, struct tc_slice start) {
    struct vector_block *b = tc_calloc(1, sizeof *b);
    b->shape = shape;
    tc_buf_set(&b->start, start);
    tc_list_init(&b->link);
    return b;
}

void vector_block_free(struct vector_block *b) {
    for (size_t i = 0; i < b->count; i++)
        tc_blob_unref(b->keys[i]);
    for (size_t i = 0; i < b->shape->filter_count; i++)
        free(b->columns[i]);
    free(b->codes);
    free(b->scales);
    free((void *)b->keys);
    tc_buf_deinit(&b->start);
    tc_buf_deinit(&b->end);
    free(b);
}

size_t vector_block_bytes(const struct vector_block *b) {
    const size_t row_bytes = vector_code_bytes(b->shape) + sizeof *b->scales +
                             b->shape->filter_count * sizeof(uint64_t) + KEY_OVERHEAD_BYTES;
    return max_u64(sizeof *b + b->start.cap + b->end.cap + b->cap * row_bytes + b->key_bytes,
                   BLOCK_BYTES_MIN);
}

struct tc_slice vector_block_key(const struct vector_block *b, size_t row) {
    return tc_blob_slice(b->keys[row]);
}

size_t vector_block_rank(const struct vector_block *b, struct tc_slice key) {
    size_t low = 0, high = tc_slice_eq(key, tc_buf_slice(&b->start)) ? 0 : b->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (tc_slice_cmp(vector_block_key(b, middle), key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Set the number of rows. The arrays keep little spare room, because it counts toward the budget.
 */
static void resize(struct vector_block *b, size_t count) {
    b->count = count;
    if (count <= b->cap && b->cap <= count + count / 2 + 1)
        return;
    b->cap = min_u64(count + count / 4 + 1, VECTOR_BLOCK_ROWS_MAX);
    TC_RESIZE(b->codes, b->cap * vector_code_bytes(b->shape));
    TC_RESIZE(b->scales, b->cap);
    b->keys = tc_realloc((void *)b->keys, b->cap, sizeof(struct tc_blob *));
    for (size_t i = 0; i < b->shape->filter_count; i++)
        TC_RESIZE(b->columns[i], b->cap);
}

static void move_rows(struct vector_block *to, size_t to_row, const struct vector_block *from,
                      size_t from_row, size_t count) {
    const size_t width = vector_code_bytes(to->shape);
    memmove(to->codes + to_row * width, from->codes + from_row * width, count * width);
    memmove(to->scales + to_row, from->scales + from_row, count * sizeof *to->scales);
    memmove(to->keys + to_row, from->keys + from_row, count * sizeof(struct tc_blob *));
    for (size_t i = 0; i < to->shape->filter_count; i++)
        memmove(to->columns[i] + to_row, from->columns[i] + from_row, count * sizeof(uint64_t));
}

static void insert_row(struct vector_block *b, size_t at, struct tc_slice key) {
    resize(b, b->count + 1);
    move_rows(b, at + 1, b, at, b->count - 1 - at);
    b->keys[at] = tc_blob_dup(key);
    b->key_bytes += key.len;
}

static void delete_row(struct vector_block *b, size_t at) {
    b->key_bytes -= b->keys[at]->len;
    tc_blob_unref(b->keys[at]);
    move_rows(b, at, b, at + 1, b->count - 1 - at);
    resize(b, b->count - 1);
}

bool vector_block_write(struct vector_block *b, const struct vector_row *row) {
    const size_t at = vector_block_rank(b, row->key);
    const bool exists = at < b->count && tc_slice_eq(vector_block_key(b, at), row->key);
    if (row->vector.len == 0) {
        if (exists)
            delete_row(b, at);
        return true;
    }
    if (!exists && b->count == VECTOR_BLOCK_ROWS_MAX)
        return false;
    if (!exists)
        insert_row(b, at, row->key);
    b->scales[at] =
        vector_encode(b->shape, row->vector, b->codes + at * vector_code_bytes(b->shape));
    for (size_t i = 0; i < b->shape->filter_count; i++)
        b->columns[i][at] = vector_cell(row->filters[i]);
    return true;
}

struct vector_block *vector_block_split(struct vector_block *b) {
    TC_ASSERT(b->count == VECTOR_BLOCK_ROWS_MAX);
    const size_t half = VECTOR_BLOCK_ROWS_MAX / 2;
    struct vector_block *upper = vector_block_new(b->shape, vector_block_key(b, half));
    tc_buf_set(&upper->end, tc_buf_slice(&b->end));
    tc_buf_set(&b->end, tc_buf_slice(&upper->start));
    resize(upper, half);
    move_rows(upper, 0, b, half, half);
    resize(b, half);
    for (size_t i = 0; i < half; i++)
        upper->key_bytes += upper->keys[i]->len;
    b->key_bytes -= upper->key_bytes;
    return upper;
}
