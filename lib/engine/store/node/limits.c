/* Checks at compile time that the largest input of the API fits the limits of every layer below it.
 * A limit that belongs to one file is checked in that file. */
#include "core/key/key.h"
#include "core/perkle/perkle.h"
#include "engine/archive/segment.h"
#include "engine/store/index/outbox.h"
#include "engine/store/request/scratch.h"
#include "engine/store/store_private.h"

#define FITS(bytes, limit, what) static_assert((size_t)(bytes) <= (size_t)(limit), what)

enum {
    FRAMING_BYTES = 32, /* the lengths, ids and numbers that accompany one key or name */
    AUX_PREFIX_BYTES = STORE_KEY_HASH_BYTES + 1,
    FRAMED_KEY_BYTES = BTREE_KEY_BYTES_MAX + FRAMING_BYTES,
    OUTBOX_ROW_BYTES = INDEX_OUTBOX_KEYS_MAX * FRAMED_KEY_BYTES,
    OUTBOX_BATCH_BYTES = STORE_OUTBOX_ITEMS_MAX * FRAMED_KEY_BYTES,
    OUTCOME_ROW_BYTES = (1 + TXN_PARTS_MAX) * FRAMED_KEY_BYTES,
    /* The names of the indexes and of their key or vector attributes, the projected and filter
     * attributes, the table's key attributes and its TTL attribute. */
    SCHEMA_NAMES = INDEX_DEFS_MAX * (1 + 2 * INDEX_KEY_ATTRS_MAX) + INDEX_ATTRIBUTES_MAX +
                   INDEX_SCHEMA_FILTERS_MAX + 3,
    /* An item and its row in each local index share ITEM_BYTES_MAX. */
    ITEM_AND_LOCAL_ROWS_BYTES = (1 + INDEX_LOCAL_MAX) * (ITEM_BYTES_MAX / 2),
    ITEM_MUTATIONS = INDEX_MUTATIONS_MAX + 3, /* with the item, its version row and its lock */
};

/* ---- keys and rows */

FITS(AUX_PREFIX_BYTES + INDEX_TOKEN_BYTES + KEY_BYTES_MAX, BTREE_KEY_BYTES_MAX,
     "an item's key with the longest auxiliary prefix");
FITS(AUX_PREFIX_BYTES + sizeof(uint64_t) + INDEX_KEY_BYTES_MAX, BTREE_KEY_BYTES_MAX,
     "the expiry row of an index row's tombstone");
FITS(FRAMED_KEY_BYTES, PERKLE_KEY_BYTES_MAX, "a partition's first key in memds");
FITS((API_NAME_BYTES_MAX + FRAMING_BYTES) * SCHEMA_NAMES, INDEX_SCHEMA_BYTES_MAX,
     "a schema with the longest names");
FITS(INDEX_SCHEMA_BYTES_MAX + 2 * FRAMED_KEY_BYTES, ITEM_BYTES_MAX / 2,
     "a partition record, with room for its members");
FITS(INDEX_GLOBAL_MAX + INDEX_VECTOR_MAX, INDEX_OUTBOX_KEYS_MAX,
     "a write that changes the key of every index");
FITS(OUTBOX_ROW_BYTES, INDEX_OUTBOX_BYTES_MAX, "a full outbox row");

/* ---- log entries
 *
 * Items count with their size by DynamoDB's rules. An item of many tiny values has a larger
 * encoding, and its write is rejected if it does not fit (docs/reference/limits.md). */

FITS(ITEM_AND_LOCAL_ROWS_BYTES + ITEM_BYTES_MAX + OUTBOX_ROW_BYTES +
         ITEM_MUTATIONS * FRAMED_KEY_BYTES,
     PAXOS_BODY_BYTES_MAX, "one write with all derived rows and its old image");
FITS(ITEM_BYTES_MAX + 3 * FRAMED_KEY_BYTES + OUTCOME_ROW_BYTES, PAXOS_BODY_BYTES_MAX,
     "an outcome row with the lock of the transaction's first item");
FITS(TXN_PARTS_MAX + ITEM_MUTATIONS, ENTRY_MUTATIONS_MAX,
     "the locks of a transaction, while the write of its last item is tried");
FITS(STORE_INDEX_BYTES_MAX + 2 * STORE_INDEX_ROWS_MAX * FRAMED_KEY_BYTES, PAXOS_BODY_BYTES_MAX,
     "a batch of index rows with their expiry rows");
FITS(OUTBOX_BATCH_BYTES, PAXOS_BODY_BYTES_MAX, "the deletion of a batch of outbox rows");
FITS(PAXOS_BODY_BYTES_MAX, BTREE_VALUE_BYTES_MAX, "any row of an entry in the B-tree");
FITS(PAXOS_BODY_BYTES_MAX, PAXOS_MSG_BYTES_MAX, "an entry in a message");
FITS(PAXOS_BODY_BYTES_MAX, WAL_BODY_BYTES_MAX, "an entry in the log");
FITS(PAXOS_BODY_BYTES_MAX + ARCHIVE_ENTRY_HEADER_BYTES, ARCHIVE_SEGMENT_BYTES_MAX,
     "an entry in the archive");
