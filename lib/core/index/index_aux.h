/* Auxiliary rows: the keys and values that a group's B-tree stores in addition to items.
 *
 *    0x10 collection  hash | 0x10 | escaped partition key            u64be bytes
 *    0x11 local row   hash | 0x11 | escaped partition key | id | ..  projected item
 *    0x12 outbox      8 zero bytes | 0x12 | base key                 see struct index_outbox
 *    0x13 backfill    8 zero bytes | 0x13 | u8 index id              see struct index_backfill
 *    0x14 expiry      8 zero bytes | 0x14 | u64be seconds | base key u8 1
 *    0x15 lock        8 zero bytes | 0x15 | base key                 see core/txn
 *    0x16 outcome     8 zero bytes | 0x16 | 16 bytes | base key      see core/txn
 *    0x17 capture     8 zero bytes | 0x17                            see core/stream
 *    0x18 version     8 zero bytes | 0x18 | base key                 see core/global
 *    0x19 replication 8 zero bytes | 0x19                            see core/global
 *
 * Values are never empty, because an empty value in a WRITE entry means a delete. Keys and values
 * are read from disk, so the decoders validate everything. The module does no I/O.
 */
#ifndef TC_CORE_INDEX_AUX_H
#define TC_CORE_INDEX_AUX_H

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

enum {
    INDEX_OUTBOX_KEYS_MAX = 64, /* pending index keys for one item */
    INDEX_OUTBOX_BYTES_MAX = 512 * 1024,
    INDEX_TOKEN_BYTES = 16, /* the transaction token in an outcome key */
};

enum index_kind {
    INDEX_KIND_ITEM = 0,
    INDEX_KIND_COLLECTION = 0x10,
    INDEX_KIND_LOCAL = 0x11,
    INDEX_KIND_OUTBOX = 0x12,
    INDEX_KIND_BACKFILL = 0x13,
    INDEX_KIND_EXPIRY = 0x14,
    INDEX_KIND_LOCK = 0x15,
    INDEX_KIND_OUTCOME = 0x16,
    INDEX_KIND_CAPTURE = 0x17,
    INDEX_KIND_VERSION = 0x18,
    INDEX_KIND_REPLICATION = 0x19,
    INDEX_KIND_OTHER = 0xff, /* an auxiliary row of an unknown kind */
};

/* Classify a B-tree key. Cheap enough to call for every key in a scan. */
enum index_kind index_key_kind(struct tc_slice key);
static inline bool index_key_is_auxiliary(struct tc_slice key) {
    return key.len > 8 && key.data[8] >= 0x10;
}
/* Return the key that decides which child group gets this row in a split. That is the key of the
 * item to which the row belongs. An empty result (backfill, capture and replication rows) means
 * that every child gets the row. */
struct tc_slice index_key_owner(struct tc_slice key);
/* Return a key that sorts after all rows stored under hash zero, whose keys start with 8 zero
 * bytes. Only for those rows does index_key_owner differ from the row's own key. */
struct tc_slice index_key_after_unhashed(void);

void index_collection_key(struct tc_slice base_key, struct tc_buf *out);
void index_outbox_key(struct tc_slice base_key, struct tc_buf *out);
void index_backfill_key(uint8_t id, struct tc_buf *out);
/* Keys of a transaction's lock and outcome rows; see core/txn. */
void index_lock_key(struct tc_slice base_key, struct tc_buf *out);
void index_outcome_key(const uint8_t token[INDEX_TOKEN_BYTES], struct tc_slice base_key,
                       struct tc_buf *out);
void index_expiry_key(uint64_t seconds, struct tc_slice base_key, struct tc_buf *out);
/* Append the range [start, end) that holds all keys of `kind`. The kind must be one whose keys
 * start with 8 zero bytes: INDEX_KIND_OUTBOX through INDEX_KIND_VERSION. */
void index_kind_range(enum index_kind kind, struct tc_buf *start, struct tc_buf *end);

/* All decoders return TC_ECORRUPT for invalid input. Their results point into the input. */
TC_MUST_USE tc_err index_outbox_key_decode(struct tc_slice key, struct tc_slice *ret_base_key);
TC_MUST_USE tc_err index_backfill_key_decode(struct tc_slice key, uint8_t *ret_id);
TC_MUST_USE tc_err index_expiry_key_decode(struct tc_slice key, uint64_t *ret_seconds,
                                           struct tc_slice *ret_base_key);

/* Decode the key of a local index row. The index ID is at offset *ret_head_bytes. */
TC_MUST_USE tc_err index_local_key_decode(struct tc_slice key, size_t *ret_head_bytes,
                                          uint8_t *ret_id);

void index_collection_value(uint64_t bytes, struct tc_buf *out);
TC_MUST_USE tc_err index_collection_decode(struct tc_slice value, uint64_t *ret_bytes);
void index_expiry_value(struct tc_buf *out);

/* The value of an outbox row:
 *    u8 layout = 2 | u64 hlc_ns | u8 count | u8 id* (ascending) | u8 count | (u8 id, lenbytes key)*
 * Older versions wrote layout 1, which has no list of IDs. Such a row means that any index may have
 * changed. */
struct index_outbox_ref {
    uint8_t id;
    struct tc_slice key; /* the row's key in the index */
};
struct index_outbox {
    uint64_t hlc_ns;     /* timestamp of the newest write */
    bool all;            /* any index may have changed (layout 1) */
    uint64_t changed[4]; /* bitmap of changed index IDs; see index_outbox_mark */
    struct index_outbox_ref refs[INDEX_OUTBOX_KEYS_MAX];
    size_t count;
};
void index_outbox_encode(const struct index_outbox *o, struct tc_buf *out);
TC_MUST_USE tc_err index_outbox_decode(struct tc_slice value, struct index_outbox *ret_outbox);
/* Mark the item's row in this index as changed, or test whether it is marked. */
void index_outbox_mark(struct index_outbox *o, uint8_t id);
bool index_outbox_is_marked(const struct index_outbox *o, uint8_t id);
/* Add a reference unless it is already present. Returns TC_ETHROTTLED if the array is full. */
TC_MUST_USE tc_err index_outbox_add(struct index_outbox *o, struct index_outbox_ref ref);

/* The progress of a backfill:
 *    u8 layout = 1 | u8 done | u64 tag | varint items | lenbytes after
 * The scan resumes after the base key `after`, or starts from the beginning if that is empty. */
struct index_backfill {
    bool done;
    uint64_t tag;   /* the index's table ID, or ttl_tag; progress with another tag is ignored */
    uint64_t items; /* items scanned */
    struct tc_slice after;
};
void index_backfill_encode(const struct index_backfill *b, struct tc_buf *out);
TC_MUST_USE tc_err index_backfill_decode(struct tc_slice value, struct index_backfill *ret);
/* Append the backfill progress of a merged group, given the progress of its parents in `left` and
 * `right`. An empty slice means that the parent has no recorded progress. Appends nothing if the
 * backfill must restart. */
void index_backfill_merge(struct tc_slice left, struct tc_slice right, struct tc_buf *out);

#endif
