/* A layered tree on a simulated disk, next to the B-tree tests' reference model. */
#ifndef TC_TESTS_LSM_HARNESS_H
#define TC_TESTS_LSM_HARNESS_H

#include "../btree/model.h"
#include "engine/btree/pool.h"
#include "engine/lsm/lsm.h"

#define OK(call) assert_int_equal(call, TC_OK)

struct rig {
    struct sim_fs *disk; /* NULL on a real disk */
    struct tc_fs *fs;
    const char *path;
    struct btree_pool *pool;
    struct lsm *tree;
    struct crypto_ring *ring; /* owned; NULL: use harness_keys */
    struct model now;
    struct model_mix mix;
    struct tc_prng rng;
    uint64_t runs_from_bytes;
    uint64_t index; /* of the last checkpoint that was begun */
};

extern const struct lsm_merge_limits RIG_ANY_MERGE;

/* Make an empty tree on a new disk. It is layered from the start. */
void rig_init(struct rig *r, uint64_t seed, const struct btree_pool_opts *pool);
void rig_deinit(struct rig *r);
tc_err rig_open(struct rig *r);
void rig_close(struct rig *r);
struct btree_keys rig_keys(const struct rig *r);
/* Add a key generation, or start to encrypt a plain tree. */
void rig_rotate(struct rig *r);

/* These change the tree and the model. */
void rig_put(struct rig *r, struct tc_slice key, struct tc_slice value);
void rig_delete(struct rig *r, struct tc_slice key);
void rig_write(struct rig *r, uint32_t count, uint32_t delete_percent);
/* Put or delete the items [from, to), whose keys are their numbers. */
void rig_put_range(struct rig *r, uint64_t from, uint64_t to, size_t value_bytes);
void rig_delete_range(struct rig *r, uint64_t from, uint64_t to);

tc_err rig_checkpoint(struct rig *r);
/* Run one merge to its end, or return the error of lsm_merge_begin. */
tc_err rig_merge(struct rig *r, const struct lsm_merge_limits *limits);
void rig_merge_all(struct rig *r);
tc_err rig_finish_merge(struct rig *r, struct lsm_merge *m);
/* Rewrite all outdated files. Any checkpoints repeat the durable stamp. */
tc_err rig_rewrite(struct rig *r);
/* Give the tree a base of `items` and then `runs` small runs. */
void rig_build_layers(struct rig *r, uint32_t items, uint32_t runs);

/* Assert that scans in both directions, gets, sums and counts match the model. */
void rig_assert_equal(struct lsm *t, const struct model *m);
void rig_assert_snapshot(struct lsm_snapshot *s, const struct model *m);
struct btree_verify_result rig_verify(struct lsm *t);
void rig_assert_verified(struct lsm *t);

struct rig_files {
    char paths[64][48];
    size_t count;
    uint64_t bytes;
};
struct rig_files rig_files(struct rig *r);
/* Delete the files that the open tree does not own, as a store does when it starts. */
void rig_sweep(struct rig *r);

#endif
