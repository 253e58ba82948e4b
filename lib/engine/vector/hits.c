#include "engine/vector/hits.h"

#include "base/assert.h"
#include "proto/bytes.h"

#include <math.h>

static Tercet__Pb__SearchHit *copy_hit(const Tercet__Pb__SearchHit *hit) {
    return (Tercet__Pb__SearchHit *)proto_dup(&hit->base);
}

void vector_hits_deinit(struct vector_hits *h) {
    while (h->count > 0)
        tercet__pb__search_hit__free_unpacked(h->at[--h->count], NULL);
}

double vector_hits_cutoff(const struct vector_hits *h) {
    return h->count == h->limit ? h->at[h->count - 1]->distance : INFINITY;
}

static bool is_better(const Tercet__Pb__SearchHit *a, const Tercet__Pb__SearchHit *b) {
    if (a->distance != b->distance)
        return a->distance < b->distance;
    return tc_slice_cmp(proto_slice(a->key), proto_slice(b->key)) < 0;
}

static void limit_bytes(struct vector_hits *h) {
    h->bytes = 0;
    for (size_t i = 0; i < h->count; i++) {
        Tercet__Pb__SearchHit *whole = h->at[i];
        if (h->bytes + whole->item.len + whole->vector.len <= INDEX_SEARCH_BYTES_MAX) {
            h->bytes += whole->item.len + whole->vector.len;
            continue;
        }
        Tercet__Pb__SearchHit bare = *whole;
        bare.item.len = bare.vector.len = 0;
        h->at[i] = copy_hit(&bare);
        tercet__pb__search_hit__free_unpacked(whole, NULL);
    }
}

void vector_hits_add(struct vector_hits *h, const Tercet__Pb__SearchHit *hit) {
    TC_ASSERT(h->limit > 0 && h->limit <= INDEX_SEARCH_HITS_MAX);
    if (h->count == h->limit && !is_better(hit, h->at[h->count - 1]))
        return;
    for (size_t i = 0; i < h->count; i++)
        if (tc_slice_eq(proto_slice(h->at[i]->key), proto_slice(hit->key)))
            return;
    if (h->count == h->limit)
        tercet__pb__search_hit__free_unpacked(h->at[--h->count], NULL);
    size_t at = h->count++;
    for (; at > 0 && is_better(hit, h->at[at - 1]); at--)
        h->at[at] = h->at[at - 1];
    h->at[at] = copy_hit(hit);
    limit_bytes(h);
}
