/* transfer tally: the item count and checksum that a table must have after a sequence of puts.
 *
 * The last put of a key wins. The tally keeps 32 bytes of hashes for each key. When its hash table
 * is full, it moves the entries to scratch files, partitioned by key hash, and later tallies each
 * file in the same way.
 *
 * Only one thread may use a tally. It needs 64 * keys_max bytes of memory, regardless of the number
 * of puts, and about 32 bytes of disk space for each put. Scratch files are unlinked as soon as
 * they are open, and are encrypted under a key that exists only in memory.
 */
#ifndef TC_TRANSFER_TALLY_H
#define TC_TRANSFER_TALLY_H

#include "base/hash.h"
#include "env/fs.h"

/* An order-independent summary of items: sums of btree_item_hash, modulo 2^64. */
struct transfer_checksum {
    uint64_t items;
    uint64_t lo, hi;
};

/* Add an item to the checksum. Its key must not have been added before. */
void transfer_checksum_add(struct transfer_checksum *c, struct tc_slice key, struct tc_slice item);
static inline bool transfer_checksum_eq(const struct transfer_checksum *a,
                                        const struct transfer_checksum *b) {
    return a->items == b->items && a->lo == b->lo && a->hi == b->hi;
}

struct transfer_tally;

/* `fs` and `dir` are borrowed; no other tally may use `dir` at the same time. keys_max must be a
 * power of two and at least 2. Pass 0 for the default of 262,144 keys (16 MB). */
struct transfer_tally *transfer_tally_new(struct tc_fs *fs, const char *dir, size_t keys_max);
void transfer_tally_free(struct transfer_tally *t); /* NULL is a no-op */

/* Record a put. This function and transfer_tally_finish fail if I/O on a scratch file fails. After
 * an error, the tally can only be freed. */
TC_MUST_USE tc_err transfer_tally_put(struct transfer_tally *t, struct tc_slice key,
                                      struct tc_slice item);
/* Compute the checksum. Call once, after the last put. The optional callback `go_on` is polled
 * meanwhile. If the callback returns false, the call stops with TC_ECLOSED. */
TC_MUST_USE tc_err transfer_tally_finish(struct transfer_tally *t, bool (*go_on)(void *user),
                                         void *user, struct transfer_checksum *ret);

/* A tally can also find repeated keys. Each put then carries 128 bits of the caller's choice
 * instead of an item. `replaced` is called once for each put that is not the last of its key, with
 * some later put of that key. Calls come in no particular order, until transfer_tally_finish ends.
 */
typedef void transfer_tally_replaced(void *user, struct tc_hash128 earlier,
                                     struct tc_hash128 later);
void transfer_tally_watch(struct transfer_tally *t, transfer_tally_replaced *replaced, void *user);
TC_MUST_USE tc_err transfer_tally_put_tag(struct transfer_tally *t, struct tc_slice key,
                                          struct tc_hash128 tag);

#endif
