/* Evaluates a write request against the current item.
 *
 * The result depends only on the request and the old item, so the leader can evaluate it against
 * pending writes. Requests come from the network, so every expression program and item is
 * validated here before use.
 */
#ifndef TC_ENGINE_STORE_REQUEST_DECIDE_H
#define TC_ENGINE_STORE_REQUEST_DECIDE_H

#include "base/arena.h"
#include "core/entry/entry.h"

#include "proto/bytes.h"
#include "proto/storage.pb-c.h"

struct store_decision {
    enum entry_op op;
    struct tc_slice new_item; /* empty for a delete; points into the request or into `made` */
    struct tc_buf made;       /* the result of an UPDATE; owned */
    struct tc_buf message;    /* client error text for TC_EINVAL and TC_ELIMIT; owned */
};

void store__decision_deinit(struct store_decision *d);

/* Validate the untrusted parts of a request of any operation.
 *   Errors   TC_EINVAL  `message` describes the problem */
TC_MUST_USE tc_err store__decide_check(const Tercet__Pb__ItemRequest *req, struct tc_buf *message);

/* Evaluate a PUT, UPDATE or DELETE that passed store__decide_check and whose condition holds
 * (condition.h). `old` is the current item, or empty. If the item is missing and an UPDATE only
 * removes attributes, the UPDATE becomes a delete. The caller may reset `scratch` after the call.
 *   Errors   TC_EINVAL, TC_ELIMIT  d->message describes the problem
 *            TC_ENOMEM             `scratch` is too small */
TC_MUST_USE tc_err store__decide(const Tercet__Pb__ItemRequest *req, struct tc_slice old,
                                 struct tc_arena *scratch, struct store_decision *d);

#endif
