/* The WAL's in-memory index, which tracks each group's live records and their locations. It does
 * no I/O.
 *
 * Appends and recovery both apply records through wal__index_add (see wal.h for the rules), so a
 * restart rebuilds the same index.
 * Invariant: a group's items are sorted by log index, and have no gaps after wal__index_settle.
 * The index is heap-allocated, and only the owner thread may use it.
 */
#ifndef TC_ENGINE_WAL_INDEX_H
#define TC_ENGINE_WAL_INDEX_H

#include "base/map.h"
#include "engine/wal/wal.h"

/* The slot number of a record that is queued and has no location on disk yet. */
#define WAL_NOWHERE UINT32_MAX

struct wal_place {
    uint32_t slot;
    uint32_t offset; /* offset of the record header in the segment */
};

struct wal_item {
    struct wal_entry entry;
    struct wal_place place;
    struct tc_blob *body; /* cached, or NULL */
};

struct wal_state_item {
    uint64_t lsn; /* 0: none */
    struct wal_place place;
    struct wal_record rec;
    struct tc_blob *body; /* always in memory; NULL: empty */
    bool lost;            /* the newest record of this type is damaged */
};

struct wal_group_index {
    uint64_t group_id;
    struct wal_item *items; /* live ones: items[head .. head + count) */
    size_t head;
    size_t count;
    size_t cap;
    uint64_t evicted_idx; /* wal_evict_large has passed the entries up to this one */
    struct wal_state_item states[WAL_STATE_TYPES];
};

struct wal_index {
    struct tc_map groups; /* group_id -> wal_group_index */
    uint64_t cached_bytes;
    /* Called when a record on disk stops being live (released) or becomes live (occupied).
     * `state` is NULL for an entry. */
    void (*released)(void *user, struct wal_place place, const struct wal_state_item *state);
    void (*occupied)(void *user, struct wal_place place, const struct wal_state_item *state);
    void *user;
};

struct wal_new {
    struct wal_record rec;
    uint64_t lsn;
    struct wal_place place;
    uint32_t body_len;
    bool faulty;
    bool encrypted;
    bool recovering; /* an in-place copy may appear without its original */
};

void wal__index_deinit(struct wal_index *x);
struct wal_group_index *wal__index_group(const struct wal_index *x, uint64_t group_id);
struct wal_item *wal__index_find(struct wal_group_index *g, uint64_t idx);
/* Apply a record to the index. Takes a reference to `body` if the index keeps the body.
 *   Errors   TC_ENOTFOUND  an in-place record matches no entry (except during recovery)
 */
TC_MUST_USE tc_err wal__index_add(struct wal_index *x, const struct wal_new *n,
                                  struct tc_blob *body);
/* Record the disk location and the form that were assigned to a queued record. */
void wal__index_place(struct wal_index *x, const struct wal_record *rec, uint64_t lsn,
                      struct wal_place place, bool encrypted);
void wal__index_forget(struct wal_index *x, uint64_t group_id);
void wal__index_trim(struct wal_index *x, uint64_t group_id, uint64_t idx);
void wal__index_uncache(struct wal_index *x, struct wal_item *item);
/* Finish recovery. If a group's log has a gap, drop the entries before the gap, because they had
 * already been trimmed before the crash. */
void wal__index_settle(struct wal_index *x);
/* Return all group ids in ascending order. The caller frees the array. */
uint64_t *wal__index_group_ids(const struct wal_index *x, size_t *ret_count);

static inline bool wal__is_state(uint16_t type) {
    return type >= WAL_HARDSTATE && type < WAL_HARDSTATE + WAL_STATE_TYPES;
}

/* Return how many bytes a cached body of length `len` counts toward the cache limit. */
static inline uint64_t wal__body_cost(uint32_t len) {
    return (uint64_t)len + 64;
}

#endif
