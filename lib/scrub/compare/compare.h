/* Compares several copies of one group and determines which of them are wrong.
 *
 * The copies are the storage replicas and, if it could be built, the reference replica rebuilt from
 * the archive. All are taken at the same log index. If more than half of the copies agree, the
 * others are wrong. Without such a majority no copy is blamed: the result is undecided, and an
 * operator must investigate.
 *
 * The functions are pure, and compare at most COMPARE_COPIES_MAX copies.
 */
#ifndef TC_SCRUB_COMPARE_H
#define TC_SCRUB_COMPARE_H

#include "engine/btree/btree.h"

enum {
    COMPARE_COPIES_MAX = 8,
};

struct compare_copy {
    struct btree_sums sums;
    uint64_t item_count;
    uint64_t chain; /* chain hash of the log at the compared index */
};

struct compare_result {
    bool equal;
    bool decided; /* a majority agrees, and bad[] marks the other copies */
    bool bad[COMPARE_COPIES_MAX];
    bool other_log[COMPARE_COPIES_MAX]; /* the copy's log also differs from the majority's */
    bool bucket[BTREE_BUCKET_COUNT];    /* the copies differ in this bucket */
    uint32_t bucket_count;
};

void compare_copies(const struct compare_copy *const *copies, size_t count,
                    struct compare_result *ret_verdict);

/* The items of one bucket in one copy, in ascending key order. */
struct compare_key_list {
    size_t count;
    const struct tc_slice *keys;
    const uint64_t *hashes;
};

struct compare_key_result {
    struct tc_slice key;
    bool decided;
    bool bad[COMPARE_COPIES_MAX];      /* the copy differs from the majority; only if decided */
    bool absent[COMPARE_COPIES_MAX];   /* this copy does not have the key */
    uint64_t hash[COMPARE_COPIES_MAX]; /* 0 if the key is absent */
};

/* Call `visit`, in key order, for every key whose item is not the same in all copies. */
void compare_bucket(const struct compare_key_list *copies, size_t count,
                    void (*visit)(void *user, const struct compare_key_result *key), void *user);

#endif
