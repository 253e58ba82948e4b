/* Private types and functions of the log-structured merge tree. */
#ifndef TC_ENGINE_LSM_LSM_PRIVATE_H
#define TC_ENGINE_LSM_LSM_PRIVATE_H

#include "base/assert.h"
#include "base/list.h"
#include "engine/btree/immutable.h"
#include "engine/lsm/gaps.h"
#include "engine/lsm/lsm.h"
#include "engine/lsm/memtable.h"
#include "engine/lsm/policy.h"
#include "env/fs.h"

enum {
    LSM_LAYERS_MAX = LSM_RUNS_MAX + 1,
};

/* The base or a run. A layer that a merge has replaced lives on until its last reader ends. */
struct lsm_layer {
    struct btree *tree;
    struct lsm_span span; /* zeros while the base takes writes */
    uint32_t refs;
    bool merging;
};

/* Where a tree's files are. Other threads may read it, so the keys are published atomically. */
struct lsm_place {
    struct tc_fs *fs;
    char *path; /* of the base */
    uint64_t group_id;
    struct crypto_random *random; /* set before `ring` */
    const struct crypto_ring *_Atomic ring;
};

struct lsm {
    struct lsm_place place;
    struct btree_opts opts; /* `pool` is always set */
    bool pool_owned;
    uint64_t runs_from_bytes; /* 0: runs are not allowed */

    /* Oldest first; layers[0] is the base. All runs are part of the durable checkpoint. */
    struct lsm_layer *layers[LSM_LAYERS_MAX];
    uint32_t layer_count;
    uint64_t shape;  /* incremented when the set of layers and tables changes */
    uint64_t change; /* incremented by each write */

    /* Writes go to `active`. The base becomes immutable on disk with the next checkpoint. */
    bool layered;
    struct memtable *active; /* NULL until the first write after a checkpoint began */
    struct memtable *frozen; /* being written by the checkpoint */
    struct btree_sums *sums; /* NULL while unloaded; they then equal those of the newest layer */
    uint64_t item_count;
    uint64_t item_bytes;
    struct lsm_gaps gaps;
    struct tc_buf head;       /* the durable head file; empty while the base is mutable */
    struct btree_stamp stamp; /* points into `head` */
    uint32_t head_generation;

    struct tc_list snapshots;
    uint32_t rewrite_checkpoints; /* that a rewrite of the mutable base has requested */
    bool rewrite_waits;           /* the last of them has not begun */

    bool checkpointing;
    bool failed; /* a write failed, so the state of the files is unknown */
    bool touched;
    struct btree_damage damage; /* `what` is NULL if none was found */
};

static inline struct btree *lsm__base(const struct lsm *t) {
    return t->layers[0]->tree;
}
static inline struct lsm_layer *lsm__newest(const struct lsm *t) {
    return t->layers[t->layer_count - 1];
}
static inline bool lsm__is_run(const struct lsm_layer *l) {
    return l->span.first > 0;
}
static inline bool lsm__is_copying_base(const struct lsm *t) {
    return t->layers[0]->merging && !btree_is_immutable(lsm__base(t));
}

/* tree.c */
/* Make a layer of a tree that btree_load_publish returned. */
struct lsm_layer *lsm__layer_adopt(struct lsm *t, struct btree *tree, const struct lsm_span *span);
void lsm__layer_unref(struct lsm_layer *l);
/* Stop writing to the base. */
void lsm__make_layered(struct lsm *t);
/* Stop writing to the base if runs are allowed and it is large enough. */
void lsm__layer_if_large(struct lsm *t);
/* Make sure that a layered tree has its `sums`. */
TC_MUST_USE tc_err lsm__load_sums(struct lsm *t);
/* Tell the pool how much memory the tables use. */
void lsm__charge(struct lsm *t);
/* Remember the damage, which may be NULL, for lsm_last_damage. */
void lsm__note_damage(struct lsm *t, const struct btree_damage *bad);
/* Return `err`, the result of a call on the layer, after noting any damage. */
tc_err lsm__checked(struct lsm *t, const struct lsm_layer *l, tc_err err);
/* Make `head`, which must be valid, the durable head. Takes over its memory. */
void lsm__keep_head(struct lsm *t, struct tc_buf *head, uint32_t key_generation);

/* merge.c */
TC_MUST_USE tc_err lsm__merge_new(struct lsm *t, const struct lsm_choice *choice,
                                  struct lsm_merge **ret_merge);

/* keys.c */
struct btree_keys lsm__keys(const struct lsm_place *p);

/* files.c */
/* Return TC_EINVAL if the path leaves no room for the suffixes of the other files. */
TC_MUST_USE tc_err lsm__check_path(const char *path);
void lsm__layer_path(const struct lsm_place *p, const struct lsm_span *span,
                     char path[TC_FS_PATH_MAX]);
/* Append the head from its file to `out`, and decode it.
 *   Errors   TC_ECORRUPT (also if it is missing), TC_EKEY, TC_EIO, TC_EUNAVAILABLE */
TC_MUST_USE tc_err lsm__head_read(const struct lsm_place *p, struct tc_buf *out,
                                  struct lsm_head *ret_head, uint32_t *ret_generation);
/* Durably replace the head file. After TC_EFULL or TC_EUNAVAILABLE it is unchanged. */
TC_MUST_USE tc_err lsm__head_write(const struct lsm_place *p, struct tc_slice head,
                                   uint32_t *ret_generation);
/* Make the base and the directory durable. */
TC_MUST_USE tc_err lsm__sync_files(const struct lsm_place *p);
/* Delete the files that accompanied a base that was replaced or deleted. */
TC_MUST_USE tc_err lsm__remove_runs(struct tc_fs *fs, const char *path);

/* writer.c: writes one layer, on any thread. */
struct lsm_writer {
    struct btree_load *load; /* NULL before begin and after publish */
    struct lsm_span span;
    struct tc_buf stored;
    const struct btree_stamp *stamp; /* of a mutable base; NULL for an immutable layer */
};
TC_MUST_USE tc_err lsm__writer_begin(struct lsm_writer *w, const struct lsm_place *p,
                                     const struct lsm_span *span, const struct btree_stamp *stamp);
TC_MUST_USE tc_err lsm__writer_add(struct lsm_writer *w, struct tc_slice key,
                                   const struct lsm_entry *e);
/* As btree_load_publish. */
TC_MUST_USE tc_err lsm__writer_publish(struct lsm_writer *w, const struct btree_totals *totals,
                                       struct btree **ret_tree);
/* Free the writer, and delete its file unless it was published. */
void lsm__writer_deinit(struct lsm_writer *w);

/* snapshot.c: reads adjacent layers from disk in key order, on any thread. */
struct lsm_input {
    struct lsm_layer *layer;
    struct btree_snapshot *snap;
    struct tc_slice key; /* empty: the layer is exhausted */
    bool consumed;       /* `key` must be advanced */
};
struct lsm_snapshot {
    struct tc_list link;                     /* in the tree's `snapshots` */
    struct lsm_input inputs[LSM_LAYERS_MAX]; /* oldest first */
    uint32_t input_count;
    uint32_t head_generation; /* if the reader also reads the head; otherwise UINT32_MAX */
    uint64_t page_reads;
    bool skips_replaced; /* replaced values are not read, so `shadows` is meaningless */
    bool has_base;       /* the first input is the base */
    struct btree_stamp stamp;
    struct tc_buf blob;
};
TC_MUST_USE tc_err lsm__snapshot_pin_layers(struct lsm *t, uint32_t from, uint32_t to,
                                            struct lsm_snapshot **ret_snap);
/* Return the next key's newest entry, which may be a deletion, with the `shadows` of its oldest
 * one. */
TC_MUST_USE tc_err lsm__snapshot_next_entry(struct lsm_snapshot *s, struct tc_slice *ret_key,
                                            struct lsm_entry *ret_entry);
void lsm__totals_add(struct btree_totals *totals, struct tc_slice key, struct tc_slice value);
/* Return true if these are the totals that the snapshot's newest layer records. */
bool lsm__snapshot_matches(const struct lsm_snapshot *s, const struct btree_totals *totals);

#endif
