/* The B-tree file format. All integers are little-endian, and all offsets are in bytes.
 *
 * The file is an array of 16 KiB pages. Pages 0 to 3 hold two superblock slots with two copies
 * each: slot 0 in pages 0 and 2, and slot 1 in pages 1 and 3. A checkpoint overwrites both copies
 * of the older slot. The newest valid copy points to the root, and the pages reachable from it form
 * the checkpoint.
 *
 * Every other page starts with a 48-byte header. A run has a header only in its first page.
 *    0 u32 crc        CRC-32C from byte 4 to the end of the page, or to the last byte of a run
 *    4 u32 magic      "TCBP"
 *    8 u64 group_id
 *   16 u64 gen        generation that wrote the page
 *   24 u32 page       the page's own number
 *   28 u8  type       1 leaf, 2 inner, 3 run
 *   29 u8  level      0 for leaves, 1 for their parents, and so on
 *   30 u16 count      number of cells
 *   32 u16 heap       offset of the lowest cell; cells grow downward from the end of the page
 *   34 u16 hole       unused bytes within the heap
 *   36 u16 skip       length of the common prefix of the page's keys, not counting cell 0 of an
 *                     inner page
 *   38 u16 trailer    bytes after the cells or the payload: 36 if encrypted, and otherwise 0
 *   40 u32 run_bytes  for a run, the payload length
 *   44 u32 zero
 *
 * The header is followed by 8-byte slots, in key order:
 *    0 u32 head       the 4 key bytes after the prefix, as a zero-padded big-endian number;
 *                     it decides most binary search steps without reading the cell
 *    4 u16 at         offset of the cell
 *    6 u16 key_len
 *
 * A leaf cell is a u32 value_len, the key and the value. If bit 31 of value_len is set, the
 * value is stored in a run and the cell has a reference instead: u32 page, u32 crc, u64 gen, u64
 * lo, u64 hi. The last two fields are the two halves of the item's hash for the content sums
 * (btree.h).
 *
 * An inner cell is a u32 child page, a u32 child crc and the key. Child i covers the keys in [key
 * i, key i+1). The key of cell 0 is not searched; it represents the page's lower bound.
 *
 * A run is a header followed by run_bytes of payload, in consecutive pages. It holds either a large
 * value or the page map, in which bit n is set if page n belongs to the checkpoint.
 *
 * A superblock occupies one page:
 *    0 u32 crc of bytes 4..16383     48 u32 page count        88 u64 item count
 *    4 u32 magic "TCBS"              52 u32 map page          96 u64 item bytes
 *    8 u32 version, 1 or 2           56 u32 map crc          104 u32 filter root (0: none)
 *   12 u32 page bytes                60 u32 blob length      108 u32 filter root crc
 *   16 u64 group_id                  64 u64 index            112 u32 filter levels
 *   24 u64 gen                       72 u64 ballot           116 u32 key generation, 8 zero bytes
 *   32 u32 slot                      80 u64 chain            128 512 x u64 content sums
 *   36 u32 root (0: empty tree)                             4224 blob, then zeros
 *   40 u32 root crc
 *   44 u32 levels
 * A map page of 0 means that every page of the file is in use.
 *
 * Version 2 marks an immutable tree (immutable.h), which may have a Bloom filter. The filter is a
 * second tree in the same file. Each of its items covers the keys from its own key up to that of
 * the next item, and its value is a sequence of 64-byte lines (filter.c).
 *
 * In an encrypted file, each page, run and superblock ends in a trailer that holds the cipher's
 * stamp (crypto/cipher.h). Everything between the crc and the trailer is encrypted, and the crc
 * covers the stored bytes. A superblock has the magic "TCBE" and keeps its first 36 bytes readable.
 * Its key generation is the one under which the file was created, and is 0 in a plain file.
 */
#ifndef TC_ENGINE_BTREE_FORMAT_H
#define TC_ENGINE_BTREE_FORMAT_H

#include <stddef.h>
#include <stdint.h>

#include "crypto/cipher.h"
#include "engine/btree/btree.h"

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "pages are used as they lie on disk");

#define BTREE_PAGE_MAGIC        0x50424354u
#define BTREE_SUPER_MAGIC       0x53424354u
#define BTREE_ENCRYPTED_MAGIC   0x45424354u
#define BTREE_SUPER_VERSION     1u
#define BTREE_IMMUTABLE_VERSION 2u
#define BTREE_SUPER_COUNT       4u
#define BTREE_VALUE_IN_RUN      0x80000000u

enum btree_page_type {
    BTREE_LEAF = 1,
    BTREE_INNER = 2,
    BTREE_RUN = 3,
};

struct btree_page {
    uint32_t crc;
    uint32_t magic;
    uint64_t group_id;
    uint64_t gen;
    uint32_t page;
    uint8_t type;
    uint8_t level;
    uint16_t count;
    uint16_t heap;
    uint16_t hole;
    uint16_t skip;
    uint16_t trailer;
    uint32_t run_bytes;
    uint32_t zero;
};

struct btree_slot {
    uint32_t head;
    uint16_t at;
    uint16_t key_len;
};

struct btree_run_ref {
    uint32_t page;
    uint32_t crc;
    uint64_t gen;
    uint64_t lo;
    uint64_t hi;
};

struct btree_super {
    uint32_t crc;
    uint32_t magic;
    uint32_t version;
    uint32_t page_bytes;
    uint64_t group_id;
    uint64_t gen;
    uint32_t slot;
    uint32_t root;
    uint32_t root_crc;
    uint32_t levels;
    uint32_t page_count;
    uint32_t map_page;
    uint32_t map_crc;
    uint32_t blob_len;
    uint64_t index;
    uint64_t ballot;
    uint64_t chain;
    uint64_t item_count;
    uint64_t item_bytes;
    uint32_t filter_root;
    uint32_t filter_crc;
    uint32_t filter_levels;
    uint32_t key_generation;
    uint8_t zero[8];
    uint64_t sums[2 * BTREE_BUCKET_COUNT];
    uint8_t blob[BTREE_PAGE_BYTES - 4224];
};

#define BTREE_HEADER_BYTES  ((uint32_t)sizeof(struct btree_page))
#define BTREE_SLOT_BYTES    ((uint32_t)sizeof(struct btree_slot))
#define BTREE_REF_BYTES     ((uint32_t)sizeof(struct btree_run_ref))
#define BTREE_TRAILER_BYTES ((uint32_t)CRYPTO_STAMP_BYTES)
/* Space in a page for slots and cells. */
#define BTREE_ROOM_BYTES(trailer) (BTREE_PAGE_BYTES - BTREE_HEADER_BYTES - (trailer))
/* A leaf cell and its slot use at most half a page, so that a full page can always be split. */
#define BTREE_CELL_BYTES_MAX(trailer) (BTREE_ROOM_BYTES(trailer) / 2 - BTREE_SLOT_BYTES)
#define BTREE_DEPTH_MAX               32u

static_assert(sizeof(struct btree_page) == 48, "page header");
static_assert(offsetof(struct btree_page, page) == 24, "page header");
static_assert(offsetof(struct btree_page, count) == 30, "page header");
static_assert(offsetof(struct btree_page, run_bytes) == 40, "page header");
static_assert(sizeof(struct btree_slot) == 8, "slot");
static_assert(sizeof(struct btree_run_ref) == 32, "run reference");
static_assert(sizeof(struct btree_super) == BTREE_PAGE_BYTES, "superblock");
static_assert(offsetof(struct btree_super, index) == 64, "superblock");
static_assert(offsetof(struct btree_super, sums) == 128, "superblock");
static_assert(offsetof(struct btree_super, blob) == 4224, "superblock");
static_assert(sizeof(((struct btree_super *)0)->blob) >= BTREE_BLOB_BYTES_MAX + BTREE_TRAILER_BYTES,
              "blob fits");
static_assert(BTREE_KEY_BYTES_MAX + 4 + BTREE_REF_BYTES <=
                  BTREE_CELL_BYTES_MAX(BTREE_TRAILER_BYTES),
              "long keys fit");
static_assert(3 * (BTREE_KEY_BYTES_MAX + 16) <= BTREE_ROOM_BYTES(BTREE_TRAILER_BYTES),
              "three children at least");
static_assert(BTREE_PAGE_BYTES <= 32768, "offsets fit 16 bits");

#endif
