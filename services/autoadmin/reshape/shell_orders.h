/* Executes split and merge operations ("orders"). core/reshape decides each step from the round's
 * view. Blocking and single-threaded. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_ORDERS_H
#define TC_SERVICES_AUTOADMIN_SHELL_ORDERS_H

#include "../observe/shell_observe.h"
#include "core/reshape/reshape.h"
#include "daemon/events/events.h"
#include "daemon/log.h"

/* One operation and the version of its record. `message` is a shallow copy whose pointers may be
 * set to any memory that outlives the operation. */
struct shell_order {
    Tercet__Pb__ReshapeOrder message;
    uint64_t children[RESHAPE_CHILDREN_MAX];
    struct tc_slice name;
    uint64_t version;
};

struct shell_orders {
    struct shell_order *at;
    size_t count;
    size_t open_count;
    bool urgent; /* some operation can make progress within milliseconds */
};

/* List the operations, in the view's memory, and note their groups in the snapshot. Call this
 * before shell_view_focus, because it queues the tables that have an open operation. */
void shell_orders_read(struct shell_orders *o, struct shell_view *v);
/* Advance the operations of the tables in the focus as far as possible. *ret_done counts the
 * actions that succeeded, and *ret_failed those that will be retried. */
void shell_orders_step(struct shell_orders *o, struct catalog *c, const struct shell_view *v,
                       struct daemon_log *log, struct events *events, uint32_t *ret_done,
                       uint32_t *ret_failed);

#endif
