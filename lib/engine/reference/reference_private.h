/* Private types and functions of the reference module. */
#ifndef TC_ENGINE_REFERENCE_PRIVATE_H
#define TC_ENGINE_REFERENCE_PRIVATE_H

#include "engine/reference/reference.h"
#include "env/fs.h"

enum {
    PROBLEM_BYTES = 160,
};

/* A B-tree in a scratch file. `uses` counts the references that share it. */
struct reference_file {
    struct tc_fs *fs;
    struct btree *tree;
    uint32_t uses;
    char path[TC_FS_PATH_MAX];
};

struct reference {
    struct reference_file *file;
    struct btree *tree; /* same as file->tree */
    uint64_t group_id;
    struct btree_sums others; /* content sums of the rows that other groups had already stored */
    struct paxos_mark at;
    struct reference_times times;
    struct tc_buf last_key; /* last key loaded from the snapshot */
    uint64_t seal_index;    /* index of the entry that ended this log; 0: none */
    uint16_t seal_type;
    uint64_t seal_group_ids[2]; /* SPLIT: both children; SEAL, MERGE: the merged group and 0 */
    struct tc_buf split_key;
    uint64_t right_group_id; /* MERGE: the right group and the position of its SEAL */
    struct paxos_mark right_at;
    char problem[PROBLEM_BYTES];
};

/* Like btree_put, but writes a checkpoint and retries if there are too many dirty pages. */
TC_MUST_USE tc_err reference__put(struct reference *r, struct tc_slice key, struct tc_slice value);
/* Copy all rows of `right` into `left`. Backfill progress rows are copied only if `backfills` is
 * set, because the progress of one group does not apply to the merged group. */
TC_MUST_USE tc_err reference__copy_rows(struct reference *left, struct reference *right,
                                        bool backfills);

#endif
