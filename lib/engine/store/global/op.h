/* One run of a GroupRequest (proto/global.proto), and the handlers of its operations. */
#ifndef TC_ENGINE_STORE_GLOBAL_OP_H
#define TC_ENGINE_STORE_GLOBAL_OP_H

#include "core/global/rules.h"
#include "engine/store/store_global.h"
#include "engine/store/store_private.h"

struct global_op {
    struct replica *r;
    uint64_t token;
    const Tercet__Pb__GroupRequest *req;
    /* `row`, `group_end` and `position` are added when the response is sent. */
    Tercet__Pb__GroupReply reply;
    struct tc_arena memory; /* for what `reply` points to */
    struct tc_buf rows;     /* see store__global_append_row */
    uint64_t wait_index;    /* a successful response waits until this entry is applied */
    bool detached;          /* the handler has arranged for the response itself */
};

/* Validate all that does not depend on the group. Items are validated when they are evaluated.
 *   Errors   TC_EINVAL */
TC_MUST_USE tc_err store__global_check(const Tercet__Pb__GroupRequest *req);

/* The handlers get a valid request on the leader of req->key, whose replication row is loaded. For
 * all but `control`, the row replicates req->epoch. They return the error for the response. After
 * a deferred read they may return any error, and run again (request/park.h). */
TC_MUST_USE tc_err store__global_control(struct global_op *op);
TC_MUST_USE tc_err store__global_rewrite(struct global_op *op);
TC_MUST_USE tc_err store__global_apply(struct global_op *op);
TC_MUST_USE tc_err store__global_scan(struct global_op *op);
TC_MUST_USE tc_err store__global_sum(struct global_op *op);
TC_MUST_USE tc_err store__global_tail(struct global_op *op);

/* Append one element of `rows` to a packed GroupReply. */
void store__global_append_row(struct tc_buf *reply, struct tc_slice key, struct global_item row);
/* Return the size at which a page ends. */
size_t store__global_page_bytes(uint32_t max_bytes);

#endif
