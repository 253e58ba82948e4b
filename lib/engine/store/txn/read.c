/* READ and SAME: read several items at one point in time, and validate that they have not
 * changed. */
#include "engine/store/replica/read.h"
#include "base/mutant.h"
#include "core/expr/expr.h"
#include "core/item/item.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/park.h"
#include "engine/store/txn/step.h"
#include "engine/store/txn/txn.h"
#include "proto/bytes.h"

static bool is_written(struct txn_op *op, struct tc_slice key) {
    struct txn_lock lock;
    uint64_t index = 0;
    return store__txn_visibility(op->r, key, &lock, &index) != TXN_ITEM_CLEAR &&
           !TC_MUTANT("multi-get-ignores-locks");
}

static tc_err project_item(struct txn_op *op, size_t i, struct tc_slice item) {
    struct tc_slice program = proto_slice(op->req->actions[i]->projection);
    struct tc_buf projected = {0};
    if (program.len > 0) {
        expr_project(program, item, &projected);
        item = tc_buf_slice(&projected);
    }
    struct tc_slice copy = tc_arena_dup(&op->r->store->scratch, item);
    tc_buf_deinit(&projected);
    op->sizes[i].new_item = proto_bytes(copy);
    return copy.data ? TC_OK : TC_ENOMEM;
}

void store__txn_read(struct txn_op *op) {
    struct txn_watch *w = &store__txn_state(op->r)->watch;
    tc_err err = store__txn_begin_actions(op);
    bool locked = false;
    uint64_t bytes = 0;
    if (!w->on) {
        w->on = true;
        w->floor = op->r->data.applied.index;
    }
    for (size_t i = 0; i < op->req->n_actions && err == TC_OK; i++) {
        struct tc_slice key = proto_slice(op->req->actions[i]->key), item = TC_SLICE_EMPTY;
        locked = locked || is_written(op, key);
        err = store__read_applied(op->r, key, &item);
        op->sizes[i].found = err == TC_OK && item.len > 0;
        op->sizes[i].new_bytes = item.len ? (uint32_t)item_size_bytes(item) : 0;
        bytes += op->sizes[i].new_bytes;
        if (bytes > TXN_BYTES_MAX)
            err = TC_ELIMIT;
        else if (item.len > 0)
            err = project_item(op, i, item);
    }
    if (store__txn_parks(op))
        return;
    for (size_t i = 0; op->sizes && i < op->req->n_actions; i++)
        if (op->sizes[i].found)
            store__admit_charge_read(op->r, op->sizes[i].new_bytes, /* consistent= */ true);
    if (err != TC_OK) {
        store__txn_respond_error(op, err);
        return;
    }
    op->entry.seen_index = 0; /* only applied state was read */
    op->reply.index = op->r->data.applied.index;
    store__txn_fill_fencing_token(op);
    op->reply.n_items = op->req->n_actions;
    store__txn_respond(
        op, locked ? TERCET__PB__TXN_OUTCOME__TXN_REFUSED : TERCET__PB__TXN_OUTCOME__TXN_DONE, 0);
}

/* Succeed if no item was changed after the read's index. Only the same group in the same term
 * can tell. */
void store__txn_validate_read(struct txn_op *op) {
    const struct store_txn *t = store__txn_state(op->r);
    const struct txn_watch *w = &t->watch;
    const Tercet__Pb__TxnPass *pass = op->req->pass;
    uint64_t since = op->req->since;
    bool changed = !w->on || w->floor > since || pass == NULL || pass->term != t->term ||
                   pass->group_id != op->r->group_id;
    if (TC_MUTANT("validation-trusts-old-leader"))
        changed = false;
    for (size_t i = 0; i < op->req->n_actions; i++) {
        struct tc_slice key = proto_slice(op->req->actions[i]->key);
        changed = changed || key.len < 8 || w->last[key.data[7]] > since ||
                  (is_written(op, key) && !TC_MUTANT("validation-ignores-locks"));
    }
    if (store__request_parks(op->r->store))
        return;
    store__txn_respond(
        op, changed ? TERCET__PB__TXN_OUTCOME__TXN_REFUSED : TERCET__PB__TXN_OUTCOME__TXN_DONE, 0);
}
