/* A block holds the codes, filter cells and keys of all rows in a key range, sorted by key. Each of
 * these has its own array, so that a search reads only the memory that it needs. */
#ifndef TC_ENGINE_VECTOR_BLOCK_H
#define TC_ENGINE_VECTOR_BLOCK_H

#include "base/list.h"
#include "engine/vector/code.h"
#include "engine/vector/filter.h"

struct vector_block {
    const struct vector_shape *shape;
    struct tc_buf start;
    struct tc_buf end; /* exclusive; empty: unbounded */
    size_t count;
    size_t cap;
    int8_t *codes;
    struct vector_scale *scales;
    uint64_t *columns[INDEX_FILTERS_MAX];
    struct tc_blob **keys;
    size_t key_bytes;

    /* These belong to cache.c. */
    struct vector_cache *cache;
    struct tc_list link;
    uint64_t searched_ns;
    size_t charged_bytes;
};

struct vector_block *vector_block_new(const struct vector_shape *shape, struct tc_slice start);
void vector_block_free(struct vector_block *b);
size_t vector_block_bytes(const struct vector_block *b);

struct tc_slice vector_block_key(const struct vector_block *b, size_t row);
/* Return the number of rows before `key`. */
size_t vector_block_rank(const struct vector_block *b, struct tc_slice key);
/* Add, replace or delete a row. Returns false, and changes nothing, if the block is too full. */
bool vector_block_write(struct vector_block *b, const struct vector_row *row);
/* Move the upper half of a full block to a new one. */
struct vector_block *vector_block_split(struct vector_block *b);

#endif
