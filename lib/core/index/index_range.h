/* Builds the key ranges [start, end) that index queries scan.
 *
 * A row's key consists of the prefix from index_append_hash, one index_append_range part for each
 * range attribute, and finally the item's own key. The last part keeps rows with equal index keys
 * distinct. Comparing keys as bytes gives the same order as comparing their values. All values must
 * have passed index_value_ok.
 *
 * The functions have no side effects other than appending to the caller's buffers.
 */
#ifndef TC_CORE_INDEX_RANGE_H
#define TC_CORE_INDEX_RANGE_H

#include "core/index/index.h"

enum index_compare {
    INDEX_ANY, /* no condition */
    INDEX_EQ,
    INDEX_LT,
    INDEX_LE,
    INDEX_GT,
    INDEX_GE,
    INDEX_BETWEEN,
    INDEX_BEGINS_WITH,
};

struct index_condition {
    const struct item_value *hash; /* def->hash_count values, matched by equality */
    const struct item_value *equal;
    size_t equal_count;         /* leading range attributes, matched by equality */
    enum index_compare compare; /* applies to the next range attribute; INDEX_ANY if none */
    struct item_value low;      /* operand */
    struct item_value high;     /* upper bound of BETWEEN */
};

/* Return true if v has the attribute's type (S, N or B) and is not empty. */
bool index_value_ok(const struct index_attr *attr, struct item_value v);
/* Append the key prefix shared by all rows whose hash attributes equal `values`, an array of
 * def->hash_count elements. */
void index_append_hash(const struct index_def *def, const struct item_value *values,
                       struct tc_buf *out);
/* Append the next range value. */
void index_append_range(struct item_value v, struct tc_buf *out);
/* Append the common prefix of all values that start with v, which is an S or B and may be empty. */
void index_append_range_prefix(struct item_value v, struct tc_buf *out);
/* Append the range [start, end) for a condition. An empty `end` means the end of the index, and
 * occurs only for global indexes. */
void index_range(const struct index_def *def, const struct index_condition *c, struct tc_buf *start,
                 struct tc_buf *end);

#endif
