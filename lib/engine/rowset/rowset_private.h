/* The state of a row set, and the functions that its files share. */
#ifndef TC_ENGINE_ROWSET_PRIVATE_H
#define TC_ENGINE_ROWSET_PRIVATE_H

#include "engine/rowset/block.h"
#include "env/fs.h"

enum {
    ROWSET_FENCES_MAX = 128,
};

/* The scratch file. Its last blocks are still in memory. */
struct rowset_file {
    struct tc_fs *fs;
    char path[TC_FS_PATH_MAX];
    struct tc_file *file; /* NULL: not created yet */
    uint64_t written;     /* bytes in the file */
    struct tc_buf tail;   /* the blocks after them */
    size_t tail_bytes_max;
    struct crypto_scratch key;
};

/* The first key and the offset of a block. */
struct rowset_fence {
    struct tc_buf key;
    uint64_t offset;
};

/* Consecutive blocks with rows in strictly ascending key order. */
struct rowset_run {
    uint64_t start;
    uint64_t end;
    size_t first_hole; /* the holes from this one on were made after the run, and apply to it */
    struct tc_buf last_key;
    uint64_t block_count;
    uint64_t stride; /* every stride-th block has a fence; doubles when the fences are full */
    size_t fence_count;
    struct rowset_fence fences[ROWSET_FENCES_MAX];
};

/* The arguments of one rowset_drop. */
struct rowset_hole {
    struct tc_buf start;
    struct tc_buf end;
};

struct rowset {
    struct rowset_opts opts;
    tc_err err; /* the first error */
    struct rowset_file file;
    struct tc_buf buffer; /* encoded rows, in the order of their writes */
    size_t buffer_count;
    struct rowset_run **runs; /* oldest first; room for opts.runs_max */
    size_t run_count;
    struct rowset_hole *holes;
    size_t hole_count;
    struct rowset_merge *reader; /* positioned at the last result; NULL: none */
};

/* ---- run.c */

void rowset__file_deinit(struct rowset_file *f);
static inline uint64_t rowset__file_bytes(const struct rowset_file *f) {
    return f->written + f->tail.len;
}
/* Read the block at `offset` into `block`, and return its verified rows. */
TC_MUST_USE tc_err rowset__read_block(const struct rowset_file *f, uint64_t offset,
                                      struct tc_buf *block, struct tc_slice *ret_rows);

/* Create an empty run at the end of the file. */
struct rowset_run *rowset__run_new(const struct rowset *s);
void rowset__run_free(struct rowset_run *run);
/* Return the offset of a block from which reading finds the first row that is at least `key`. */
uint64_t rowset__run_find(const struct rowset_run *run, struct tc_slice key);

/* Appends rows to the run that ends where the file does. */
struct rowset_writer {
    struct rowset_file *file;
    struct rowset_run *run;
    struct tc_buf rows; /* of the current block */
};
TC_MUST_USE tc_err rowset__write_row(struct rowset_writer *w, const struct rowset_row *row);
/* Write the last block unless `err` is an error, and free the writer's memory. Returns the first
 * error. */
TC_MUST_USE tc_err rowset__write_end(struct rowset_writer *w, tc_err err);

/* ---- merge.c */

/* Start a merge of `count` runs of the set from position `first`, before the first row that is at
 * least `from`. The set's runs and holes must not change during a merge. Free *ret_merge even after
 * an error. */
TC_MUST_USE tc_err rowset__merge_begin(const struct rowset *s, size_t first, size_t count,
                                       struct tc_slice from, struct rowset_merge **ret_merge);
/* Return the newest row of the next key, which may be a deletion, or TC_EEND. Rows in holes are
 * skipped. The row is valid until the next call. */
TC_MUST_USE tc_err rowset__merge_next(struct rowset_merge *m, struct rowset_row *ret_row);
/* Return the key of the last result, or an empty key if there is none. */
struct tc_slice rowset__merge_key(const struct rowset_merge *m);
/* NULL is a no-op. */
void rowset__merge_free(struct rowset_merge *m);

#endif
