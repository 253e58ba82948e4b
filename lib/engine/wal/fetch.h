/* Reads entries on another thread, where wal_read would block.
 *
 * A fetch opens the segments itself and verifies each record as wal_read does, so the log may be
 * trimmed, truncated or reused in the meantime. wal_fetch_run may run on any thread. All other
 * functions belong to the log's owner.
 */
#ifndef TC_ENGINE_WAL_FETCH_H
#define TC_ENGINE_WAL_FETCH_H

#include "engine/wal/wal.h"

struct wal_fetch;

/* Return true if wal_read would have to read the entry from the disk. */
bool wal_read_blocks(const struct wal *w, uint64_t group_id, uint64_t idx);
/* Drop the group's large, durable entries up to `idx` from the cache, because no reader is
 * expected. They remain readable from the disk. */
void wal_evict_large(struct wal *w, uint64_t group_id, uint64_t idx);
/* Prepare to read the entries from `first`, which must exist, up to `last`. The fetch ends earlier
 * at the end of the group's log, or with the entry that reaches bytes_max. */
struct wal_fetch *wal_fetch_new(const struct wal *w, uint64_t group_id, uint64_t first,
                                uint64_t last, uint64_t bytes_max);
void wal_fetch_run(struct wal_fetch *f);
/* Mark the entries that turned out to be damaged or unreadable as faulty, as wal_read would. */
void wal_fetch_done(struct wal *w, const struct wal_fetch *f);
/* Return true if the fetch includes the entry with this index and chain hash. *ret_body is then its
 * body, which is borrowed, or NULL if it could not be read. */
bool wal_fetch_find(const struct wal_fetch *f, uint64_t idx, uint64_t chain,
                    struct tc_blob **ret_body);
uint64_t wal_fetch_last(const struct wal_fetch *f);
void wal_fetch_free(struct wal_fetch *f);

/* Prepare to read the entries that wal_copy_forward would read from the disk, which may be none.
 * wal_fetch_find and wal_fetch_last do not apply to such a fetch. */
struct wal_fetch *wal_fetch_oldest(const struct wal *w, uint64_t copy_max_bytes);
/* Like wal_copy_forward, after wal_fetch_done. Entries that are neither cached nor part of the
 * fetch are left for the next call. This reads only if the fetch could not open the segment. */
TC_MUST_USE tc_err wal_copy_fetched(struct wal *w, const struct wal_fetch *f,
                                    uint64_t copy_max_bytes);

#endif
