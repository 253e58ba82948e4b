/* Perkle: a sorted map from byte keys to versioned records. It is both a Patricia tree (a radix
 * tree with compressed paths) and a Merkle tree. The hash of every prefix is kept up to date, and
 * two trees with the same records have the same hashes regardless of insertion order.
 *
 * The functions do no I/O and are not thread-safe. Keys and values are copied to the heap; memory
 * is bounded by record_count_max and the size limits below. A record is either live or a tombstone
 * (dead_until_ms != 0, no value). Tombstones have versions and are hashed like other records, and
 * are purged once the wall clock reaches dead_until_ms.
 *
 * Merging is commutative, associative and idempotent, so replicas converge regardless of the order
 * in which they exchange records. Of two records with the same key, the higher version wins. Ties
 * are broken in this order: a tombstone wins over a live record, the later `dead_until_ms` wins,
 * and the value that compares greater bytewise wins.
 *
 * A codec can make values smaller in memory. Hashes, merges and synchronization always use the
 * original values, so trees with different codecs are compatible.
 *
 * Invariants: a node without a record has at least two children, unless it is the root; children
 * are sorted by their first byte; a node's `count` and `live` are the sums over its subtree.
 *
 * The name and use follow Elhemali et al., "Amazon DynamoDB" (USENIX ATC 2022), section 6.6.
 */
#ifndef TC_CORE_PERKLE_H
#define TC_CORE_PERKLE_H

#include "base/buf.h"
#include "base/err.h"
#include "base/hash.h"
#include "base/slice.h"

enum {
    PERKLE_KEY_BYTES_MAX = 8192,
    PERKLE_VALUE_BYTES_MAX = 1 << 20,
    PERKLE_CHILDREN_MAX = 256,
};

struct perkle_version {
    uint64_t major;
    uint64_t minor;
};

struct perkle_record {
    struct tc_slice key;
    struct tc_slice value;
    struct perkle_version version;
    uint64_t dead_until_ms; /* Unix time in ms; 0 for a live record */
};

enum perkle_kind {
    PERKLE_ANY,
    PERKLE_LIVE,
    PERKLE_DEAD,
};

/* A summary of all records whose keys start with `prefix`. */
struct perkle_part {
    struct tc_slice prefix;
    struct tc_hash128 hash; /* zero when there are no records */
    uint64_t count;
};

/* Converts the values of live records to and from the form in which they are stored. */
struct perkle_codec {
    /* Append the stored form of record->value. */
    void (*pack)(void *user, const struct perkle_record *record, struct tc_buf *out);
    /* Append exactly the value that was packed. */
    void (*unpack)(void *user, const struct perkle_record *stored, struct tc_buf *out);
    /* Called once for each call of `pack`, when the record leaves the tree. */
    void (*release)(void *user, const struct perkle_record *stored);
    void *user;
};

struct perkle {
    struct tc_blob *root;
    struct tc_hash128 root_hash;
    struct perkle_codec codec;
    struct tc_buf trail;
    struct tc_buf scratch;
    uint64_t record_count_max;
};

/* If `codec` is NULL, values are stored as they are. */
void perkle_init(struct perkle *t, uint64_t record_count_max, const struct perkle_codec *codec);
void perkle_deinit(struct perkle *t);
/* Return the number of records. perkle_count includes tombstones; perkle_live_count does not. */
uint64_t perkle_count(const struct perkle *t);
uint64_t perkle_live_count(const struct perkle *t);

/* Merge one record into the tree. now_ms is wall time. An expired tombstone erases an older record
 * but is not stored. ret_changed may be NULL.
 *   Errors  TC_ELIMIT  key or value too long, or a tombstone with a value; tree unchanged
 *           TC_ENOMEM  record_count_max reached; tree unchanged
 */
TC_MUST_USE tc_err perkle_put(struct perkle *t, const struct perkle_record *record, uint64_t now_ms,
                              bool *ret_changed);
/* Remove a record without leaving a tombstone; return false if there was none. A sync with a peer
 * that has the record will restore it. */
bool perkle_erase(struct perkle *t, struct tc_slice key);
/* Remove up to count_max expired tombstones and return how many were removed. */
uint64_t perkle_purge(struct perkle *t, uint64_t now_ms, uint64_t count_max);

/* The lookups return false if there is no match. Results are valid until the tree changes, and
 * their values are in the stored form. */
bool perkle_get(const struct perkle *t, struct tc_slice key, struct perkle_record *ret_record);
/* Find the greatest record <= `key` (< `key` if `strict`). */
bool perkle_floor(const struct perkle *t, struct tc_slice key, bool strict, enum perkle_kind kind,
                  struct perkle_record *ret_record);
/* Find the least record >= `key` (> `key` if `strict`). To iterate, repeat with `strict` set. */
bool perkle_ceiling(const struct perkle *t, struct tc_slice key, bool strict, enum perkle_kind kind,
                    struct perkle_record *ret_record);
/* Append the original value of a record that a lookup or perkle_children returned. */
void perkle_append_value(const struct perkle *t, const struct perkle_record *stored,
                         struct tc_buf *out);

/* Return the hash and count of all records under a prefix. */
void perkle_part(const struct perkle *t, struct tc_slice prefix, struct perkle_part *ret_part);
/* Split the records under `prefix` into at most PERKLE_CHILDREN_MAX disjoint parts. Write the parts
 * to `children` in key order and return their number. If a record's key is the longest common
 * prefix of all these records, that record is returned separately in `ret_record`. */
size_t perkle_children(const struct perkle *t, struct tc_slice prefix,
                       struct perkle_part children[PERKLE_CHILDREN_MAX], bool *ret_has_record,
                       struct perkle_record *ret_record);

/* Check all invariants, including the hashes. For tests and simulation. */
bool perkle_check(struct perkle *t);

#endif
