/* The codes of one replica of a vector index, in blocks that cover parts of its key range.
 *
 * Searches add the rows that they read, and the owner reports every write. The caches of a store
 * share a pool, which exceeds its budget by less than one block. A full pool takes room from blocks
 * that no search has used for VECTOR_IDLE_NS, and then from the largest cache. An index that does
 * not fit therefore keeps a stable part of its codes, and cannot keep a smaller index out.
 *
 * Invariant: a block has exactly the rows that exist in its range. One thread uses a pool.
 */
#ifndef TC_ENGINE_VECTOR_CACHE_H
#define TC_ENGINE_VECTOR_CACHE_H

#include "engine/vector/block.h"

#define VECTOR_IDLE_NS UINT64_C(60000000000)

struct vector_pool {
    size_t budget_bytes;
    size_t bytes;
    struct tc_list blocks; /* least recently searched first */
    struct tc_list caches;
};

struct vector_cache {
    struct vector_pool *pool;
    struct tc_list link;
    struct vector_shape shape;
    struct vector_block **blocks; /* disjoint, in key order */
    size_t count;
    size_t cap;
    size_t bytes;
};

struct vector_pool *vector_pool_new(size_t budget_bytes);
/* Free the caches first. */
void vector_pool_free(struct vector_pool *p);

struct vector_cache *vector_cache_new(struct vector_pool *p, const struct index_schema *s,
                                      const struct index_def *def);
void vector_cache_free(struct vector_cache *c);
/* Drop all blocks, because the rows are being replaced. */
void vector_cache_clear(struct vector_cache *c);
/* Report a write. `stored` is as for vector_row_read. */
void vector_cache_write(struct vector_cache *c, struct tc_slice key, struct tc_slice stored);

/* Return the block that covers `key`, and mark it as searched. If there is none, return NULL. In
 * both cases, ret_end gets the key at which that changes, or is empty. The results are valid until
 * a cache of the pool changes. */
const struct vector_block *vector_cache_find(struct vector_cache *c, struct tc_slice key,
                                             uint64_t now_ns, struct tc_slice *ret_end);
/* Cover [start, end), which no block overlaps. `row` is the only row in that range, or NULL.
 * Returns false if there is no room. */
bool vector_cache_add(struct vector_cache *c, struct tc_slice start, struct tc_slice end,
                      const struct vector_row *row, uint64_t now_ns);

#endif
