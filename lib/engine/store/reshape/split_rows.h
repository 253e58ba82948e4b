/* store__split_rows: the rows of a child's B-tree, read from its parents' durable checkpoints by
 * the worker, a slice at a time so that other work of the store gets its turn.
 */
#ifndef TC_ENGINE_STORE_RESHAPE_SPLIT_ROWS_H
#define TC_ENGINE_STORE_RESHAPE_SPLIT_ROWS_H

#include "base/mutant.h"
#include "core/index/index_aux.h"
#include "engine/store/runtime/runtime.h"

enum {
    SPLIT_SOURCES_MAX = 2,
};

struct split_source {
    struct replica *parent; /* jobs_out counts this copy until its end */
    struct btree_snapshot *snap;
    struct tc_slice key; /* the next row; empty: none is left */
    struct tc_slice value;
};

struct split_rows {
    struct store_job job; /* first: whoever has it done frees it with store__split_rows_free */
    struct split_source sources[SPLIT_SOURCES_MAX];
    size_t source_count;
    size_t source_at; /* the one that is read */
    bool homeless;    /* rows with hash zero are still to come */
    struct store_aux aux;
    bool global; /* of a global index */
    struct tc_buf united;
    struct btree_load *load;
    struct tc_fs *fs;
    char path[TC_FS_PATH_MAX];
    struct btree_opts opts;
    struct tc_buf start;
    struct tc_buf end;
    struct paxos_mark base;
    struct quorum_config config;
    void *user; /* whose copy it is, if it is no child's */
    size_t side;
    bool ended; /* the whole B-tree is durable, or err says why not */
    tc_err err;
};

/* Where the rows go, and which. */
struct split_rows_to {
    uint64_t group_id;
    struct btree_opts opts;
    struct tc_slice start, end;
    bool global;
    const struct paxos_mark *base; /* of the stamp; NULL: of index 0 */
    const struct quorum_config *config;
};

/* right: NULL for a split. The checkpoints stay until the copy is freed. NULL: too many are pinned.
 */
struct split_rows *store__split_rows_new(struct store *s, const struct split_rows_to *to,
                                         struct replica *left, struct replica *right);
void store__split_rows_free(struct split_rows *b);

/* A deliberate fault: locks, or outcomes, do not go where their items go. */
static inline bool store__split_loses(struct tc_slice key) {
    return (TC_MUTANT("reshape-drops-locks") && index_key_kind(key) == INDEX_KIND_LOCK) ||
           (TC_MUTANT("reshape-drops-outcomes") && index_key_kind(key) == INDEX_KIND_OUTCOME);
}

#endif
