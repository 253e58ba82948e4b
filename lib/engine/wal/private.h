/* Private types and functions of the WAL.
 *
 *   wal.c      opening and closing
 *   segment.c  segment files and their slots
 *   append.c   the append queue
 *   batch.c    writing batches
 *   read.c     reading entries and caching their bodies; ahead.c adds read-ahead
 *   fetch.c    reading entries on another thread
 *   space.c    reusing segments
 *   rekey.c    replacing segments that are plain or use an earlier key
 *   recover.c  recovery, using the segment scanner in scan.c
 */
#ifndef TC_ENGINE_WAL_PRIVATE_H
#define TC_ENGINE_WAL_PRIVATE_H

#include "engine/wal/encrypt.h"
#include "engine/wal/index.h"

enum wal_slot_state {
    WAL_SLOT_ABSENT, /* no such file yet */
    WAL_SLOT_FREE,   /* the file is allocated and holds no needed records */
    WAL_SLOT_LIVE,
};

#define WAL_SEGMENT_PREFIX "seg-"

/* The key generation of a file that holds only zeros. */
#define WAL_BLANK UINT32_MAX

/* A slot is one segment file, seg-NNNN, which is reused for successive segments. */
struct wal_slot {
    enum wal_slot_state state;
    bool unlink_failed;   /* while `file` is NULL, a discarded file is still on disk */
    struct tc_file *file; /* NULL: absent */
    uint32_t seq;
    uint32_t key_generation; /* as in the segment header, or WAL_BLANK */
    uint64_t first_lsn;
    uint64_t size_bytes;
    uint64_t append_offset; /* where the next batch starts */
    uint64_t live_count;    /* number of live records in this segment */
    uint64_t entry_count;   /* how many of those are entries */
    uint64_t state_bytes;   /* the space that the others take */
    uint64_t dead_lsn;      /* if live_count is 0, reusable once this lsn is durable */
};

struct wal_queued {
    struct wal_record rec;
    uint64_t lsn;
    uint32_t offset; /* in the batch */
    struct tc_blob *body;
};

struct wal_queue {
    struct wal_queued *records;
    size_t count;
    size_t cap;
    uint64_t bytes; /* total size of the records, with padding */
};

struct wal_cached {
    uint64_t group_id;
    uint64_t idx;
    uint64_t lsn;
};

/* A ring of the cached entry bodies, oldest first. Eviction skips an element if its body has
 * already left the cache. */
struct wal_cache {
    struct wal_cached *ring;
    size_t head;
    size_t count;
    size_t cap;
};

/* The read-ahead buffer. Recovery, catch-up and archiving usually read adjacent records, and a
 * large direct read costs little more than a small one. */
struct wal_ahead {
    uint8_t *memory; /* aligned, WAL_AHEAD_BYTES; NULL until the first read */
    uint32_t slot;
    uint32_t seq; /* sequence number of the buffered segment; 0: the buffer is empty */
    uint64_t from;
    uint64_t len;
};

struct wal_batch {
    struct wal_queue queue;
    struct wal_frame frame; /* without items */
    uint32_t gen;
    uint64_t first_lsn;
    uint64_t last_lsn;
    uint32_t slot;
    struct tc_file *file;         /* NULL: the writer creates it, and wal_batch_done adopts it */
    struct crypto_cipher *cipher; /* NULL for a plain batch */
    bool begins_segment;
    bool is_bulk; /* for wal__segment_create */
    struct wal_segment_header header;
    char path[TC_FS_PATH_MAX];
    const char *dir;
    struct tc_fs *fs;
    struct tc_file *mark;
    uint64_t mark_offset;
    uint8_t *memory; /* aligned write buffer, reused by each batch */
    uint64_t memory_bytes;
    uint8_t store_uuid[16];
};

struct wal {
    struct tc_fs *fs;
    char dir[TC_FS_PATH_MAX];
    struct wal_options opts;
    struct wal_report report;
    struct wal_index index;
    struct wal_cache cache;
    struct wal_ahead ahead;
    struct wal_slot *slots;
    uint32_t slot_count;
    uint32_t *order; /* live slots, oldest first */
    uint32_t order_count;
    uint32_t *free; /* free slots, to be used in this order */
    uint32_t free_count;
    uint32_t free_count_min; /* since the last call of wal_shrink */
    uint32_t surplus_count;  /* free slots whose files are to be deleted */
    /* The oldest_seq in the newest durable segment header, or 0 if none was written since wal_open.
     * Recovery ignores the segments below it. */
    uint32_t recorded_oldest_seq;
    bool has_current; /* the newest live slot accepts appends */
    uint32_t last_seq;
    uint64_t last_lsn;
    uint64_t durable_lsn;
    struct wal_queue queue;
    struct wal_batch batch;
    bool batch_out;
    uint64_t mean_batch_bytes; /* a moving average */
    struct wal_prepare *prepare_out;
    struct tc_file *mark;
    uint64_t mark_turn;
    struct crypto_cipher *read_cipher;  /* for the owner thread; NULL without a ring */
    struct crypto_cipher *write_cipher; /* for the thread that writes a batch */
    uint32_t key_generation;            /* the ring's newest, or 0 without a ring */
    bool encrypts;                      /* the queued records will be encrypted */
    bool failed;
    bool any_faulty;  /* some group may have damaged entries */
    bool grow_failed; /* the last attempt to preallocate a segment failed */
};

struct wal_prepare {
    struct tc_fs *fs;
    char dir[TC_FS_PATH_MAX];
    char path[TC_FS_PATH_MAX];
    uint32_t slot;
    uint64_t segment_bytes;
    struct tc_file *file;
    bool is_bulk;            /* for wal__segment_create */
    bool deletes;            /* delete `file` instead of creating it */
    uint32_t key_generation; /* of the file to delete */
    tc_err err;
};

/* segment.c */
TC_MUST_USE tc_err wal__slots_init(struct wal *w);
void wal__slots_deinit(struct wal *w);
void wal__segment_path(const char *dir, uint32_t slot, char *to, size_t cap);
void wal__slot_path(const struct wal *w, uint32_t slot, char *to, size_t cap);
/* Create and preallocate a segment file, and sync its directory. */
TC_MUST_USE tc_err wal__segment_create(struct tc_fs *fs, const char *dir, const char *path,
                                       uint64_t bytes, bool is_bulk, struct tc_file **ret_file);
/* Return true if the batches are so large that zeroing a new segment costs more than it saves. */
bool wal__is_bulk(const struct wal *w);
/* Remove a slot's file, because it is incomplete or does not have the configured size. */
void wal__slot_discard(struct wal *w, uint32_t slot);
void wal__slot_free(struct wal *w, uint32_t slot);
/* Return a slot for a new segment. Prefer a free slot, and otherwise take a slot that has no file
 * yet. Returns WAL_NOWHERE if there is neither. */
uint32_t wal__slot_next(struct wal *w);
/* Called during recovery. If the disk is nearly full and no slot is free, create a segment file
 * now. Otherwise the first batch would have to create the file, and a failure at that point is
 * fatal to the log. Running out of space in this call is not an error; it only sets
 * `grow_failed`. */
TC_MUST_USE tc_err wal__slot_reserve(struct wal *w);
uint32_t wal__slots_unused(const struct wal *w);
struct wal_slot *wal__current(struct wal *w);
/* Return true if the queued records would still fit with one slot fewer. */
bool wal__can_spare_slot(const struct wal *w);
/* Return the position of a blank file in the free list, or WAL_NOWHERE. */
uint32_t wal__free_blank(const struct wal *w);

/* rekey.c */
void wal__start_encrypting(struct wal *w);
bool wal__is_outdated(const struct wal *w, const struct wal_slot *s);
/* Return the position in the free list of the next file to delete because it, or a later one, is
 * outdated. Returns WAL_NOWHERE if there is none. */
uint32_t wal__free_to_retire(const struct wal *w);

/* space.c */
void wal__released(void *user, struct wal_place place, const struct wal_state_item *state);
void wal__occupied(void *user, struct wal_place place, const struct wal_state_item *state);
void wal__reuse(struct wal *w);
/* Return the oldest segment's slot, or WAL_NOWHERE if there is none or it still accepts appends. */
uint32_t wal__slot_to_empty(const struct wal *w);

/* fetch.c */
struct wal_fetch;
/* Return the copy of the item in a fetch from wal_fetch_oldest, or NULL. */
const struct wal_item *wal__fetched_item(const struct wal_fetch *f, const struct wal_item *item);

/* read.c */
/* Bytes that were read from a segment. */
struct wal_extent {
    uint32_t seq;
    uint64_t from;
    struct tc_slice bytes;
};
/* Copy the item's plain body out of the extent.
 *   Errors   TC_ECORRUPT (the record there is invalid or is not the expected one), TC_EKEY */
TC_MUST_USE tc_err wal__copy_verified_body(struct crypto_cipher *cipher, uint64_t group_id,
                                           const struct wal_item *item, struct wal_extent extent,
                                           struct tc_blob **ret_body);
/* Return the offset of the first block after the item's record. */
uint64_t wal__item_end(const struct wal_item *item);
void wal__cache_add(struct wal *w, const struct wal_record *rec, uint64_t lsn);
void wal__cache_shrink(struct wal *w);
void wal__cache_deinit(struct wal *w);

/* ---- ahead.c */
/* Return the bytes [from, from + len) of a slot from the read-ahead buffer, refilling it if
 * necessary or if `fresh` is set. Returns an empty slice if the range does not fit, is being
 * written or is unreadable; the caller must then read it directly. */
struct tc_slice wal__ahead_read(struct wal *w, uint32_t slot, uint64_t from, uint64_t len,
                                bool fresh);
void wal__ahead_deinit(struct wal *w);

/* append.c */
/* Queue a record without effect, so that a batch is written. A slot must be unused. */
void wal__append_filler(struct wal *w);
void wal__queue_clear(struct wal_queue *q);
/* Keep in `q` as many records as fit in batch_max_bytes, but at least one. Move the remaining
 * records to `rest`. */
void wal__queue_split(struct wal_queue *q, uint64_t batch_max_bytes, bool encrypted,
                      struct wal_queue *rest);
void wal__queue_deinit(struct wal_queue *q);

/* recover.c */
TC_MUST_USE tc_err wal__recover(struct wal *w);

#endif
