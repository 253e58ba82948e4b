/* archive segment: one object with a contiguous range of one group's log entries.
 *
 *   header   offset  0  u64  magic "TERCSEG1"
 *                    8  u32  version 1
 *                   12  u32  size of the whole header, from offset 0 through its CRC
 *                   16  u64  group id
 *                   24  u64  table id
 *                   32  u64  first index
 *                   40  u64  last index
 *                   48  u64  chain hash at first - 1
 *                   56  u64  chain hash at last
 *                   64  u64  first wall time (ms)
 *                   72  u64  last wall time (ms)
 *                   80  u32  codec of the entries: 0 none, 1 zstd
 *                   84  u32  zero
 *                   88  u64  bytes of the entries as encoded
 *                   96  u64  bytes of the entries as stored
 *                  104  lenbytes table name, lenbytes key range start, lenbytes end
 *                       u32  CRC32C of the header so far
 *   entries  each: u64 index | u64 ballot | u64 chain | u32 body CRC32C | u16 type | u16 flags |
 *            u32 body length | u32 CRC32C of the 36 bytes before | body
 *   footer   u32  CRC32C of everything before | u32 magic "GESC" | u64 length of everything before
 *
 * The functions do no I/O. Decoding verifies the entire segment: the framing, every checksum,
 * that indexes are consecutive, and that the chain hashes lead from chain_before to chain_after.
 * An entry's chain hash covers the entry and all entries before it (core/paxos). Decoded slices
 * point into the caller's bytes, or into `scratch` if the entries were compressed.
 * ARCHIVE_SEGMENT_BYTES_MAX limits the encoded size, ARCHIVE_NAME_BYTES_MAX the table name, and
 * ARCHIVE_KEY_BYTES_MAX the keys.
 */
#ifndef TC_ENGINE_ARCHIVE_SEGMENT_H
#define TC_ENGINE_ARCHIVE_SEGMENT_H

#include "base/assert.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/reader.h"
#include "core/item/api_limits.h"
#include "core/paxos/entry.h"
#include "engine/btree/btree.h"

enum {
    ARCHIVE_SEGMENT_BYTES_MAX = 128 * 1024 * 1024,
    ARCHIVE_KEY_BYTES_MAX = BTREE_KEY_BYTES_MAX,
    /* Below FORMAT_LEVEL_LONG_KEYS, a running daemon may take a longer key for corruption. */
    ARCHIVE_SHORT_KEY_BYTES_MAX = 4096,
    ARCHIVE_NAME_BYTES_MAX = API_NAME_BYTES_MAX,
    ARCHIVE_ENTRY_HEADER_BYTES = 40,
    ARCHIVE_OBJECT_KEY_BYTES = 160, /* room for any object key of the archive */
};

/* Abort if `check`, a call to a *_violation function, returns a violated invariant. The abort
 * message names the invariant. Use this macro only on state that this process has built or
 * validated. */
#define ARCHIVE_ASSERT_VALID(check)                                                                \
    do {                                                                                           \
        const char *violation_ = (check);                                                          \
        if (violation_ != NULL)                                                                    \
            tc_assert_fail(violation_, __FILE__, __LINE__, __func__);                              \
    } while (0)

struct archive_segment {
    uint64_t group_id;
    uint64_t table_id;
    struct tc_slice table;
    struct tc_slice start; /* the group's key range; an empty end means unbounded */
    struct tc_slice end;
    uint64_t first;
    uint64_t last;
    uint64_t chain_before;
    uint64_t chain_after;
    uint64_t first_ms;
    uint64_t last_ms;
    struct tc_slice entries; /* encoded */
};

struct archive_entry {
    uint64_t index;
    uint64_t ballot;
    uint64_t chain;
    uint32_t body_crc;
    uint16_t type;
    uint16_t flags;
    struct tc_slice body;
};

/* Return the fields of an archived entry in the form that Paxos uses. */
static inline struct paxos_entry archive_entry_header(const struct archive_entry *e) {
    return (struct paxos_entry){.index = e->index,
                                .ballot = e->ballot,
                                .chain = e->chain,
                                .body_crc = e->body_crc,
                                .body_len = (uint32_t)e->body.len,
                                .type = e->type,
                                .flags = e->flags};
}

/* Append one entry to the encoded entries of a segment being built. */
void archive_entry_encode(const struct archive_entry *e, struct tc_buf *entries);
/* Decode the next entry and advance. Return false at the end, or if the entry's header is
 * damaged. */
bool archive_entry_next(struct tc_slice *entries, struct archive_entry *ret_entry);

/* Check the encoded entries against the range and both chain hashes of `s`. Uploads are
 * validated with this before anything is stored. If `diag` is not NULL, a line about the first
 * invalid entry is appended to `diag`.
 *   Errors   TC_ECORRUPT */
TC_MUST_USE tc_err archive_entries_check(const struct archive_segment *s, struct tc_buf *diag);

/* Validate the entries and append the encoded segment. After an error `out` is unchanged.
 *   Errors   TC_ECORRUPT  the entries do not match s; TC_ELIMIT */
TC_MUST_USE tc_err archive_segment_encode(const struct archive_segment *s, bool compress,
                                          struct tc_buf *out);
/* Verify and decode a segment. `scratch` is overwritten, and holds the entries if they were
 * compressed.
 *   Errors   TC_ECORRUPT, TC_ELIMIT */
TC_MUST_USE tc_err archive_segment_decode(struct tc_slice object, struct tc_buf *scratch,
                                          struct archive_segment *ret_segment);

/* Format the key groups/<group_id>/log/<first>-<last>-<chain_after>. Because the key includes
 * the chain hash, segments with different entries have different keys. */
void archive_segment_key(uint64_t group_id, uint64_t first, uint64_t last, uint64_t chain_after,
                         char ret_key[ARCHIVE_OBJECT_KEY_BYTES]);

#endif
