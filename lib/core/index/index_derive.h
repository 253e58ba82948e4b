/* index_derive: computes the changes to auxiliary rows that a write of one item requires, and their
 * cost in capacity units.
 *
 * The result depends only on the schema, the old and new item, and the old auxiliary rows. The
 * mutations go into the same WRITE entry, after the item's own mutation.
 *
 * The returned mutations point into the scratch arena.
 */
#ifndef TC_CORE_INDEX_DERIVE_H
#define TC_CORE_INDEX_DERIVE_H

#include "base/arena.h"
#include "core/entry/entry.h"
#include "core/index/index.h"

#define INDEX_COLLECTION_BYTES_MAX (10ull << 30) /* as in DynamoDB; configurable */
/* DynamoDB's message. Routers use it to distinguish this error from other TC_ELIMIT errors. */
#define INDEX_COLLECTION_FULL_TEXT "Collection size exceeded."

enum {
    /* One for the collection, one for the outbox, two per local index and two for the expiry time.
     */
    INDEX_MUTATIONS_MAX = 2 + 2 * INDEX_LOCAL_MAX + 2,
};

struct index_write {
    struct tc_slice key;
    struct tc_slice old_item;      /* empty: none */
    struct tc_slice new_item;      /* empty: deleted */
    uint64_t old_bytes, new_bytes; /* their item_size_bytes if the caller has them, or 0 */
    bool updated; /* from an update expression: unchanged attributes are not checked */
    /* Accept an item whose attributes are not valid keys of an index. The item gets no row in that
     * index, and all other derived rows are maintained as usual. This is meant for items that were
     * accepted before the index existed, namely prepared writes and restored items. */
    bool allow_violations;
    uint64_t hlc_ns;
    uint64_t collection_bytes;     /* size before the write; only if index_schema_has_local */
    uint64_t collection_bytes_max; /* a write may not grow the collection beyond this */
    struct tc_slice outbox; /* the old outbox row or empty; only if index_schema_has_global */
    bool outbox_full;       /* the group accepts no new outbox rows */
};

struct index_units {
    uint8_t id;
    uint32_t units; /* at least 1; bytes for a vector index */
};

struct index_derived {
    struct entry_mutation mutations[INDEX_MUTATIONS_MAX];
    size_t count;
    struct index_units units[INDEX_DEFS_MAX]; /* one entry for each changed index */
    size_t unit_count;
    uint64_t collection_bytes; /* size after the write */
    struct index_fault fault;  /* set with TC_EINVAL */
};

/* Compute the derived mutations. On TC_EINVAL, only ret_derived->fault is valid.
 *    Errors   TC_EINVAL      the new item violates an index; never with allow_violations
 *             TC_ELIMIT      the item collection would grow beyond collection_bytes_max
 *             TC_ETHROTTLED  too many global index updates are pending
 *             TC_ECORRUPT    the outbox row is corrupt
 *             TC_ENOMEM      scratch is too small */
TC_MUST_USE tc_err index_derive(const struct index_schema *s, const struct index_write *w,
                                struct tc_arena *scratch, struct index_derived *ret_derived);

/* Get an item's expiry time in seconds since 1970. Applications may store fractions, which are
 * rounded up. Returns false if the TTL attribute is missing or is not a valid time. */
bool index_expiry_of(const struct index_schema *s, struct tc_slice item, uint64_t *ret_seconds);

/* The index-related part of a write's response. It is stored in the log entry, so that a retried
 * request gets the same response:
 *    varint collection bytes | varint count | (u8 id, varint units)*
 * index_write_result_decode returns TC_ECORRUPT for invalid bytes, and leaves its result undefined.
 */
struct index_write_result {
    uint64_t collection_bytes;
    struct index_units units[INDEX_DEFS_MAX];
    size_t unit_count;
};
void index_write_result_encode(const struct index_derived *d, struct tc_buf *out);
TC_MUST_USE tc_err index_write_result_decode(struct tc_slice bytes,
                                             struct index_write_result *ret_answer);

#endif
