/* Evaluates the conditions and filters of the running request in slices (schedule/turns.h). One
 * expression can pass over an item hundreds of times. */
#ifndef TC_ENGINE_STORE_REQUEST_CONDITION_H
#define TC_ENGINE_STORE_REQUEST_CONDITION_H

#include "engine/store/store_private.h"

/* Evaluate like expr_match. `progress` must be empty at first. After TC_EPENDING, call again in a
 * later turn with the same arguments.
 *   Errors   TC_ECONDITION  the item does not match
 *            TC_EPENDING    the slice is over */
TC_MUST_USE tc_err store__condition_continue(struct store *s, struct tc_slice program,
                                             struct tc_slice item, struct tc_buf *progress);
/* The same for a handler that starts again from the top. The request keeps the progress for as long
 * as it finds the same item, and holds an item that keeps changing. A write without a condition
 * must call this too, to wait for a held item. After TC_EPENDING, store__request_parks returns
 * true. */
TC_MUST_USE tc_err store__condition_check(struct store *s, const Tercet__Pb__ItemRequest *req,
                                          struct tc_slice item);

#endif
