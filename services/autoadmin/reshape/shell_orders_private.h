/* Observing and executing split and merge operations; private to the shell_orders files. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_ORDERS_PRIVATE_H
#define TC_SERVICES_AUTOADMIN_SHELL_ORDERS_PRIVATE_H

#include "shell_orders.h"

struct reshape_view shell_order_observe(const struct shell_order *o, const struct shell_view *v);
/* Write o->message to the operation's record. */
TC_MUST_USE tc_err shell_order_write(struct shell_order *o, struct catalog *c);
/* Fill in whether the two groups of a merge have their replicas on the same nodes. */
void shell_order_observe_alignment(const struct shell_order *o, const struct shell_view *v,
                                   struct reshape_view *seen);
/* Request that one replica of a group be moved to a node that hosts the group it is to be merged
 * with. `index` selects which of the merge's two parent groups has a replica moved. That group's
 * members stay in different zones.
 * Errors: TC_EUNAVAILABLE (the group has no leader), TC_ELIMIT (no move keeps the zones distinct).
 */
TC_MUST_USE tc_err shell_order_move(const struct shell_order *o, struct catalog *c,
                                    const struct shell_view *v, uint32_t index);
TC_MUST_USE tc_err shell_order_transfer(const struct shell_order *o, struct catalog *c,
                                        const struct shell_view *v);
/* Perform one action.
 * Errors: those of the storage node or the catalog. A later round retries all of them, except
 * TC_ELIMIT from RESHAPE_RESERVE, which means that a merge has too many stream shards. */
TC_MUST_USE tc_err shell_order_act(struct shell_order *o, struct catalog *c,
                                   const struct shell_view *v, const struct reshape_action *a);

#endif
