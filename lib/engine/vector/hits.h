/* The best hits of a search so far, by ascending distance and then by key.
 *
 * A key has at most one hit. Hits beyond the first INDEX_SEARCH_BYTES_MAX lose their item and their
 * vector. A hit never moves up, so such a hit either drops out or makes the result too large.
 */
#ifndef TC_ENGINE_VECTOR_HITS_H
#define TC_ENGINE_VECTOR_HITS_H

#include "core/index/index_vector.h"
#include "proto/storage.pb-c.h"

/* Initialize it with `limit`, from 1 to INDEX_SEARCH_HITS_MAX, and zeros. */
struct vector_hits {
    size_t limit;
    Tercet__Pb__SearchHit *at[INDEX_SEARCH_HITS_MAX];
    size_t count;
    size_t bytes; /* of the items and vectors */
};

void vector_hits_deinit(struct vector_hits *h);
/* Return the distance of the worst hit, or infinity while more hits are needed. */
double vector_hits_cutoff(const struct vector_hits *h);
/* Add a copy of the hit, if it is among the best and its key is new. */
void vector_hits_add(struct vector_hits *h, const Tercet__Pb__SearchHit *hit);

#endif
