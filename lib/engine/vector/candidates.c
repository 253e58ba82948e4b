#include "engine/vector/candidates.h"

#include "base/array.h"
#include "base/sort.h"

#include <math.h>

void vector_candidates_clear(struct vector_candidates *c) {
    while (c->count > 0)
        tc_blob_unref(c->at[--c->count].key);
}

void vector_candidates_deinit(struct vector_candidates *c) {
    vector_candidates_clear(c);
    free(c->at);
}

double vector_candidates_cutoff(const struct vector_candidates *c) {
    return c->count >= c->limit ? c->uppers[c->limit - 1] : INFINITY;
}

void vector_candidates_add(struct vector_candidates *c, struct tc_blob *key,
                           struct vector_bounds bounds) {
    if (bounds.upper < vector_candidates_cutoff(c)) {
        size_t at = min_u64(c->count, c->limit - 1);
        for (; at > 0 && bounds.upper < c->uppers[at - 1]; at--)
            c->uppers[at] = c->uppers[at - 1];
        c->uppers[at] = bounds.upper;
    }
    TC_RESERVE(c->at, c->cap, c->count + 1, 256);
    c->at[c->count++] = (struct vector_candidate){bounds.lower, tc_blob_ref(key)};
}

static int compare_candidates(const void *left, const void *right) {
    const struct vector_candidate *a = left, *b = right;
    if (a->lower != b->lower)
        return a->lower < b->lower ? -1 : 1;
    return tc_slice_cmp(tc_blob_slice(a->key), tc_blob_slice(b->key));
}

void vector_candidates_sort(struct vector_candidates *c) {
    tc_sort(c->at, c->count, sizeof *c->at, compare_candidates);
}
