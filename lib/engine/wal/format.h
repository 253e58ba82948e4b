/* Encoding and decoding of WAL segments, frames, records and the mark file. The functions are pure.
 * Decoders accept untrusted bytes and return false if they are invalid.
 *
 * A segment starts with a 4096-byte block that holds the segment header and zeros. Batches follow,
 * each a multiple of 4096 bytes.
 *
 * The segment header fits in one 512-byte sector, so a crash cannot tear it:
 *    0  u64  magic "TERCWAL1"
 *    8  u32  CRC32C of bytes 12..79
 *   12  u32  version: 1, or 2 if the key generation is not 0
 *   16  u32  seq: the segment's sequence number, which is the generation of its records
 *   20  u32  oldest seq still needed when this segment was started
 *   24  u64  first lsn
 *   32  u64  first lsn of the oldest segment
 *   40  u64  durable lsn when this segment was started
 *   48  u64  segment size in bytes
 *   56  16 bytes: store uuid
 *   72  u32  key generation: nothing in the file, not even a leftover, uses an earlier one; 0 if
 *            the file may hold plain records
 *   76  u32  zero
 *
 * A batch consists of a head frame, the records (8-byte aligned) and a tail frame (512-byte
 * aligned), padded with zeros. The frames are records of type WAL_FRAME_HEAD and WAL_FRAME_TAIL,
 * with group 0 and the first lsn of the batch. Both have the same body:
 *    0  u64  offset of the batch in the segment
 *    8  u32  batch size in bytes
 *   12  u32  record count, at least 1
 *   16  u64  durable lsn before this batch
 *   24  u64  first lsn of the oldest segment
 *   32  u32  oldest seq
 *   36  u32  offset of the tail frame in the batch
 *   40  48 bytes per record: u64 group_id, u64 idx, u64 ballot, u64 chain, u32 offset in the batch,
 *       u32 body length, u32 body CRC32C, u16 type, u16 flags
 * A batch is either plain or encrypted (encrypt.h). Its frames always describe the plain bodies.
 *
 * The mark file records a lower bound on the durable lsn. It has two slots, at offsets 0 and 4096,
 * which are written alternately and never synced:
 *    0  u32  magic "TMRK"
 *    4  u32  CRC32C of bytes 8..31
 *    8  u64  durable lsn
 *   16  16 bytes: store uuid
 */
#ifndef TC_ENGINE_WAL_FORMAT_H
#define TC_ENGINE_WAL_FORMAT_H

#include "engine/wal/wal.h"

enum {
    WAL_BLOCK_BYTES = TC_FS_BLOCK_BYTES,
    WAL_SEGMENT_HEADER_BYTES = 80,
    WAL_FRAME_FIXED_BYTES = 40,
    WAL_FRAME_ITEM_BYTES = 48,
    WAL_MARK_BYTES = 32,
    WAL_HASHES_BYTES = 12,     /* a chain hash and a body checksum */
    WAL_ENCRYPTION_BYTES = 48, /* what encryption adds to a record or frame */
    WAL_FORMAT_VERSION = 1,
    WAL_ENCRYPTED_VERSION = 2,
};

static_assert((int)WAL_SEGMENT_HEADER_BYTES <= (int)TC_FS_SECTOR_BYTES, "a header must not tear");

struct wal_header {
    struct wal_record rec;
    uint64_t lsn;
    uint32_t body_len;
    uint32_t gen;
    bool encrypted;
};

/* No real log reaches this lsn. A larger value is treated as corruption, because recovery could not
 * find the batches that follow it. */
#define WAL_FIRST_LSN_MAX (UINT64_MAX / 4)

struct wal_segment_header {
    uint32_t seq;
    uint32_t oldest_seq;
    uint64_t first_lsn;
    uint64_t oldest_lsn;
    uint64_t durable_lsn;
    uint64_t segment_bytes;
    uint8_t store_uuid[16];
    uint32_t key_generation;
};

struct wal_frame {
    uint64_t batch_offset;
    uint32_t batch_bytes;
    uint32_t count;
    uint64_t durable_lsn;
    uint64_t oldest_lsn;
    uint32_t oldest_seq;
    uint32_t tail_offset;
    bool encrypted;        /* stored in the headers of the frame and its records */
    struct tc_slice items; /* after decoding, points into the frame body */
};

struct wal_frame_item {
    struct wal_record rec;
    uint32_t offset;
    uint32_t body_len;
};

static inline uint64_t wal__align(uint64_t n, uint64_t to) {
    return (n + to - 1) / to * to;
}

/* Return the offset of the body in a record. */
static inline uint64_t wal__body_offset(bool encrypted) {
    return WAL_HEADER_BYTES + (encrypted ? WAL_ENCRYPTION_BYTES : 0);
}

/* These functions describe a batch of `count` records, whose padded plain sizes add up to
 * records_bytes. */
uint64_t wal__frame_bytes(uint64_t count, bool encrypted);
uint64_t wal__tail_offset(uint64_t count, uint64_t records_bytes, bool encrypted);
uint64_t wal__batch_bytes(uint64_t count, uint64_t records_bytes, bool encrypted);

void wal__header_encode(const struct wal_header *h, uint8_t to[WAL_HEADER_BYTES]);
bool wal__header_decode(const uint8_t from[WAL_HEADER_BYTES], struct wal_header *ret_header);
/* Decode the record at the start of `bytes`, verifying the header and body checksums. */
bool wal__record_decode(struct tc_slice bytes, struct wal_header *ret_header,
                        struct tc_slice *ret_body);

void wal__hashes_encode(const struct wal_record *rec, uint8_t to[WAL_HASHES_BYTES]);

void wal__segment_encode(const struct wal_segment_header *h, uint8_t to[WAL_SEGMENT_HEADER_BYTES]);
bool wal__segment_decode(const uint8_t from[WAL_SEGMENT_HEADER_BYTES],
                         struct wal_segment_header *ret_header);

void wal__frame_encode(const struct wal_frame *f, uint8_t to[WAL_FRAME_FIXED_BYTES]);
void wal__frame_item_encode(const struct wal_frame_item *i, uint8_t to[WAL_FRAME_ITEM_BYTES]);
/* Decode a frame body, checking all its offsets and lengths against segment_bytes. */
bool wal__frame_decode(struct tc_slice body, bool encrypted, uint64_t segment_bytes,
                       struct wal_frame *ret_frame);
struct wal_frame_item wal__frame_item(const struct wal_frame *f, uint32_t index);

void wal__mark_encode(uint64_t durable_lsn, const uint8_t uuid[16], uint8_t to[WAL_MARK_BYTES]);
bool wal__mark_decode(const uint8_t from[WAL_MARK_BYTES], const uint8_t uuid[16],
                      uint64_t *ret_durable_lsn);

#endif
