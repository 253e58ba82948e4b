#include "scrub/compare/compare.h"

#include "base/assert.h"

/* Pairwise agreement: same[i][k] is true if copies i and k are equal. */
struct agreement {
    size_t count;
    bool same[COMPARE_COPIES_MAX][COMPARE_COPIES_MAX];
};

/* Return a copy that belongs to the majority, or count if there is no majority. */
static size_t find_majority(const struct agreement *b) {
    for (size_t i = 0; i < b->count; i++) {
        size_t votes = 0;
        for (size_t k = 0; k < b->count; k++)
            votes += b->same[i][k];
        if (2 * votes > b->count)
            return i;
    }
    return b->count;
}

static bool same_copy(const struct compare_copy *a, const struct compare_copy *b) {
    return a->chain == b->chain && a->item_count == b->item_count &&
           memcmp(&a->sums, &b->sums, sizeof a->sums) == 0;
}

static void mark_buckets(const struct compare_copy *const *copies, size_t count,
                         struct compare_result *v) {
    for (uint32_t b = 0; b < BTREE_BUCKET_COUNT; b++) {
        const uint64_t *first = &copies[0]->sums.sum[2 * b];
        for (size_t i = 1; i < count && !v->bucket[b]; i++)
            v->bucket[b] = memcmp(first, &copies[i]->sums.sum[2 * b], 2 * sizeof *first) != 0;
        v->bucket_count += v->bucket[b];
    }
}

void compare_copies(const struct compare_copy *const *copies, size_t count,
                    struct compare_result *ret_verdict) {
    TC_ASSERT(count <= COMPARE_COPIES_MAX);
    *ret_verdict = (struct compare_result){.equal = true, .decided = true};
    struct agreement b = {.count = count};
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < count; k++) {
            b.same[i][k] = same_copy(copies[i], copies[k]);
            ret_verdict->equal &= b.same[i][k];
        }
    if (ret_verdict->equal)
        return;
    size_t truth = find_majority(&b);
    ret_verdict->decided = truth < count;
    for (size_t i = 0; i < count && truth < count; i++) {
        ret_verdict->bad[i] = !b.same[truth][i];
        ret_verdict->other_log[i] = copies[i]->chain != copies[truth]->chain;
    }
    mark_buckets(copies, count, ret_verdict);
}

/* Find the lowest key at the cursors in `at`. Return false if all copies are exhausted. */
static bool find_lowest_key(const struct compare_key_list *copies, size_t count, const size_t *at,
                            struct tc_slice *ret_key) {
    bool any = false;
    for (size_t i = 0; i < count; i++) {
        if (at[i] >= copies[i].count)
            continue;
        struct tc_slice key = copies[i].keys[at[i]];
        if (!any || tc_slice_cmp(key, *ret_key) < 0)
            *ret_key = key;
        any = true;
    }
    return any;
}

/* Compare the copies at one key and advance past it. Return true if they differ. */
static bool compare_key(const struct compare_key_list *copies, size_t count, size_t *at,
                        struct compare_key_result *k) {
    struct agreement b = {.count = count};
    bool equal = true;
    for (size_t i = 0; i < count; i++) {
        k->absent[i] = at[i] >= copies[i].count || !tc_slice_eq(copies[i].keys[at[i]], k->key);
        k->hash[i] = k->absent[i] ? 0 : copies[i].hashes[at[i]++];
    }
    for (size_t i = 0; i < count; i++)
        for (size_t j = 0; j < count; j++) {
            b.same[i][j] = k->absent[i] == k->absent[j] && k->hash[i] == k->hash[j];
            equal &= b.same[i][j];
        }
    size_t truth = find_majority(&b);
    k->decided = truth < count;
    for (size_t i = 0; i < count; i++)
        k->bad[i] = truth < count && !b.same[truth][i];
    return !equal;
}

void compare_bucket(const struct compare_key_list *copies, size_t count,
                    void (*visit)(void *user, const struct compare_key_result *key), void *user) {
    TC_ASSERT(count <= COMPARE_COPIES_MAX);
    size_t at[COMPARE_COPIES_MAX] = {0};
    struct compare_key_result k = {.decided = false};
    while (find_lowest_key(copies, count, at, &k.key))
        if (compare_key(copies, count, at, &k))
            visit(user, &k);
}
