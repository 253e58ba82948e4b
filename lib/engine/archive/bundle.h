/* archive bundle: one object with short log ranges, called pieces, from many groups.
 *
 * Bundles are write-once objects bundles/<number> with consecutive numbers. An archiver stores
 * the next bundle with a put-if-absent request, so only one archiver succeeds. An archiver reads
 * all earlier bundles before it stores the next one (tails.h).
 *
 *   offset  0  u64  magic "TERCBND1"
 *           8  u32  version 1
 *          12  u32  pieces
 *          16  u64  number
 *          24  u64  floor: this bundle makes all bundles below that number obsolete
 *          32  u64  wall time (ms)
 *          40  u32  codec of the pieces: 0 none, 1 zstd
 *          44  u32  zero
 *          48  u64  bytes of the pieces as encoded
 *          56  u64  bytes of the pieces as stored
 *          64  per piece: u64 group_id, first, last, chain before, chain after, first ms, last ms,
 *                         bytes of its entries; its entries as in a segment
 *   footer as in a segment, magic "DNBC"
 *
 * The functions do no I/O. Decoding verifies the entire bundle: pieces ascend by group_id, each
 * group has at most one, and the checksums and chain hashes of all entries are checked as in a
 * segment. Decoded slices point into the caller's bytes, or into `scratch` if the pieces were
 * compressed. The encoded pieces may take at most ARCHIVE_BUNDLE_BYTES_MAX bytes.
 */
#ifndef TC_ENGINE_ARCHIVE_BUNDLE_H
#define TC_ENGINE_ARCHIVE_BUNDLE_H

#include "engine/archive/segment.h"

enum {
    ARCHIVE_BUNDLE_BYTES_MAX = 64 * 1024 * 1024,
    ARCHIVE_PIECE_HEADER_BYTES = 64,
};

#define ARCHIVE_BUNDLE_PREFIX "bundles/"

struct archive_bundle {
    uint64_t number;
    uint64_t floor;
    uint64_t wall_ms;
    uint32_t piece_count;
    struct tc_slice pieces; /* encoded; archive_piece_next walks them */
};

/* Append one piece to a bundle that is being built. The table and key range of `s` are not
 * encoded, because the group's manifest has them. */
void archive_piece_encode(const struct archive_segment *s, struct tc_buf *pieces);
/* Decode the next piece and advance `pieces` past it. Return false at the end. The decoded piece
 * has an empty table name and key range. */
bool archive_piece_next(struct tc_slice *pieces, struct archive_segment *ret_piece);

/* Validate the pieces and append the encoded bundle. After an error `out` is unchanged.
 *   Errors   TC_ECORRUPT  invalid or unordered pieces, or a wrong `piece_count`; TC_ELIMIT
 */
TC_MUST_USE tc_err archive_bundle_encode(const struct archive_bundle *b, bool compress,
                                         struct tc_buf *out);
/* Verify and decode a bundle. `scratch` is overwritten, and holds the pieces if they were
 * compressed.
 *   Errors   TC_ECORRUPT, TC_ELIMIT */
TC_MUST_USE tc_err archive_bundle_decode(struct tc_slice object, struct tc_buf *scratch,
                                         struct archive_bundle *ret_bundle);

/* Format the key bundles/<number>. */
void archive_bundle_key(uint64_t number, char ret_key[ARCHIVE_OBJECT_KEY_BYTES]);

#endif
