/* Maps the request ids of recently applied writes to their log indexes, to deduplicate retries.
 *
 * A router retries a request id for at most 10 s. A replica remembers each applied id for
 * STORE_DEDUP_KEEP_NS and keeps the write's log entry at least as long. A retry therefore gets
 * its response from that entry instead of being executed again (docs/internals/contracts.md).
 * After a restart, the table is rebuilt from the log.
 *
 * The table is single-threaded. It uses 56 to 112 bytes of heap per id, and none when empty. At
 * STORE_DEDUP_COUNT_MAX ids the leader rejects new writes; the ids of writes that are already in
 * the pipeline are still added. Ids are added and removed in order, so they are kept in a ring.
 *
 * Invariant: ids expire in index order. A merged group can inherit equal indexes from its two
 * parents, so an id may be kept slightly longer than necessary.
 */
#ifndef TC_ENGINE_STORE_REPLICA_DEDUP_H
#define TC_ENGINE_STORE_REPLICA_DEDUP_H

#include "core/entry/entry.h"

#define STORE_DEDUP_KEEP_NS 30000000000u /* 30 s */

enum {
    STORE_DEDUP_COUNT_MAX = 1 << 20,
};

struct store_dedup {
    struct dedup_slot *ring;  /* oldest first; the capacity is a power of two */
    struct dedup_cell *cells; /* request id -> its newest slot; open addressing */
    uint32_t cap;
    uint32_t first; /* position of the oldest slot */
    uint32_t count;
};

void store_dedup_deinit(struct store_dedup *d);
/* Record that the entry at `index` has this request id. An index at or below the highest known
 * one is ignored, because a repaired replica replays its log. */
void store_dedup_add(struct store_dedup *d, const uint8_t id[ENTRY_REQUEST_ID_BYTES],
                     uint64_t index, uint64_t now_ns);
/* Copy every id with a log index of at most `limit` from the table `from` to the end of the table
 * `to`. The ids keep their ages. Those that the source replica did not itself inherit from another
 * group are tagged with `group_id`. */
void store_dedup_copy(const struct store_dedup *from, uint64_t limit, uint64_t group_id,
                      struct store_dedup *to);
/* Merge `b` into `a` in index order, leaving `b` empty. */
void store_dedup_unite_take(struct store_dedup *a, struct store_dedup *b);
/* Move the ids of `older`, whose indexes must all be lower, to the front of `d`. */
void store_dedup_prepend_take(struct store_dedup *d, struct store_dedup *older);
/* Return the index of the entry with this request id, or 0. `ret_group_id` is set to the group
 * whose log has the entry, or to 0 for the replica's own group. */
uint64_t store_dedup_find(const struct store_dedup *d, const uint8_t id[ENTRY_REQUEST_ID_BYTES],
                          uint64_t *ret_group_id);
/* Return true if the table is full. The leader must then reject writes, because evicting an id
 * early could let a retried write be applied twice. */
bool store_dedup_full(const struct store_dedup *d);
/* Forget ids added before now - STORE_DEDUP_KEEP_NS. */
void store_dedup_expire(struct store_dedup *d, uint64_t now_ns);
/* Return the lowest index whose id is still kept, or UINT64_MAX. The log must keep that entry. */
uint64_t store_dedup_oldest_index(const struct store_dedup *d);

#endif
