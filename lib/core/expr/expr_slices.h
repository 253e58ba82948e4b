/* Evaluates a condition in several calls, so that the caller can do other work in between. */
#ifndef TC_CORE_EXPR_SLICES_H
#define TC_CORE_EXPR_SLICES_H

#include "core/expr/expr.h"

struct expr_slices {
    struct tc_buf *results;         /* of the comparisons made so far; empty for the first call */
    bool (*must_pause)(void *user); /* called between comparisons */
    void *user;
};

/* Like expr_match. Every call makes at least one more comparison, if one is needed. If `slices`
 * is NULL, the evaluation never pauses.
 *   Errors   TC_ECONDITION  the item does not match
 *            TC_EPENDING    call again with the same program, item and results */
TC_MUST_USE tc_err expr_match_slice(struct tc_slice program, struct tc_slice item,
                                    const struct expr_slices *slices);

#endif
