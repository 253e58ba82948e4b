/* A reference model for the B-tree (a sorted array of items), and a test harness for both. */
#ifndef TC_TESTS_BTREE_MODEL_H
#define TC_TESTS_BTREE_MODEL_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/assert.h"
#include "base/prng.h"
#include "crypto/ring.h"
#include "engine/btree/btree.h"
#include "env/sim/sim.h"

#define TREE_PATH "d/tree"

struct model_item {
    struct tc_buf key;
    struct tc_buf value;
};

struct model {
    struct model_item *items;
    size_t count;
    size_t max;
};

/* The distribution of keys and values in a test. */
struct model_mix {
    uint32_t key_space; /* distinct keys */
    uint32_t key_bytes_max;
    uint32_t value_bytes_max; /* most are far smaller */
    uint32_t prefix_bytes;    /* length of the prefix that all keys share */
};

void model_deinit(struct model *m);
void model_copy(struct model *to, const struct model *from);
void model_put(struct model *m, struct tc_slice key, struct tc_slice value);
bool model_delete(struct model *m, struct tc_slice key);
/* Index of the first key >= key. */
size_t model_find(const struct model *m, struct tc_slice key);
const struct model_item *model_get(const struct model *m, struct tc_slice key);

/* Generate key number n deterministically. Some keys are long, and some share long prefixes. */
void model_key(uint32_t n, const struct model_mix *mix, struct tc_buf *ret_key);
void model_value(struct tc_prng *rng, const struct model_mix *mix, struct tc_buf *ret_value);
/* Apply a random put to the model and the tree, or a delete with probability 1/delete_of. Asserts
 * that the tree returns the expected result. */
void model_step(struct model *m, struct btree *t, struct tc_prng *rng, const struct model_mix *mix,
                uint32_t delete_of);

/* Assert that the tree matches the model in forward and backward scans, gets, sums and counts. */
void model_assert_equal(const struct model *m, struct btree *t);
bool model_equals(const struct model *m, struct btree *t);
void model_assert_snapshot(const struct model *m, struct btree_snapshot *s);
void model_sums(const struct model *m, struct btree_sums *ret_sums);
/* Verify the last checkpoint and assert that it has no bad pages. */
void model_assert_verified(struct btree *t);

/* Run the tests with plain files and then with encrypted ones, and return the number of failures.
 */
int harness_run_both_forms(int (*run)(void));
/* Return the keys of the form that is being tested. */
struct btree_keys harness_keys(void);
struct sim_fs *harness_fs(uint64_t seed);
struct btree *harness_open(struct sim_fs *s, size_t cache_bytes);
struct btree_opts harness_opts(size_t cache_bytes);
void harness_checkpoint(struct btree *t, uint64_t index);

#endif
