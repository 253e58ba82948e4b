/* The vectors of a vector index (docs/internals/protocols/vectors.md).
 *
 * An item holds a vector as a list of numbers. The item's row in the index holds it packed, under
 * the same name: a binary value of little-endian 32-bit floats, all finite.
 */
#ifndef TC_CORE_INDEX_VECTOR_H
#define TC_CORE_INDEX_VECTOR_H

#include "core/index/index.h"

enum {
    INDEX_VECTOR_ELEMENT_BYTES = 4,
    INDEX_VECTOR_CHARGE_BYTES_MIN = 1024, /* of a write or a search */
    /* The bytes of index rows that count as one write unit, so that a partition takes 10 MB/s. */
    INDEX_VECTOR_WRITE_UNIT_BYTES = 10 * 1024,
    INDEX_SEARCH_HITS_MAX = 100,
    INDEX_SEARCH_BYTES_MAX = 16 << 20, /* the items and vectors of all hits */
    INDEX_SEARCH_STEPS_MAX = 1024,     /* of a filter */
};

/* Return true if the value is a vector of this many dimensions. Otherwise set the kind and the
 * details of ret_fault. */
bool index_vector_check(struct item_value list, uint32_t dimensions, struct index_fault *ret_fault);
/* Append the packed form of a list that has passed index_vector_check. */
void index_vector_pack(struct item_value list, struct tc_buf *out);

#endif
