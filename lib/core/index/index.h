/* Secondary indexes and TTL: computes the rows that are derived from an item
 * (docs/internals/protocols/index.md).
 *
 * A schema describes the derived rows that a group maintains. The encoded schema is part of the
 * group's Partition record and is read from disk and network, so decoding validates everything. The
 * row functions are pure and require validated items. Decoded structs point into the encoded bytes.
 *
 *    schema  u8 layout = 1 | varint version | u8 kind (1 table, 2 global index)
 *            | u8 key attribute count (1, 2) | attr* | lenbytes expiry attribute (empty: none)
 *            | varint expiry tag | u8 index count | index*
 *            | only with captures or timing: u8 count | (u64 id | u8 old images)*, by ascending id
 *            | only if not zero: timing
 *    timing  u64 TTL offset in s (two's complement) | u8 TTL paused | varint index lag in ms
 *    attr    u8 type (S 1, N 2, B 3) | lenbytes name
 *    index   u8 id | u8 flags (1 global, 3 vector) | u8 projection | varint table id
 *            | lenbytes name | u8 hash count | attr* | u8 range count | attr*
 *            | u8 attribute count | lenbytes* | only in a vector index: vector
 *    vector  lenbytes attribute | varint dimensions | u8 distance | u8 filter count | attr*
 *
 * Limits, as in DynamoDB: 5 local, 20 global and 5 vector indexes, and 100 projected attributes in
 * total.
 */
#ifndef TC_CORE_INDEX_INDEX_H
#define TC_CORE_INDEX_INDEX_H

#include "core/item/api_limits.h"
#include "core/item/item.h"

enum {
    INDEX_LOCAL_MAX = 5,
    INDEX_GLOBAL_MAX = 20, /* not counting the vector indexes */
    INDEX_VECTOR_MAX = 5,
    INDEX_DEFS_MAX = INDEX_LOCAL_MAX + INDEX_GLOBAL_MAX + INDEX_VECTOR_MAX,
    INDEX_DIMENSIONS_MAX = 4096,
    INDEX_FILTERS_MAX = 18, /* of one vector index */
    INDEX_SCHEMA_FILTERS_MAX = INDEX_VECTOR_MAX * INDEX_FILTERS_MAX,
    INDEX_KEY_ATTRS_MAX = API_INDEX_KEY_ATTRS_MAX, /* hash attributes; the same for range */
    INDEX_CAPTURES_MAX = 4,
    INDEX_ATTRIBUTES_MAX = 100,
    INDEX_NAME_BYTES_MAX = API_NAME_BYTES_MAX,
    INDEX_SCHEMA_BYTES_MAX = 136 * 1024,
    INDEX_KEY_BYTES_MAX = 5180, /* a row key; fits in the B-tree even with an expiry time prefix */
    INDEX_VERSION_SIZE_BYTES = 8, /* what the version adds to item_size_bytes of a row */
};

enum index_schema_kind {
    INDEX_TABLE = 1,
    INDEX_GLOBAL = 2, /* the group holds rows of a global index */
};

enum index_projection {
    INDEX_ALL = 1,
    INDEX_KEYS_ONLY = 2,
    INDEX_INCLUDE = 3,
};

struct index_attr {
    struct tc_slice name;
    enum item_type type; /* ITEM_S, ITEM_N, ITEM_B */
};

enum index_distance {
    INDEX_COSINE = 0,
    INDEX_EUCLIDEAN = 1,
    INDEX_DOT_PRODUCT = 2,
};

/* A vector index is a global index with at most one hash attribute and no range attribute. */
struct index_vector {
    struct tc_slice attribute;
    uint32_t dimensions; /* 0 unless this is a vector index */
    enum index_distance distance;
    size_t filter_at; /* schema.filters[filter_at ..] */
    size_t filter_count;
};

struct index_def {
    uint8_t id; /* from 1, unique in the table; a dropped index's ID can be reused */
    bool global;
    uint64_t table_id;    /* global: table ID of the index's partitions, never reused; local: 0 */
    struct tc_slice name; /* for error messages */
    struct index_attr hash[INDEX_KEY_ATTRS_MAX]; /* local index: the table's partition key */
    size_t hash_count;
    struct index_attr range[INDEX_KEY_ATTRS_MAX];
    size_t range_count; /* always 1 for a local index */
    enum index_projection projection;
    size_t attribute_at; /* INCLUDE: schema.attributes[attribute_at ..] */
    size_t attribute_count;
    struct index_vector vector;
};

static inline bool index_is_vector(const struct index_def *def) {
    return def->vector.dimensions > 0;
}
/* Return true if index_row_item would only copy the item. */
static inline bool index_row_is_item(const struct index_def *def) {
    return def->projection == INDEX_ALL && !index_is_vector(def);
}

/* A reader of the group's changes, such as the table's stream (core/stream/capture.h). */
struct index_capture {
    uint64_t id; /* not 0 */
    bool old_images;
};

/* How a test has changed the timing of a group's background work. It is zero except in a test
 * cluster. */
struct index_test_timing {
    int64_t ttl_offset_s; /* added to the cluster's time, for expiry only */
    bool ttl_paused;
    uint32_t index_lag_ms; /* the delay before a write reaches the global indexes */
};

#define INDEX_TTL_OFFSET_S_MAX INT64_C(4000000000) /* in either direction */
/* An item whose TTL is further in the past, five years, does not expire. */
#define INDEX_TTL_PAST_S UINT64_C(157680000)
/* As the index_id of a range request, this selects the items whose changes have not reached all
 * global indexes. The reply has the first one's key as last_key, and a count of 1 or 0. */
#define INDEX_ID_PENDING UINT32_MAX

/* The TTL values that are due, both inclusive. */
struct index_due_times {
    uint64_t from_s;
    uint64_t to_s;
};
/* Return the values that are due at the cluster's time now_s. An offset into the future does not
 * move the five-year limit, because items would have expired while that time passed. */
struct index_due_times index_due_times(int64_t ttl_offset_s, uint64_t now_s);

struct index_schema {
    uint64_t version; /* a schema replaces one with a lower version */
    enum index_schema_kind kind;
    struct index_attr hash; /* the table's key */
    struct index_attr range;
    bool has_range;
    struct tc_slice ttl; /* attribute with the expiry time; empty: none */
    uint64_t ttl_tag;    /* changes each time TTL is enabled */
    struct index_def defs[INDEX_DEFS_MAX];
    size_t def_count;
    struct tc_slice attributes[INDEX_ATTRIBUTES_MAX];
    size_t attribute_count; /* the projected attributes of all defs, concatenated */
    struct index_attr filters[INDEX_SCHEMA_FILTERS_MAX];
    size_t filter_count; /* the filter attributes of all vector indexes, concatenated */
    struct index_capture captures[INDEX_CAPTURES_MAX];
    size_t capture_count;
    struct index_test_timing test_timing;
};

/* Append the encoded schema.
 *    Errors   TC_EINVAL  the schema is invalid or exceeds a limit; nothing is appended */
TC_MUST_USE tc_err index_schema_encode(const struct index_schema *s, struct tc_buf *out);
/* Decode and validate a schema.
 *    Errors   TC_ECORRUPT  the bytes are invalid; *ret_schema is then undefined */
TC_MUST_USE tc_err index_schema_decode(struct tc_slice bytes, struct index_schema *ret_schema);
/* Return the version of an encoded schema, or 0 if `bytes` is empty or does not start like a
 * schema.
 */
uint64_t index_schema_version(struct tc_slice bytes);
bool index_schema_has_local(const struct index_schema *s);
bool index_schema_has_global(const struct index_schema *s);
/* Return the index with this ID, or NULL. */
const struct index_def *index_schema_find(const struct index_schema *s, uint8_t id);
/* Return the vector index whose rows a group with this schema holds, or NULL. `s` may be NULL. */
static inline const struct index_def *index_schema_own_vector(const struct index_schema *s) {
    const bool has = s && s->kind == INDEX_GLOBAL && s->def_count == 1;
    return has && index_is_vector(&s->defs[0]) ? &s->defs[0] : NULL;
}

/* ---- rows */

/* Append the storage key of the item's row in an index. Returns false and appends nothing if the
 * item has no row in the index. That happens when a key attribute is missing, empty, too long or of
 * the wrong type, when the vector is missing or invalid, and when a filter has the wrong type.
 *    base_key   the item's storage key in the table */
bool index_row_key(const struct index_schema *s, const struct index_def *def, struct tc_slice item,
                   struct tc_slice base_key, struct tc_buf *out);
/* Append the row of an item that has one: the projected attributes, plus the keys of the table and
 * the index. The row of a vector index also has the filter attributes and the packed vector. */
void index_row_item(const struct index_schema *s, const struct index_def *def, struct tc_slice item,
                    struct tc_buf *out);
/* Append the table's storage key for an item or index row. Returns false and appends nothing if a
 * key attribute is missing or invalid. */
bool index_base_key(const struct index_schema *s, struct tc_slice item, struct tc_buf *out);
/* Replace ret_key with the key attributes of a scan position. This is the inverse of index_row_key,
 * or of index_base_key if `def` is NULL.
 *
 * `stored` may be any bytes. Values that it lacks are made up, as for an auxiliary row or a row
 * whose base key was hashed. Encode the result again to check its lengths and to see where it
 * sorts. Errors   those of item_check, if a value is invalid for its type; ret_key is then
 * undefined */
TC_MUST_USE tc_err index_position_decode(const struct index_schema *s, const struct index_def *def,
                                         struct tc_slice stored, struct tc_buf *ret_key);

/* ---- row versions in a global index, stored in an attribute with an empty name */

/* Append `row` with a version added. An empty row produces a tombstone. */
void index_version_put(struct tc_slice row, uint64_t hlc_ns, struct tc_buf *out);
/* Get the row's version. Returns false if it has none. */
bool index_version_take(struct tc_slice row, uint64_t *ret_hlc_ns);
/* Append the row without its version, as clients see it. */
void index_version_strip(struct tc_slice row, struct tc_buf *out);
/* Return true if the row only records a deletion. */
bool index_version_is_tombstone(struct tc_slice row);

/* ---- validating an item against the table's indexes */

enum index_fault_kind {
    INDEX_FAULT_NONE,
    INDEX_FAULT_TYPE,
    INDEX_FAULT_EMPTY,
    INDEX_FAULT_HASH_LONG,  /* hash attributes together over 2048 bytes */
    INDEX_FAULT_RANGE_LONG, /* range attributes together over 1024 bytes */
    INDEX_FAULT_KEY_LONG,   /* after escaping zero bytes, the row key is too long for the B-tree */
    INDEX_FAULT_ITEM_LONG,  /* item and its row in a local index together over ITEM_BYTES_MAX */
    INDEX_FAULT_VECTOR_TYPE,
    INDEX_FAULT_VECTOR_SIZE,
    INDEX_FAULT_VECTOR_ELEMENT, /* not a number, or beyond the range of a float */
};

struct index_fault {
    enum index_fault_kind kind;
    const struct index_def *def; /* points into the schema that was checked */
    const struct index_attr *attr;
    enum item_type type; /* the attribute's actual type */
    /* length faults: total size of the attributes up to and including `attr` */
    size_t bytes;
    struct item_value value; /* vector faults: the vector or its element; points into the item */
    size_t position;         /* of that element */
};

/* Return true if the item may be written to the table. Otherwise ret_fault gives the reason.
 *    kept   the item before an update. Unchanged attributes are not checked, because they may have
 *           been written before the index existed. If `kept` is empty, all are checked. */
bool index_item_check(const struct index_schema *s, struct tc_slice item, struct tc_slice kept,
                      struct tc_slice base_key, struct index_fault *ret_fault);
/* Append DynamoDB's error message. Set `updated` if an update expression produced the item. */
void index_fault_text(const struct index_fault *fault, bool updated, struct tc_buf *out);

#endif
