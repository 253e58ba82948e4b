/* vectors: the vector indexes of a seed whose profile has dimensions. In any other seed, these
 * functions send no request and draw no random number.
 *
 * An item's vector follows from its key and stamp. It is invalid if the attribute LIFE_SPOILER is a
 * number, so the actions that write wrong types also write invalid vectors. No search schema has
 * that attribute.
 */
#ifndef TC_SIM_SUITE_LIFETIME_VECTORS_H
#define TC_SIM_SUITE_LIFETIME_VECTORS_H

#include "core/index/index.h"
#include "sim/suite/lifetime/world.h"

enum {
    LIFE_SPOILER = LIFE_INDEXES - 1,
    LIFE_NO_HASH = LIFE_ATTRIBUTES,
};

/* The definition of an index, which is the same in all tables. Sets have a bit for each attribute.
 */
struct life_vector_index {
    enum index_distance distance;
    enum index_projection projection; /* INDEX_INCLUDE adds the stamp */
    unsigned hash;
    unsigned filters;
};

/* ---- vectors.c */

/* Draw the profile's dimensions, the definitions and the size of the cache. */
void life_vectors_draw(void);
/* Like life_below, from a generator that only vector indexes use. */
uint32_t life_vector_below(uint64_t bound);
const struct life_vector_index *life_vector_index(unsigned index);
/* Return the set of attributes in the keys and search schemas of these indexes, of any kind. */
unsigned life_schema_attributes(unsigned indexes);
/* Return the set of attributes in which these indexes, of any kind, reject LIFE_NUMBER. */
unsigned life_checked_attributes(unsigned indexes);
bool life_item_violates(const struct life_item *item, unsigned indexes);
/* Append the members of a definition that follow IndexName. */
void life_vector_index_write(struct tc_buf *b, unsigned index);
int life_vector_element(uint32_t key, uint32_t stamp, uint32_t position);

/* ---- check_vectors.c */

/* Wait until random searches equal a brute-force search of the table's items. */
void life_check_searches(const char *table, unsigned index);

/* ---- act_vectors.c */

/* Return true if the seed has vectors, and the format level of every region allows their indexes.
 */
bool life_vectors_are_allowed(void);
/* Return the vector indexes for a new table. */
unsigned life_draw_vector_indexes(void);
/* Return a global or a vector index to add to the table or to drop from it. */
unsigned life_draw_changed_index(const struct life_table *t);
/* Return those vector indexes of the table that accept all items that it ever had. */
unsigned life_importable_indexes(const struct life_table *t);
/* Call between actions. */
void life_vectors_step(void);

#endif
