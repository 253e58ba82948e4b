/* model: the tables and backups that must exist, and what each table held at any time.
 *
 * Every table has the same 16 keys. Each write is recorded with the interval in which it took
 * effect, so a read of a point in time may have more than one correct result. Times are
 * milliseconds since 1970. Memory: heap; a run is one process and frees nothing.
 */
#ifndef TC_SIM_SUITE_LIFETIME_MODEL_H
#define TC_SIM_SUITE_LIFETIME_MODEL_H

#include "base/buf.h"
#include "core/item/api_limits.h"

enum {
    LIFE_KEYS = 16,
    LIFE_PARTITION_KEYS = 4, /* at most; key k has the partition key value k % 4 */
    LIFE_NAME_BYTES = API_NAME_BYTES_MAX + 1,
    LIFE_WHY_BYTES = 900,
    LIFE_CLOCK_ERROR_MS = 50, /* between the timestamp of a write and the client's clock */
};

/* Attribute i is the key of index i. Index 0 is local, and 1 and 2 are global. A table may also
 * have 4 more local and 18 more global indexes, whose key is attribute 0 and which never change.
 * The last 5 are vector indexes (vectors.h). */
enum {
    LIFE_LOCAL = 0,
    LIFE_INDEXES = 3,
    LIFE_FIRST_VECTOR = 25,
    LIFE_VECTOR_INDEXES = 5,
    LIFE_ALL_INDEXES = LIFE_FIRST_VECTOR + LIFE_VECTOR_INDEXES,
    LIFE_EVERY_SECONDARY = (1 << LIFE_FIRST_VECTOR) - 1,
    LIFE_EVERY_VECTOR = ((1 << LIFE_VECTOR_INDEXES) - 1) << LIFE_FIRST_VECTOR,
};

static inline bool life_index_is_vector(unsigned index) {
    return index >= LIFE_FIRST_VECTOR;
}

static inline unsigned life_index_key(unsigned index) {
    return index < LIFE_INDEXES ? index : LIFE_LOCAL;
}

static inline bool life_index_is_local(unsigned index) {
    return index == LIFE_LOCAL || (index >= LIFE_INDEXES && index < LIFE_INDEXES + 4);
}

/* Values of such an attribute: absent, one of three strings, or a number, which no index takes. */
enum {
    LIFE_ABSENT = 0,
    LIFE_STRINGS = 3,
    LIFE_NUMBER = 4,
};

struct life_item {
    uint32_t stamp; /* unique for each request; 0: the item does not exist */
    uint8_t attributes[LIFE_INDEXES];
    uint64_t expires_s;  /* 0: no TTL attribute */
    uint32_t body_bytes; /* 0: no body */
};

struct life_content {
    struct life_item items[LIFE_KEYS];
};

struct life_span {
    uint64_t from_ms, until_ms;
};

struct life_change {
    uint32_t key;
    uint32_t request; /* changes of one transaction share it; 0: not a client's write */
    struct life_item item;
    struct life_span span;
};

struct life_table {
    char name[LIFE_NAME_BYTES];
    unsigned indexes;       /* bit i: index i exists */
    unsigned new_indexes;   /* those that are being added, and may not reject items yet */
    uint64_t ttl_since_ms;  /* 0: TTL is off */
    uint64_t pitr_since_ms; /* 0: point-in-time recovery is off */
    uint32_t pitr_days;
    uint32_t scaled_writes; /* MaxCapacity of its scalable target; 0: it has none */
    bool is_global;         /* the second region has a replica */
    struct tc_buf changes;  /* struct life_change[], oldest first for each key */
};

struct life_backup {
    char name[2 * LIFE_NAME_BYTES];
    const struct life_table *table;
    unsigned indexes;
    struct life_span span; /* in which it was taken */
    bool system;
};

bool life_item_equal(const struct life_item *a, const struct life_item *b);
bool life_item_is_indexed(const struct life_item *item, unsigned index);

void life_model_record(struct life_table *t, struct life_change change);
const struct life_change *life_model_changes(const struct life_table *t, size_t *ret_count);
/* The result of the newest change of the key. */
struct life_item life_model_item(const struct life_table *t, uint32_t key);
/* The time from which TTL may delete the item; UINT64_MAX: never. */
uint64_t life_model_due_ms(const struct life_table *t, const struct life_item *item);
/* Return true if the table may have held this content at some time of the span, with each
 * transaction complete or absent. Otherwise ret_why describes the first difference. */
bool life_model_allows(const struct life_table *t, struct life_span span,
                       const struct life_content *content, char ret_why[LIFE_WHY_BYTES]);
/* Forget the changes of the span that a restore of the cluster lost. content is what the table
 * holds afterwards, and life_model_allows has accepted it. */
void life_model_roll_back(struct life_table *t, struct life_span span,
                          const struct life_content *content);

#endif
