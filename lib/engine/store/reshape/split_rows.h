/* Fills a child's B-tree with rows from its parents' durable checkpoints. The worker thread copies
 * a limited number of rows per job, so that other jobs are not held up. */
#ifndef TC_ENGINE_STORE_RESHAPE_SPLIT_ROWS_H
#define TC_ENGINE_STORE_RESHAPE_SPLIT_ROWS_H

#include "base/mutant.h"
#include "core/index/index_aux.h"
#include "engine/store/runtime/runtime.h"

enum {
    SPLIT_SOURCES_MAX = 2,
};

struct split_source {
    struct replica *parent; /* its jobs_out counts this copy until it is freed */
    struct lsm_snapshot *snap;
    struct tc_slice key; /* the next row; empty: none is left */
    struct tc_slice value;
};

struct split_rows {
    struct store_job job; /* must be first; the done callback calls store__split_rows_free */
    struct split_source sources[SPLIT_SOURCES_MAX];
    size_t source_count;
    size_t source_at;  /* the source being read */
    bool in_hash_zero; /* rows with hash zero are still to come */
    struct store_aux aux;
    bool global; /* the group belongs to a global index */
    struct tc_buf united;
    struct lsm_load *load;
    struct lsm *tree; /* the finished tree, detached */
    struct tc_fs *fs;
    char path[TC_FS_PATH_MAX];
    struct btree_opts opts;
    struct tc_buf start;
    struct tc_buf end;
    struct paxos_mark base;
    struct quorum_config config;
    uint64_t time_ns;
    void *user; /* the presplit that owns this copy; NULL when building a child */
    size_t side;
    bool ended; /* the copy has finished; `err` has the result */
    tc_err err;
};

/* The destination of a copy and its key range. */
struct split_rows_to {
    uint64_t group_id;
    struct btree_opts opts;
    struct tc_slice start, end;
    bool global;
    const struct paxos_mark *base; /* position for the stamp; NULL: index 0 */
    const struct quorum_config *config;
    uint64_t time_ns; /* for the stamp */
};

/* Create a copy operation, which pins the parents' checkpoints until it is freed. `right` is NULL
 * for a split. Returns NULL if too many checkpoints are pinned. */
struct split_rows *store__split_rows_new(struct store *s, const struct split_rows_to *to,
                                         struct replica *left, struct replica *right);
/* Return the open tree of a copy that has ended without an error. The caller closes it. */
struct lsm *store__split_rows_take_tree(struct split_rows *b);
void store__split_rows_free(struct split_rows *b);

/* For mutation testing: return true if an enabled mutant drops this lock or outcome row instead of
 * copying it with its item. */
static inline bool store__split_loses(struct tc_slice key) {
    return (TC_MUTANT("reshape-drops-locks") && index_key_kind(key) == INDEX_KIND_LOCK) ||
           (TC_MUTANT("reshape-drops-outcomes") && index_key_kind(key) == INDEX_KIND_OUTCOME);
}

#endif
