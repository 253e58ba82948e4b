/* The value encoding shared by row keys and ranges: a type byte, the bytes with 00 escaped as 00
 * FF, and the terminator 00 00. */
#ifndef TC_CORE_INDEX_PRIVATE_H
#define TC_CORE_INDEX_PRIVATE_H

#include "core/index/index.h"

enum {
    INDEX__HASH_BYTES = 8,
    INDEX__COLLECTION = 0x10,
    INDEX__LOCAL = 0x11,
};

void index__append_escaped(struct tc_buf *out, struct item_value v);
/* Like index__append_escaped, but omit the terminator. The result is the common prefix of all
 * values that start with v. */
void index__append_escaped_open(struct tc_buf *out, struct item_value v);
/* Append hash | kind | escaped partition key, taken from base_key. Returns false if base_key is
 * invalid. */
bool index__append_home(struct tc_buf *out, struct tc_slice base_key, uint8_t kind);
/* Check the vector and the filter attributes of a vector index, like index_item_check. */
bool index__vector_attrs_check(const struct index_schema *s, const struct index_def *def,
                               struct tc_slice item, struct tc_slice kept, struct index_fault *ret);
/* Like index_row_item, but the packed vector is all zeros, which saves converting its numbers. */
void index__row_outline(const struct index_schema *s, const struct index_def *def,
                        struct tc_slice item, struct tc_buf *out);
/* Return true if two items with a row in the vector index have the same packed vector. */
bool index__same_vector(const struct index_def *def, struct tc_slice item, struct tc_slice other);

#endif
