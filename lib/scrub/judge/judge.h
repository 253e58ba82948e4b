/* Compares several copies of one group and determines which of them are wrong.
 *
 * The copies are the storage replicas and, if it could be built, the reference replica rebuilt from
 * the archive. All are taken at the same log index. If more than half of the copies agree, the
 * others are wrong. Without such a majority no copy is blamed: the result is undecided, and an
 * operator must investigate.
 *
 * Pure. Limits: JUDGE_COPIES_MAX copies.
 */
#ifndef TC_SCRUB_JUDGE_H
#define TC_SCRUB_JUDGE_H

#include "engine/btree/btree.h"

enum {
    JUDGE_COPIES_MAX = 8,
};

struct judge_copy {
    struct btree_sums sums;
    uint64_t item_count;
    uint64_t chain; /* chain hash of the log at the compared index */
};

struct judge_verdict {
    bool equal;
    bool decided; /* a majority agrees, and bad[] marks the other copies */
    bool bad[JUDGE_COPIES_MAX];
    bool other_log[JUDGE_COPIES_MAX]; /* the copy's log also differs from the majority's */
    bool bucket[BTREE_BUCKET_COUNT];  /* the copies differ in this bucket */
    uint32_t bucket_count;
};

void judge_copies(const struct judge_copy *const *copies, size_t count,
                  struct judge_verdict *ret_verdict);

/* The items of one bucket in one copy, in ascending key order. */
struct judge_keys {
    size_t count;
    const struct tc_slice *keys;
    const uint64_t *hashes;
};

struct judge_key {
    struct tc_slice key;
    bool decided;
    bool bad[JUDGE_COPIES_MAX];    /* the copy differs from the majority; only if decided */
    bool absent[JUDGE_COPIES_MAX]; /* this copy does not have the key */
};

/* Call visit, in key order, for every key whose item is not the same in all copies. */
void judge_bucket(const struct judge_keys *copies, size_t count,
                  void (*visit)(void *user, const struct judge_key *key), void *user);

#endif
