/* wal: a store's write-ahead log, shared by all its replication groups.
 *
 * The log is a sequence of segments, and a segment is a sequence of batches. A batch contains the
 * records that were queued while the previous batch was being written. Each record has a log
 * sequence number (lsn). Integers are little-endian. See format.h for the segment and batch
 * layouts, and docs/internals/formats/wal.md for diagrams.
 *
 * Record layout:
 *    0  u32  magic 0x43455254 "TREC"
 *    4  u32  CRC32C of header bytes 8..63
 *    8  u32  CRC32C of the body
 *   12  u32  body length
 *   16  u64  group id
 *   24  u64  log index (0 for states and frames)
 *   32  u64  ballot
 *   40  u64  chain hash
 *   48  u64  lsn, consecutive within the store
 *   56  u16  type: below 0x100 for a log entry, otherwise an enum wal_type
 *   58  u16  flags
 *   60  u32  generation: the segment's sequence number, which distinguishes current
 *            records from leftovers in a recycled segment
 *   64       body, padded with zeros to a multiple of 8 bytes
 *
 * encrypt.h describes the encrypted form of a record. A log may contain both forms.
 *
 * Effect of a record on its group:
 *   - An entry replaces the entry with the same index and truncates all later entries.
 *   - An entry whose index is above last + 1 restarts the group's log at that index. This happens
 *     after a snapshot is installed.
 *   - An entry with WAL_IN_PLACE replaces the entry with the same index, ballot and chain hash,
 *     without truncating. It repairs a damaged entry or moves one out of an old segment.
 *   - A state record (hard state or base) replaces the group's previous state of that type. It is
 *     kept until it is replaced or the group is removed, even if its segment is reused.
 *   - wal_forget removes the group.
 *
 * Threads: one owner thread calls all functions, and there are no locks. wal_batch_write and
 * wal_prepare_run may run on other threads, between the owner's calls to the matching _take and
 * _done functions.
 * Memory: the log allocates from the heap. The queue and the cache hold references to the
 * bodies. The index uses about 64 bytes per live entry.
 *
 * Invariants:
 *   - Once wal_batch_done reports a record as durable, every later wal_open either finds it intact
 *     or reports damage. It is never lost silently.
 *   - A failed write or sync is never retried. The log fails permanently, and later calls return
 *     TC_EIO.
 *   - A segment is reused only when it has no live records and the records that superseded them are
 *     durable. Segments are reused oldest first, so the lsns on disk are contiguous.
 */
#ifndef TC_ENGINE_WAL_H
#define TC_ENGINE_WAL_H

#include "base/blob.h"
#include "env/fs.h"

struct crypto_random;
struct crypto_ring;
struct wal;
struct wal_batch;
struct wal_prepare;

enum {
    WAL_HEADER_BYTES = 64,
    WAL_BODY_BYTES_MAX = 5 * 1024 * 1024, /* fits a 4 MB transaction plus overhead */
    WAL_STATE_BYTES_MAX = 64 * 1024,
    WAL_SEGMENT_BYTES_MIN = 64 * 1024,
    WAL_SEGMENT_BYTES_MAX = 1024 * 1024 * 1024,
    WAL_SEGMENTS_MAX = 4096,
    WAL_RESERVED_SEGMENTS = 2, /* only urgent records may use them */
};

enum wal_type {
    WAL_ENTRY_TYPE_MAX = 0xff, /* entry types 1..255 are defined by core/paxos */
    WAL_HARDSTATE = 0x100,     /* promised ballot and vote */
    WAL_BASE = 0x101,          /* start of the group's log: index, ballot, chain, config */
    WAL_STATE_2 = 0x102,       /* types 2 and 3 are available to the store */
    WAL_STATE_3 = 0x103,
    WAL_STATE_TYPES = 4,
    WAL_FORGET = 0x110,     /* removes the group; written by wal_forget */
    WAL_FRAME_HEAD = 0x1f0, /* written by the log itself */
    WAL_FRAME_TAIL = 0x1f1,
};

enum wal_flags {
    WAL_IN_PLACE = 0x8000,    /* replace an entry without truncating later ones */
    WAL_CALLER_FLAGS = 0x00ff /* stored and returned, but not interpreted */
};

struct wal_options {
    uint8_t store_uuid[16]; /* segments of another store are rejected */
    uint64_t segment_bytes; /* multiple of 4096; default 64 MiB */
    uint64_t max_bytes;     /* all segments; default 4 GiB; at least 4 segments */
    /* The size limit for one batch, and also for the queued records that are not urgent. This
     * many bytes must fit in a segment. The default is 8 MiB. */
    uint64_t queue_max_bytes;
    uint64_t cache_max_bytes; /* bodies kept for wal_read; default 64 MiB */
    /* If this is not NULL, new records are encrypted. It must outlive the log and its fetches. */
    const struct crypto_ring *ring;
    struct crypto_random *random; /* used by wal_batch_write if there is a ring */
    bool rejects_plain;           /* wal_open fails with TC_EKEY if it finds a plain record */
};

struct wal_record {
    uint64_t group_id;
    uint64_t idx; /* 0 for states */
    uint64_t ballot;
    uint64_t chain;
    uint32_t body_crc; /* tc_crc32c(0, body), which the caller already has for the chain hash */
    uint16_t type;     /* an entry type (1..255) or a state type */
    uint16_t flags;
};

/* An entry's metadata, which is available without reading from disk. */
struct wal_entry {
    uint64_t idx;
    uint64_t ballot;
    uint64_t chain;
    uint64_t lsn;
    uint32_t body_crc; /* 0 if the entry is faulty and known only from its frame */
    uint32_t body_len;
    uint16_t type;
    uint16_t flags;
    bool faulty;    /* acknowledged but unreadable; repair it with WAL_IN_PLACE */
    bool encrypted; /* on disk; false while the entry is queued */
};

/* The result of recovery in wal_open. */
struct wal_report {
    uint64_t records_count;
    uint64_t durable_lsn;      /* last record kept */
    uint64_t torn_bytes;       /* unacknowledged bytes discarded from the end */
    uint64_t faulty_count;     /* number of damaged entries (wal_entry.faulty) */
    uint64_t state_lost_count; /* number of damaged states (wal_group.state_lost) */
    bool identity_lost;        /* unidentifiable records were lost; the store must be discarded */
};

struct wal_group {
    uint64_t group_id;
    uint64_t first_idx; /* 0: no entries */
    uint64_t last_idx;  /* 0: no entries */
    uint64_t faulty_count;
    bool state_lost; /* the newest state record of some type is damaged, so that state is unknown */
};

struct wal_options wal_options_default(void);

/* Open the log in `dir`, and scan and verify all of it. `dir` must exist; if it is empty, a new
 * log is created. A torn write after the last acknowledged record is discarded. Damaged
 * acknowledged records are kept and reported (see wal_report).
 *   Errors   TC_EINVAL    the options are invalid
 *            TC_ECORRUPT  dir contains another store's log
 *            TC_EKEY      an intact record cannot be decrypted; the log was not truncated
 *            TC_EIO, TC_EFULL
 */
TC_MUST_USE tc_err wal_open(struct tc_fs *fs, const char *dir, const struct wal_options *opts,
                            struct wal **ret_wal);
/* Close the log, discarding queued records. No batch or segment preparation may be in progress.
 * NULL is a no-op. */
void wal_close(struct wal *w);
const struct wal_report *wal_report(const struct wal *w);

/* ---- reading: these functions reflect the recovered log and all later appends */

/* Visit every group in ascending id order. The visitor may read and append, but must not call
 * wal_forget. */
void wal_each_group(struct wal *w, void (*visit)(void *user, const struct wal_group *g),
                    void *user);
/* Describe a group. Returns false if the log has no records for it. */
bool wal_group(const struct wal *w, uint64_t group_id, struct wal_group *ret_group);
/* Return an entry's metadata, or false if it does not exist. Queued entries are included. */
bool wal_entry(const struct wal *w, uint64_t group_id, uint64_t idx, struct wal_entry *ret_entry);
/* Get the group's newest state record of this type. Returns false if it is missing or damaged. The
 * slice is valid until the state is replaced or the group is removed. */
bool wal_state(const struct wal *w, uint64_t group_id, enum wal_type type,
               struct tc_slice *ret_body);
/* Return a new reference to an entry's body, from the cache or by a blocking, verified read.
 *   Errors   TC_ENOTFOUND
 *            TC_ECORRUPT  the entry is damaged or unreadable and has been marked faulty; the log
 *                         remains usable
 *            TC_EKEY      the entry is intact, but cannot be decrypted; it is not marked faulty
 */
TC_MUST_USE tc_err wal_read(struct wal *w, uint64_t group_id, uint64_t idx,
                            struct tc_blob **ret_body);

/* ---- appending */

/* Queue a record in memory and add it to the index. Takes a reference to `body`; NULL means an
 * empty body. The body of a state record may have up to WAL_STATE_BYTES_MAX bytes, and that of an
 * entry up to WAL_BODY_BYTES_MAX. The top of this file describes how the record affects existing
 * entries.
 *   urgent   The record may use the space reserved for states, configuration and trimming, and is
 *            queued even if the next batch is full. The caller must limit such appends.
 *   Errors   TC_EINVAL     invalid type, flags or length
 *            TC_ENOTFOUND  WAL_IN_PLACE is set, but no entry has that index, ballot and chain
 *            TC_EBUSY      the queue is full; write a batch first (never returned if urgent)
 *            TC_EFULL      no segment is available; trim first
 *            TC_EIO        the log has failed
 */
TC_MUST_USE tc_err wal_append(struct wal *w, const struct wal_record *rec, struct tc_blob *body,
                              bool urgent, uint64_t *ret_lsn);
/* Return true if the log currently has room for an urgent record with a body of this size. */
bool wal_fits_urgent(struct wal *w, uint64_t body_bytes);
/* Remove a group. Its entries and states leave the index immediately, and the removal is permanent
 * once *ret_lsn is durable.
 *   Errors   as wal_append; TC_ENOTFOUND if the group does not exist
 */
TC_MUST_USE tc_err wal_forget(struct wal *w, uint64_t group_id, uint64_t *ret_lsn);
/* Drop the entries up to and including `idx`. The caller guarantees that they are checkpointed
 * and archived. Trimming is not logged, so entries may reappear after a crash, and the caller
 * must trim again after recovery. */
void wal_trim(struct wal *w, uint64_t group_id, uint64_t idx);

/* Take up to queue_max_bytes of queued records as the next batch. Returns NULL if the queue is
 * empty, another batch is in flight or the log has failed. */
struct wal_batch *wal_batch_take(struct wal *w);
/* Write and sync a batch. This may run on any thread, because it accesses only the batch and its
 * files. Any error is fatal to the log.
 *   Errors   TC_EIO, TC_EFULL, TC_ECORRUPT (a body was corrupted in memory)
 */
TC_MUST_USE tc_err wal_batch_write(struct wal_batch *b);
/* Complete a batch, passing the result of wal_batch_write. `b` must not be used afterward.
 *   ret_lsn  all records up to and including this lsn are durable
 *   Errors   TC_EIO  the write failed, so the log has failed permanently; exit the process
 */
TC_MUST_USE tc_err wal_batch_done(struct wal *w, struct wal_batch *b, tc_err err,
                                  uint64_t *ret_lsn);
/* Write all queued records synchronously. No batch may be in flight.
 *   Errors   TC_EIO
 */
TC_MUST_USE tc_err wal_flush(struct wal *w);
uint64_t wal_durable_lsn(const struct wal *w);
uint64_t wal_last_lsn(const struct wal *w); /* last appended */

/* ---- maintenance */

/* Give up the free segments that were not needed since the previous call, except for one. Later
 * calls of wal_prepare_take delete their files. A new segment has to be written twice, so call this
 * no more often than the log's size rises and falls in normal use. */
void wal_shrink(struct wal *w);
/* Start preallocating the next segment or deleting a surplus one. Returns NULL if neither is
 * needed. wal_prepare_run does the I/O and may run on another thread. If no segment was prepared,
 * wal_batch_write creates one when it needs it. */
struct wal_prepare *wal_prepare_take(struct wal *w);
void wal_prepare_run(struct wal_prepare *p);
/* Complete a preallocation or deletion, and free `p`.
 *   Errors   TC_EFULL  the disk is full; the log keeps using its existing segments, so retry later
 *            TC_EIO    the disk failed; exit the process, as after a failed batch
 */
TC_MUST_USE tc_err wal_prepare_done(struct wal *w, struct wal_prepare *p);

/* Copy the live records of the oldest segment to the end of the log, so that the segment can be
 * reused. Each call copies about copy_max_bytes. Call this while wal_space().pressure is set, but
 * first request a checkpoint and archiving for the groups that wal_oldest_groups returns.
 *   Errors   as wal_append; TC_ECORRUPT if unreadable entries had to be left in place; TC_EKEY
 */
TC_MUST_USE tc_err wal_copy_forward(struct wal *w, uint64_t copy_max_bytes);
/* Return true if the oldest segment is full, and only a few state records keep it from being
 * reused. wal_copy_forward is then cheap and reads nothing from disk. */
bool wal_oldest_has_only_states(const struct wal *w);
/* Return true if the oldest segment is full and has entries of the group, and if trimming up to
 * `idx` would drop the last of them. */
bool wal_trim_clears_oldest(const struct wal *w, uint64_t group_id, uint64_t idx);
/* List up to `max` groups that have live records in the oldest segment, in ascending order.
 * Returns the number of groups listed. */
size_t wal_oldest_groups(const struct wal *w, uint64_t *group_ids, size_t max);

struct wal_space {
    uint64_t used_bytes;  /* total size of the segments in use */
    uint64_t spare_bytes; /* total size of the free segments */
    uint64_t max_bytes;
    uint64_t free_bytes; /* in the current segment and all unused ones, including the reserve */
    uint64_t queued_bytes;
    uint64_t cached_bytes;
    bool no_room;  /* the log or its disk is full, so non-urgent appends are rejected */
    bool pressure; /* at least 3/4 full: the owner should checkpoint, trim and copy forward */
};
struct wal_space wal_space(const struct wal *w);

#endif
