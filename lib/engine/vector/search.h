/* Finds the nearest rows in a key range of a vector index (docs/internals/protocols/vectors.md).
 *
 * A search advances in short steps, and the rows and the cache may change between them. Each hit is
 * a matching row as it was at some step, with its exact distance. A matching row that stays
 * unchanged is left out only if there are `limit` hits and none is worse.
 *
 * The module has no clock and does no I/O of its own.
 */
#ifndef TC_ENGINE_VECTOR_SEARCH_H
#define TC_ENGINE_VECTOR_SEARCH_H

#include "engine/vector/cache.h"
#include "engine/vector/candidates.h"
#include "engine/vector/hits.h"

/* The stored rows. Results are valid until the next call, and any call may return TC_EPENDING. */
struct vector_source {
    /* The value is empty if the key does not exist. */
    tc_err (*get)(struct vector_source *s, struct tc_slice key, struct tc_slice *ret_value);
    /* Read the first row at or after `from`, or return TC_EEND.
     *    continues  `from` directly follows the row of the previous call */
    tc_err (*next)(struct vector_source *s, struct tc_slice from, bool continues,
                   struct tc_slice *ret_key, struct tc_slice *ret_value);
};

struct vector_search {
    struct vector_hits hits;
    struct tc_buf settled; /* the hits cover all keys before this one */
    struct vector_work {
        uint64_t codes;    /* compared with the query */
        uint64_t cells;    /* tested by the filter */
        uint64_t scanned;  /* rows that were read because they had no code */
        uint64_t rescored; /* rows that were read as candidates */
        uint64_t row_bytes;
        uint64_t matches; /* among the codes and the scanned rows */
    } work;

    /* The remaining fields are private. */
    struct vector_cache *cache;
    struct vector_query query;
    struct vector_filter filter;
    struct tc_buf projection;
    bool wants_vectors;
    struct tc_buf end;
    struct tc_buf position; /* the candidates cover the keys from `settled` to this one */
    bool is_at_end;
    struct vector_candidates candidates;
    size_t block_count; /* searched since `settled` */
    bool is_rescoring;
    size_t rescored_count;
    bool is_cautious;         /* only hits rule other rows out, and candidates do not */
    struct tc_buf scratch[2]; /* the item of a hit, before and after the projection */
    struct tc_buf gap_end;
    struct tc_buf successor;
};

/* Start to search [start, end) for an untrusted request that has `search`. The cache must outlive
 * the search. Call vector_search_deinit even after an error. Errors   TC_EINVAL  the request is
 * malformed, or does not fit the index */
TC_MUST_USE tc_err vector_search_init(struct vector_search *s, struct vector_cache *cache,
                                      const Tercet__Pb__RangeRequest *request,
                                      struct tc_slice start, struct tc_slice end);
void vector_search_deinit(struct vector_search *s);
/* Estimate the memory that the search holds between its steps. */
size_t vector_search_bytes(const struct vector_search *s);
/* Search one block, or read a few rows. Returns TC_OK if more steps are needed.
 *    Errors   TC_EEND      the hits are complete
 *             TC_EPENDING  continue when the source has finished its reads
 *             TC_ECORRUPT  a row has no valid vector; and the other errors of the source */
TC_MUST_USE tc_err vector_search_step(struct vector_search *s, struct vector_source *source,
                                      uint64_t now_ns);

#endif
