/* The kinds of index in a table record, and the attributes that they use. The functions are pure.
 *
 * A vector index has `global` set, because it has groups of its own. In the API, however, it is not
 * a global secondary index, and has no throughput, auto scaling, insights or replica overrides. */
#ifndef TC_SCHEMA_INDEXES_H
#define TC_SCHEMA_INDEXES_H

#include "base/slice.h"
#include "proto/table.pb-c.h"

/* Return true if the API lists the index among the GlobalSecondaryIndexes. */
static inline bool schema_is_gsi(const Tercet__Pb__IndexDescriptor *x) {
    return x->global && x->vector == NULL;
}

/* These two functions also consider indexes that are being deleted. */
size_t schema_vector_index_count(const Tercet__Pb__TableDescriptor *d);
/* Return the definition of an index of this vector attribute, or NULL. */
const Tercet__Pb__VectorDefinition *schema_find_vector(const Tercet__Pb__TableDescriptor *d,
                                                       struct tc_slice attribute);

/* The attributes that an index of any kind needs in AttributeDefinitions, in the order of its
 * KeySchema or SearchSchema. `position` must be less than their count. */
size_t schema_element_count(const Tercet__Pb__IndexDescriptor *x);
const Tercet__Pb__KeyAttribute *schema_element(const Tercet__Pb__IndexDescriptor *x,
                                               size_t position);
bool schema_element_is_hash(const Tercet__Pb__IndexDescriptor *x, size_t position);
/* Return the table's key or the element of an index that has this name, or NULL. */
const Tercet__Pb__KeyAttribute *schema_find_definition(const Tercet__Pb__TableDescriptor *d,
                                                       struct tc_slice name);

#endif
