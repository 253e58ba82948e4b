/* The rows that may be among the best, judging by the bounds of their distances. */
#ifndef TC_ENGINE_VECTOR_CANDIDATES_H
#define TC_ENGINE_VECTOR_CANDIDATES_H

#include "base/blob.h"
#include "engine/vector/code.h"

struct vector_candidate {
    double lower;
    struct tc_blob *key;
};

/* Initialize it with `limit`, the number of hits wanted, and zeros. */
struct vector_candidates {
    size_t limit;
    struct vector_candidate *at;
    size_t count;
    size_t cap;
    double uppers[INDEX_SEARCH_HITS_MAX]; /* the least upper bounds, ascending */
};

void vector_candidates_deinit(struct vector_candidates *c);
void vector_candidates_clear(struct vector_candidates *c);
/* Add a row, and take a reference to its key. */
void vector_candidates_add(struct vector_candidates *c, struct tc_blob *key,
                           struct vector_bounds bounds);
/* Return a distance that `limit` candidates do not exceed, or infinity if there are fewer. */
double vector_candidates_cutoff(const struct vector_candidates *c);
/* Sort the candidates by their lower bounds. */
void vector_candidates_sort(struct vector_candidates *c);

#endif
