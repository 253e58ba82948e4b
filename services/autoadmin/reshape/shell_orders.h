/* Executes split and merge operations ("orders"). core/reshape decides each step from the round's
 * view. Blocking and single-threaded. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_ORDERS_H
#define TC_SERVICES_AUTOADMIN_SHELL_ORDERS_H

#include "../observe/shell_observe.h"
#include "core/reshape/reshape.h"
#include "daemon/log.h"

/* One operation and the version of its record. `message` is a shallow copy whose pointers may be
 * set to any memory that outlives the operation. `unpacked` is freed with the list. */
struct shell_order {
    Tercet__Pb__ReshapeOrder message;
    Tercet__Pb__ReshapeOrder *unpacked;
    uint64_t children[RESHAPE_CHILDREN_MAX];
    struct tc_slice name;
    uint64_t version;
};

struct shell_orders {
    struct tc_arena arena;
    struct shell_order *at;
    size_t count;
    size_t open_count;
    bool urgent; /* some operation can make progress within milliseconds */
};

/* Read the operations from the catalog. The list is empty if the read fails. */
void shell_orders_read(struct shell_orders *o, struct catalog *c);
void shell_orders_free(struct shell_orders *o);
/* Record in the view's snapshot which groups have a split or merge in progress, and which have one
 * that their leader refused. The memory is allocated from the view. */
void shell_orders_note(const struct shell_orders *o, struct shell_view *v);
/* Advance every operation as far as possible. The view must be full, and its tables must have been
 * read. *ret_done counts the actions that succeeded, and *ret_failed those that will be retried. */
void shell_orders_step(struct shell_orders *o, struct catalog *c, const struct shell_view *v,
                       struct daemon_log *log, uint32_t *ret_done, uint32_t *ret_failed);

#endif
