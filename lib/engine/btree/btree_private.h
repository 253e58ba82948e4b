/* Private types and functions of the B-tree: the tree, its page table, page frames and versions.
 *
 * A version is the state of the tree that a checkpoint froze, identified by its generation
 * (gen). Pages created in the current generation are modified in place. Before an older page is
 * modified, it gets a new page number. Its bytes are copied in memory only if a checkpoint is
 * writing the page. A page's `birth` is the generation that created it, and its `death` is the
 * generation that removed it from the tree. The page belongs to the versions with
 * birth <= gen < death, and can be reused once none of those versions exists.
 */
#ifndef TC_ENGINE_BTREE_BTREE_PRIVATE_H
#define TC_ENGINE_BTREE_BTREE_PRIVATE_H

#include "base/assert.h"
#include "base/list.h"
#include "base/map.h"
#include "engine/btree/codec.h"
#include "engine/btree/pool.h"
#include "engine/btree/reads.h"
#include "env/fs.h"

enum {
    BTREE_CHUNK_SLOTS = 64,      /* pages per chunk of the page table */
    BTREE_EVICT_COUNT_MAX = 64,  /* maximum evictions per call, to limit its latency */
    BTREE_WRITE_BYTES = 1048576, /* maximum size of one write of adjacent pages */
    BTREE_VERSION_MAX = BTREE_SNAPSHOT_MAX + 4,
    BTREE_RELOAD_PAGE = 0, /* the target of a read that reloads the tree */
};

/* The in-memory copy of one tree page, or of one run (consecutive pages that hold a large value).
 * During a checkpoint, dirty frames of older generations are frozen: the checkpoint owns them, and
 * they must not be modified or freed. */
struct btree_frame {
    struct tc_list link;      /* in the tree's clean or dirty list, or the checkpoint's */
    struct tc_list pool_link; /* in the pool's eviction list while clean */
    struct btree *tree;
    struct btree_read *pin; /* the read whose waiters keep the page from being evicted, or NULL */
    uint32_t page;
    uint32_t pages; /* number of pages on disk */
    bool dirty;     /* newer than the disk */
    bool dead;      /* frozen but no longer in the current version; freed after the checkpoint */
    bool recent;    /* used since the eviction clock passed */
    uint8_t *data;  /* follows this struct, 16-byte aligned */
};

/* A page table entry. `frame` is set if the page is cached, and `crc` holds the page's checksum
 * if this process wrote the page. The owner thread accesses `frame`. While the page is frozen,
 * the checkpoint writer owns `crc` and `known`. */
struct btree_entry {
    struct btree_frame *frame;
    uint32_t crc;
    uint32_t known;
};

struct btree_table {
    struct btree_entry **chunks;
    uint32_t chunk_count;
    uint32_t chunk_max;
};

struct btree_garbage {
    uint32_t page;
    uint32_t count;
    uint64_t birth;
    uint64_t death;
};

/* The page allocator. The `busy` bitmap marks pages that cannot be allocated, and `live` marks the
 * pages of the current version. */
struct btree_space {
    uint64_t *busy;
    uint64_t *live;
    uint32_t word_max;
    uint32_t page_count;
    uint32_t page_max; /* file size limit for puts; deletes may exceed it */
    uint32_t busy_count;
    uint32_t hint; /* all bitmap words before this one are full */
    struct btree_garbage *garbage;
    size_t garbage_count;
    size_t garbage_max;
};

struct btree_version {
    uint32_t refs;
    struct btree_super super; /* truncated after the blob once it has been written */
};

struct btree_level {
    struct btree_frame *frame;
    uint32_t at;
};

/* The pages on the path from the root (level[0]) to a leaf. */
struct btree_path {
    uint32_t depth;
    struct btree_level level[BTREE_DEPTH_MAX];
};

/* What a reload reads from the file. */
struct btree_image {
    struct btree_super *copies; /* all BTREE_SUPER_COUNT superblocks */
    uint8_t *map;               /* the page map of the newest one, with its header; may be NULL */
    const char *map_damage;     /* NULL if the map is intact */
};

struct btree_pool {
    size_t memory_bytes;
    size_t clean_bytes;
    size_t dirty_bytes;   /* includes frozen and dead frames */
    struct tc_list clean; /* clean frames of all trees, in eviction order */
    struct tc_list spare; /* page frames kept for reuse */
    uint32_t spare_count;
    uint32_t files_max;
    uint32_t open_files;
    struct tc_list files; /* trees whose file may be closed, least recently used first */
    size_t frozen_bytes;
    struct tc_list heavy; /* trees with dirty pages, in order of checkpoint priority */
    struct btree_closer closer;

    /* Deferred reads; see reads.h. */
    uint32_t readers;
    struct btree_waiter *waiter; /* NULL: reads block */
    struct tc_list ready;        /* waiters whose reads have ended */
    struct tc_map shares;        /* id -> struct btree_share */
    struct tc_list turns;        /* shares with queued reads */
    uint32_t queued_count;
    uint32_t running_count;
    uint32_t hold_count;
    size_t pinned_bytes;
    uint64_t deferred_count;
    uint64_t blocking_count;
};

struct btree {
    struct tc_fs *fs;
    struct btree_pool *pool;
    bool pool_owned;
    void *user;
    struct tc_list dirty_link; /* in the pool's `heavy` list */
    struct tc_file *file;      /* NULL while the file is closed */
    struct tc_list file_link;
    uint32_t file_users; /* checkpoints, snapshots and reads that need the file to stay open */
    char *path;          /* owned */
    struct btree_form form;
    size_t dirty_bytes_max;
    bool scratch;
    bool immutable;

    uint32_t root;
    uint32_t root_crc; /* expected checksum of the root page */
    uint32_t levels;
    uint64_t gen;
    uint64_t change; /* incremented by each write, so cursors can detect changes */
    uint64_t item_count;
    uint64_t item_bytes;
    struct btree_sums *sums; /* NULL while unloaded; table, space and versions are then empty too */

    struct btree_table table;
    struct btree_space space;
    struct tc_list clean;
    struct tc_list dirty;
    size_t clean_bytes;
    size_t dirty_bytes;   /* includes frozen and dead frames */
    size_t charged_bytes; /* the part of dirty_bytes that btree_charge added */
    size_t charged_frozen_bytes;
    uint64_t page_reads;
    struct tc_map reads; /* page number -> struct btree_read */
    bool obsolete;       /* the file goes to the pool's closer */
    bool closed;         /* only the file remains, for the reads that are still running */

    uint32_t map_page; /* page map run that the next checkpoint replaces; 0: none */
    uint32_t map_pages;
    uint64_t map_birth;

    struct btree_version *durable;
    struct btree_stamp stamp; /* stamp of the durable version */
    uint8_t *stamp_blob;
    uint32_t super_crc;                                /* checksum of the durable superblock */
    uint64_t saved_change;                             /* `change` at the durable version */
    struct btree_version *versions[BTREE_VERSION_MAX]; /* all versions in use */
    uint32_t version_count;
    uint32_t snapshot_count;
    struct btree_checkpoint *ckpt;
    _Atomic uint64_t slot_gens[2]; /* the last checkpoint begun for each superblock slot */
    tc_err failed;

    uint32_t last_leaf; /* position of the last insert, used to detect sequential inserts */
    uint32_t last_at;
    bool damaged;
    struct btree_damage damage;
    struct tc_buf separator;
    bool touched; /* accessed since the last btree_unload_if_idle */
};

struct btree_checkpoint {
    struct tc_file *file;
    struct btree_codec codec;
    struct btree_entry **chunks; /* page table at begin; covers every page of the version */
    size_t frozen_bytes;
    void *retired[32]; /* replaced chunk arrays, which the writer may still be using */
    uint32_t retired_count;
    uint64_t change;
    struct btree_version *version;
    struct tc_list frames;
    uint8_t *map; /* run image: header and bitmap of the version's pages */
    uint32_t map_bytes;
    uint8_t *buffer; /* collects adjacent pages into one write */
    uint32_t buffer_page;
    uint32_t buffer_pages;
    bool retryable; /* nothing was written, or only unreferenced pages until the disk was full */
};

/* cache.c */
static inline struct btree_page *btree__page(const struct btree_frame *f) {
    return btree_page_of(f->data);
}
static inline uint64_t btree__birth(const struct btree_frame *f) {
    return btree__page(f)->gen;
}
static inline struct btree_entry *btree__entry(struct btree_entry **chunks, uint32_t page) {
    return &chunks[page / BTREE_CHUNK_SLOTS][page % BTREE_CHUNK_SLOTS];
}
void btree__table_cover(struct btree *t, uint32_t page_count);
void btree__table_deinit(struct btree_table *table);
/* Create a dirty frame for newly allocated pages. The caller initializes its content. */
struct btree_frame *btree__frame_new(struct btree *t, uint32_t page, uint32_t pages);
/* Remove a frame from the cache and free it. A frozen frame is only marked dead. */
void btree__frame_drop(struct btree *t, struct btree_frame *f);
static inline bool btree__frozen(const struct btree *t, const struct btree_frame *f) {
    return t->ckpt != NULL && f->dirty && btree__birth(f) < t->gen;
}
/* Free a frame that is in no list. */
void btree__frame_free(struct btree *t, struct btree_frame *f);
static inline void btree__dirty_add(struct btree *t, size_t bytes) {
    if (t->dirty_bytes == 0)
        tc_list_push_back(&t->pool->heavy, &t->dirty_link);
    t->dirty_bytes += bytes;
    t->pool->dirty_bytes += bytes;
}
static inline void btree__dirty_sub(struct btree *t, size_t bytes) {
    TC_ASSERT(bytes <= t->dirty_bytes && t->dirty_bytes <= t->pool->dirty_bytes);
    t->dirty_bytes -= bytes;
    t->pool->dirty_bytes -= bytes;
    if (t->dirty_bytes == 0)
        tc_list_remove(&t->dirty_link);
}
void btree__frame_make_dirty(struct btree *t, struct btree_frame *f);
void btree__frame_make_clean(struct btree *t, struct btree_frame *f);
/* Return a tree page of the given level, from the cache or from disk. */
tc_err btree__load(struct btree *t, uint32_t page, uint32_t crc, uint32_t level,
                   struct btree_frame **ret_frame, const char **ret_what);
tc_err btree__load_run(struct btree *t, const struct btree_run_ref *ref, uint32_t len,
                       struct btree_frame **ret_frame, const char **ret_what);
/* Prefetch child `i` of an inner page, or the large value of cell `i` of a leaf. Does nothing if
 * that is cached or the cell has no large value. The pool must have a waiter. */
void btree__prefetch_cell(struct btree *t, const struct btree_page *p, uint32_t i);
/* Allocate a clean frame to read into. Pass it to btree__frame_cache or btree__frame_free. */
struct btree_frame *btree__frame_for(struct btree *t, const struct btree_target *target);
void btree__frame_cache(struct btree *t, struct btree_frame *f);

/* reads.c */
/* Return true if the pool has a waiter and a read of the page is under way or has failed. */
bool btree__is_deferred(const struct btree *t, uint32_t page);
/* Make the pool's waiter wait for the target. Returns TC_EPENDING, or the error of its read. */
tc_err btree__defer(struct btree *t, const struct btree_target *target, const char **ret_what);
void btree__prefetch(struct btree *t, const struct btree_target *target);
/* End the read of a page that was freed or obtained in another way, if there is such a read. */
void btree__cancel_read(struct btree *t, uint32_t page);
void btree__cancel_reads(struct btree *t);
void btree__frame_unpin(struct btree_frame *f);

/* pool.c */
/* Return true if a read has to block, and count it. Otherwise it may use only the system's cache.
 */
bool btree__read_blocks(struct btree_pool *p);
/* Evict clean pages that exceed the budget. Call it before an operation, never during one. */
void btree__evict_pages(struct btree_pool *p);
void btree__pool_drop_spare(struct btree_pool *p);
/* Open t->file if necessary. The pool may close it again when another tree opens its file.
 *   Errors   those of tc_fs_open; TC_EUNAVAILABLE if the process cannot open more files
 */
TC_MUST_USE tc_err btree__file_open(struct btree *t);
/* Open t->file and keep it open until the matching btree__file_release. */
TC_MUST_USE tc_err btree__file_hold(struct btree *t);
void btree__file_release(struct btree *t);
void btree__file_close(struct btree *t);

/* read.c */
/* Read pages from disk. Returns TC_ECORRUPT and sets *ret_what if the file is too short. Unless
 * `wait` is set, returns TC_EPENDING instead of blocking. */
tc_err btree__try_pages(struct tc_file *file, uint32_t page, uint8_t *data, size_t len, bool wait,
                        const char **ret_what);
/* Read a target as btree__try_pages does, and verify it. Uses no state of the tree. */
tc_err btree__frame_read(struct tc_file *file, const struct btree_form *form,
                         const struct btree_target *target, uint8_t *data, bool wait,
                         const char **ret_what);
/* Record a damaged page, deriving its key range from the separator keys on the path to it. */
void btree__damage_set(struct btree_damage *d, uint32_t page, const char *what,
                       const struct btree_page *const *pages, const uint32_t *ats, uint32_t depth);

/* space.c */
void btree__space_deinit(struct btree_space *s);
/* Free the bitmaps when the tree is unloaded, and allocate empty ones when it is reloaded. */
void btree__space_unload(struct btree_space *s);
void btree__space_reload(struct btree_space *s, uint32_t page_count);
void btree__space_cover(struct btree_space *s, uint32_t page_count);
/* Allocate `count` consecutive pages. Returns the first page number, or 0 if the file has
 * reached BTREE_PAGE_COUNT_MAX. */
uint32_t btree__space_allocate(struct btree_space *s, uint32_t count);
/* Remove pages from the current version. They are freed once no older version uses them. */
void btree__space_drop(struct btree *t, uint32_t page, uint32_t count, uint64_t birth);
/* Free the garbage pages that no remaining version uses. */
void btree__space_sweep(struct btree *t);
/* Return true if `count` single pages and `run` consecutive pages can be allocated without the file
 * exceeding page_max pages. */
bool btree__space_has_room(const struct btree_space *s, uint32_t count, uint32_t run,
                           uint32_t page_max);
void btree__space_set(uint64_t *map, uint32_t page, bool value);
bool btree__space_test(const uint64_t *map, uint32_t page);

/* path.c */
tc_err btree__descend(struct btree *t, struct tc_slice key, struct btree_path *p);
/* Move to the first cell of the next leaf or the last cell of the previous one, or return
 * TC_EEND. */
tc_err btree__path_step(struct btree *t, struct btree_path *p, bool forward);
/* Load child `i` of the inner page at depth `d`. */
tc_err btree__path_child(struct btree *t, struct btree_path *p, uint32_t d, uint32_t i,
                         struct btree_frame **ret_frame);
tc_err btree__leaf_value(struct btree *t, struct btree_path *p, struct tc_slice *ret_value);
static inline struct btree_level *btree__leaf(struct btree_path *p) {
    return &p->level[p->depth - 1];
}

/* cow.c */
void btree__make_path_writable(struct btree *t, struct btree_path *p);
/* Make the page at depth `d` writable. Its ancestors must already be writable. */
void btree__make_writable(struct btree *t, struct btree_path *p, uint32_t d);
struct btree_frame *btree__make_child_writable(struct btree *t, struct btree_frame *parent,
                                               uint32_t i, struct btree_frame *f);
struct btree_frame *btree__page_new(struct btree *t, enum btree_page_type type, uint8_t level);
void btree__page_free(struct btree *t, struct btree_frame *f);
/* Insert a cell at depth `d` before cell `i`, splitting upward as needed. */
void btree__insert(struct btree *t, struct btree_path *p, uint32_t d, uint32_t i,
                   const struct btree_cell *c);
/* Rebalance after a delete: merge or remove underfull pages, and collapse the root. */
void btree__rebalance(struct btree *t, struct btree_path *p);

/* super.c */
void btree__super_stamp(struct btree_super *s, const struct btree_stamp *stamp);
void btree__super_seal(struct btree_super *s, const struct btree_form *form);
const char *btree__super_check(const struct btree_super *s, uint64_t group_id);
/* Read all BTREE_SUPER_COUNT superblocks into zeroed memory. `wait` is as for btree__try_pages. */
tc_err btree__super_read(struct tc_file *file, const struct btree_form *form, bool wait,
                         struct btree_super *copies);
/* Return the newest valid superblock, or NULL. */
const struct btree_super *btree__super_newest(const struct btree_super *copies, uint64_t group_id);
/* If a crash or corruption left the two copies of `s` different, rewrite the bad one. Set
 * *ret_repaired if it was damaged, rather than not yet written. */
tc_err btree__super_repair(struct tc_file *file, const struct btree_form *form,
                           const struct btree_super *copies, const struct btree_super *s,
                           bool *ret_repaired);
/* Write and sync one copy, and then the other. Equal copies thus prove that a checkpoint is
 * durable, even if its writer was killed, and a tree can be opened without a sync. */
tc_err btree__super_replace(struct tc_file *file, const struct btree_form *form,
                            const struct btree_super *s);
/* Write both copies to a file that is not in use yet, and sync. */
tc_err btree__super_write(struct tc_file *file, const struct btree_form *form,
                          const struct btree_super *s);
struct btree_version *btree__version_new(struct btree *t);
struct btree_version *btree__version_shrink(struct btree *t, struct btree_version *v);
struct btree_version *btree__version_ref(struct btree_version *v);
/* Drop one reference to the version. Dropping the last reference makes the version's pages
 * reusable. */
void btree__version_unref(struct btree *t, struct btree_version *v);
tc_err btree__create(struct tc_fs *fs, const char *path, const struct btree_form *form);
tc_err btree__sync_parent(struct tc_fs *fs, const char *path);

/* tree.c */
/* Return the number of pages to which the options let a file grow. */
uint32_t btree__page_max(const struct btree_opts *o);
/* Apply the options that depend on neither the file nor the pool. */
void btree__set_limits(struct btree *t, const struct btree_opts *o);
/* Record damage that has no key range, such as a bad superblock or page map. */
void btree__record_damage(struct btree *t, uint32_t page, const char *what);
/* Free a closed tree, unless a running read still uses its file. */
void btree__free_if_unused(struct btree *t);

/* unload.c */
/* Read what a reload needs, using no state of the tree. Deinitialize the image even on failure. */
tc_err btree__image_read(struct tc_file *file, const struct btree_form *form, bool wait,
                         struct btree_image *ret_image);
/* Reload the tree from an image. The file must be open. */
tc_err btree__image_load(struct btree *t, const struct btree_image *image);
void btree__image_deinit(struct btree_image *image);
/* Start an operation: mark the tree as used, evict excess pages and reload the tree if
 * necessary. */
TC_MUST_USE tc_err btree__begin_operation(struct btree *t);
/* Read from the superblock the metadata that stays in memory while the tree is unloaded. The file
 * must be open. */
TC_MUST_USE tc_err btree__read_metadata(struct btree *t);
/* Save the stamp and superblock checksum of `v`, the new durable version. */
void btree__keep_stamp(struct btree *t, const struct btree_version *v);

/* map.c */
/* Read and verify the page map of `s`. Damage is not an error; it is noted in the image. */
tc_err btree__map_read(struct tc_file *file, const struct btree_form *form,
                       const struct btree_super *s, bool wait, struct btree_image *image);
/* Mark the durable version's pages as allocated. If the page map is damaged, mark all pages. */
void btree__map_load(struct btree *t, const struct btree_image *image);
static inline uint32_t btree__map_bytes(uint32_t page_count) {
    return (page_count / 64 + 1) * 8;
}
static inline struct btree_run_ref btree__map_ref(const struct btree_super *s) {
    return (struct btree_run_ref){.page = s->map_page, .crc = s->map_crc};
}

/* filter.c */
enum {
    BTREE_FILTER_KEYS = 1638, /* per filter item, which then has 2 KiB */
};
uint64_t btree__filter_hash(struct tc_slice key);
/* Replace `out` with the filter for these key hashes. */
void btree__filter_build(const uint64_t *hashes, size_t count, struct tc_buf *out);
/* Return false if the hash is certainly not in the filter, which may be any bytes. */
bool btree__filter_test(struct tc_slice filter, uint64_t hash);

/* snapshot.c */
struct btree_snapshot_level {
    uint8_t *data;
    uint32_t at;
};
struct btree_snapshot {
    struct tc_file *file;
    struct btree_codec codec;
    struct btree_version *version;
    struct btree_snapshot_level level[BTREE_DEPTH_MAX];
    uint32_t depth; /* levels loaded; 0: no position yet */
    bool in_filter; /* a verification is walking the filter instead of the items */
    uint64_t page_reads;
    tc_err err; /* why the position was lost */
    uint8_t *run;
    size_t run_bytes_max;
    bool damaged;
    struct btree_damage damage;
};
static inline const struct btree_page *btree__snapshot_page(const struct btree_snapshot *s,
                                                            uint32_t d) {
    return btree_page_of(s->level[d].data);
}
/* Descend one level: load the root if s->depth is 0, and otherwise the child at the current
 * position of the deepest loaded page. */
tc_err btree__snapshot_push(struct btree_snapshot *s);
/* Return the value of the cell at the snapshot's current position in the leaf. */
tc_err btree__snapshot_value(struct btree_snapshot *s, struct tc_slice *ret_value);
tc_err btree__snapshot_run(struct btree_snapshot *s, const struct btree_run_ref *ref, uint32_t len,
                           const char **ret_what);

#endif
