/* A table's definition: read from DescribeTable, compared with another, and written as the
 * CreateTable request of a migration's target.
 *
 * The module does no I/O. Attribute names may contain any character, including U+0000. Messages
 * contain text from the description, so the caller must escape control characters in them. */
#ifndef TC_MIGRATE_DEFINITION_H
#define TC_MIGRATE_DEFINITION_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "core/index/index.h"
#include "migrate/state.h"

/* The tag that a target has while a migration writes to it. */
#define DEFINITION_MARK_KEY "tercet:migrating-from"

enum {
    DEFINITION_KEYS_MAX = 1 + INDEX_FILTERS_MAX, /* a SearchSchema is longer than any KeySchema */
    DEFINITION_INDEXES_MAX = 256, /* AWS raises its quota of 20 global indexes on request */
    DEFINITION_TAGS_MAX = 50,     /* without those that AWS assigns */
};

struct definition_key {
    struct tc_slice name;
    char type; /* 'S', 'N' or 'B' */
    bool is_sort;
    bool is_filter; /* an INLINE_FILTER of a vector index */
};

enum definition_kind {
    DEFINITION_TABLE,
    DEFINITION_LOCAL,
    DEFINITION_GLOBAL,
    DEFINITION_VECTOR,
    DEFINITION_KINDS,
};

struct definition_kind_names {
    const char *noun;   /* "local index" */
    const char *member; /* "LocalSecondaryIndexes" */
};
extern const struct definition_kind_names definition_kinds[DEFINITION_KINDS];

/* What a table and an index have in common. A number that the server omits is 0. */
struct definition_part {
    enum definition_kind kind;
    struct tc_slice name;
    struct tc_slice status; /* "ACTIVE" if the server reports none */
    struct definition_key keys[DEFINITION_KEYS_MAX];
    size_t key_count;
    uint64_t items, bytes;
    uint64_t warm_reads, warm_writes;
    uint64_t provisioned_reads, provisioned_writes;
    bool has_maximum; /* of on-demand throughput */
    /* Only for an index. */
    struct tc_slice projection;
    struct tc_slice *projected;
    size_t projected_count;
    /* Only for a vector index. Its keys are its SearchSchema, which may be empty. */
    struct tc_slice vector, distance;
    uint64_t dimensions;
};

struct definition {
    struct definition_part table;
    struct definition_part *indexes; /* without those that are being deleted */
    size_t index_count;
    struct tc_slice arn;
    /* TableId, or else a hash of the ARN and the creation time. Valid as the value of a tag. */
    char id[MIGRATE_ID_BYTES];
    char stream_arn[TRIGGER_ARN_BYTES]; /* empty unless a stream is enabled */
    char stream_view[32];               /* likewise */
    struct tc_slice table_class;        /* empty for the standard class */
    struct tc_slice kms_key;            /* empty unless a key of the account encrypts the table */
    bool is_protected;                  /* against deletion */
    bool is_provisioned;
    bool is_global;
};

/* Read the untrusted member "Table" of a DescribeTable response. The result points into
 * `description` and the arena, which must have no limit.
 *   Errors   TC_EINVAL  it does not describe a table */
TC_MUST_USE tc_err definition_read(struct tc_slice description, struct tc_arena *arena,
                                   struct definition *ret);

/* Return true if the key attributes and their types are equal. Otherwise, append the difference to
 * `why`. */
bool definition_same_keys(const struct definition *source, const struct definition *target,
                          struct tc_buf *why);
/* Likewise for the indexes. The order of indexes, projected attributes and the elements of a
 * SearchSchema does not matter. */
bool definition_same_indexes(const struct definition *source, const struct definition *target,
                             struct tc_buf *why);
/* Append the keys, and the projection of an index, as in "pk (S), sk (N, sort key)". */
void definition_describe(const struct definition_part *part, struct tc_buf *out);

/* `tags` is a JSON array, as in ListTagsOfResource. */
struct definition_tags {
    size_t carried;  /* the tags that a target gets */
    size_t reserved; /* those that begin with "aws:" */
    bool has_mark;
    struct tc_slice mark;
};
struct definition_tags definition_count_tags(struct tc_slice tags, struct tc_arena *arena);

/* Units per second. 0 means that the default of an on-demand table is enough. */
struct definition_warm {
    uint64_t reads, writes;
};
/* Return the warm throughput for the copy of a table or global index: enough for the source's own
 * traffic and for writing its items quickly, within DynamoDB's and Tercet's default quota. */
struct definition_warm definition_warm(const struct definition_part *part);
bool definition_needs_warm(const struct definition *d);

/* Append a CreateTable request for an on-demand table with the keys, indexes, class, deletion
 * protection and tags of `d`. With `is_warm`, it requests definition_warm. */
void definition_write_create(const struct definition *d, const char *name, struct tc_slice tags,
                             bool is_warm, struct tc_buf *out);

/* Estimated read units on the source, from the table's size and item count. */
struct definition_cost {
    uint64_t copy;   /* a strongly consistent Scan */
    uint64_t verify; /* another, and a strongly consistent read of each item */
};
struct definition_cost definition_cost(const struct definition *d);

#endif
