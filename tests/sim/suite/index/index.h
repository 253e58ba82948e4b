/* index: the workload and checks for a table with secondary indexes.
 *
 *   by-l   local, on pk and l
 *   by-g   global, on g
 *   by-h   global, on g and stamp; repeatedly created and dropped (operator.c)
 *
 * The attributes l and g have one of three values, called letters, or are absent (letter 0). The
 * lowest four bits of each stamp that a client writes encode both letters. The stamp thus
 * determines the item's index rows, and a consistent read of the local index counts as another
 * read in the keys' histories.
 *
 * Besides the keys with histories, the table has filler items, one per partition key value. The
 * first SUITE_FILLERS_LIVE are repeatedly written and deleted. The others are written once, or
 * twice concurrently, mostly while by-h is backfilled.
 */
#ifndef TC_SIM_SUITE_INDEX_H
#define TC_SIM_SUITE_INDEX_H

#include "sim/suite/client/items.h"

enum {
    SUITE_FILLERS_MAX = 400,
    SUITE_FILLERS_LIVE = 24,
};

struct suite_filler {
    uint64_t stamp;
    uint64_t other; /* the stamp of a concurrent second write, or else equal to stamp */
    bool known;     /* no write of it has failed */
};

struct suite_index {
    struct tc_prng filler_prng; /* the stream of the writers of new fillers */
    struct suite_filler fillers[SUITE_FILLERS_MAX];
    uint32_t filler_count;
    uint32_t fillers_in_flight;
    bool is_active;      /* by-h was seen ACTIVE during the final checks */
    uint64_t made, gone; /* how often by-h became ACTIVE and was dropped */
};

/* ---- client.c */

/* Return a new stamp. It encodes random letters if the table has indexes. */
uint64_t suite_stamp_new(const struct suite_op *op);
/* Append the attributes l, g and more that belong to a stamp. */
void suite_index_put_attributes(struct suite *s, struct tc_buf *b, uint64_t stamp);
/* Append the same attributes to an UpdateExpression, and to its attribute values. */
void suite_index_put_update(struct suite *s, struct tc_buf *b, uint64_t stamp);
void suite_index_put_values(struct suite *s, struct tc_buf *b, uint64_t stamp);
/* Append random values for :l and :g, for an item without a stamp. */
void suite_index_put_letters(const struct suite_op *op, struct tc_buf *b);
/* Sometimes build an operation on an index or a filler, and return its name. Else return NULL. */
const char *suite_index_build(struct suite_op *op, struct tc_buf *b);
void suite_index_check_response(struct suite_op *op, enum suite_outcome outcome,
                                struct tc_slice body);
/* Append the index definitions of a CreateTable request. */
void suite_index_put_definitions(struct suite *s, struct tc_buf *b);
/* Return the non-key attributes of the global or local indexes, as enum suite_attribute bits. */
unsigned suite_index_projects(const struct suite *s, bool global);
/* Append the Projection object of an index definition. */
void suite_index_put_projection(const struct suite *s, bool global, struct tc_buf *b);
void suite_index_filler_name(uint32_t filler, char *out, size_t max);
/* Write a new filler and call `done` afterwards. Return false if all fillers are used up. */
bool suite_index_fill(struct suite *s, suite_fn done);

/* ---- operator.c */

void suite_index_begin(struct suite *s);

/* ---- check.c */

void suite_index_check(struct suite *s);

#endif
