/* The formats that a layered tree adds to those of its B-trees. Integers are little-endian.
 *
 * The checkpoints that wrote a run are numbered from 1; the content of the base when it became
 * immutable has number 0. The *digest* of a checkpoint is a hash of its content sums and of the
 * previous digest. The head names the last checkpoint, and each layer the one before its first, so
 * the files form a chain that ends in the base.
 *
 * The head, <base>.head:
 *    0 u32 crc of the remaining bytes     24 u64 digest of `last`    56 the stamp's blob
 *    4 u32 magic "TCH1"                   32 u64 stamp index
 *    8 u64 group_id                       40 u64 stamp ballot
 *   16 u64 last                           48 u64 stamp chain
 *
 * An encrypted head wraps all of that in a blob (crypto/cipher.h):
 *    0 u32 crc of the remaining bytes      8 u64 group_id
 *    4 u32 magic "TCHE"                   16 the blob, with group_id as its context
 *
 * A layer is an immutable B-tree: the base, or the run <base>.<last>. Its sums, item count and item
 * bytes are those of the whole tree at checkpoint `last`. The blob of its stamp is its span:
 *    0 u8  version 1                      17 u64 digest of the checkpoint before `first`
 *    1 u64 first (0 in the base)          25 u64 digest of `last`
 *    9 u64 last                           33 u64 bytes
 *
 * The base holds plain values. In a run, an empty value is a tombstone. Any other value ends in one
 * extra byte, which is 0 if the key is absent from the content below the run.
 */
#ifndef TC_ENGINE_LSM_FORMAT_H
#define TC_ENGINE_LSM_FORMAT_H

#include "crypto/cipher.h"
#include "engine/btree/btree.h"

#define LSM_HEAD_MAGIC           0x31484354u
#define LSM_ENCRYPTED_HEAD_MAGIC 0x45484354u
#define LSM_SPAN_VERSION         1u

enum {
    LSM_HEAD_READABLE_BYTES = 16,
    LSM_HEAD_BYTES_MAX = LSM_HEAD_READABLE_BYTES + CRYPTO_STAMP_BYTES + 56 + BTREE_BLOB_BYTES_MAX,
};

struct lsm_head {
    uint64_t group_id;
    uint64_t last;
    uint64_t digest;
    struct btree_stamp stamp;
};

/* The checkpoints whose changes a layer holds. */
struct lsm_span {
    uint64_t first;
    uint64_t last;
    uint64_t digest_before;
    uint64_t digest;
    uint64_t bytes; /* keys and values in this layer; the merge policy weighs layers by it */
};

/* What one layer or table says about a key. */
struct lsm_entry {
    struct tc_slice value;
    bool deleted;
    bool shadows; /* the key may be present below; if not, deleting it needs no tombstone */
};

/* The encoders append to `out`. The decoders return TC_ECORRUPT or slices of their input. */
void lsm_head_encode(const struct lsm_head *h, struct tc_buf *out);
TC_MUST_USE tc_err lsm_head_decode(struct tc_slice bytes, struct lsm_head *ret_head);
void lsm_span_encode(const struct lsm_span *s, struct tc_buf *out);
TC_MUST_USE tc_err lsm_span_decode(struct tc_slice bytes, struct lsm_span *ret_span);
void lsm_entry_encode(const struct lsm_entry *e, struct tc_buf *out);
struct lsm_entry lsm_entry_decode(struct tc_slice stored, bool in_run);
uint64_t lsm_digest(const struct btree_sums *sums, uint64_t digest_before);

/* Append the file for an encoded head, encrypted if there is a ring. Returns its key generation. */
uint32_t lsm_head_to_file(const struct btree_keys *keys, uint64_t group_id, struct tc_slice head,
                          struct tc_buf *out);
/* Append the encoded head that a file of either form holds. Errors: TC_ECORRUPT, TC_EKEY. */
TC_MUST_USE tc_err lsm_head_from_file(const struct btree_keys *keys, uint64_t group_id,
                                      struct tc_slice file, struct tc_buf *out,
                                      uint32_t *ret_generation);

#endif
