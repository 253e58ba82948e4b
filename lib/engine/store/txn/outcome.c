/* The outcome rows that a primary partition keeps for committed transactions, and queries about
 * them. */
#include "base/mutant.h"
#include "core/cluster/format_levels.h"
#include "core/item/item.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/replica.h"
#include "engine/store/txn/step.h"
#include "engine/store/txn/txn.h"
#include "proto/bytes.h"

tc_err store__txn_find_outcome(struct txn_op *op, struct txn_outcome *ret) {
    struct tc_buf key = {0};
    struct tc_slice value = TC_SLICE_EMPTY;
    index_outcome_key(op->req->token.data, proto_slice(op->req->home_key), &key);
    tc_err err = store__read_latest(op->r, tc_buf_slice(&key), &value, &op->entry.seen_index);
    tc_buf_deinit(&key);
    if (err != TC_OK)
        return err;
    return value.len > 0 ? txn_outcome_decode(value, ret) : TC_ENOTFOUND;
}

/* Find an applied outcome of the token, whichever item of this group was the first one. */
static tc_err find_token(struct txn_op *op, struct txn_outcome *ret) {
    struct lsm_cursor c;
    struct tc_buf from = {0};
    struct tc_slice value;
    if (op->r->data.aux.count == 0)
        return TC_ENOTFOUND;
    index_outcome_key(op->req->token.data, TC_SLICE_EMPTY, &from);
    lsm_cursor_init(&c, op->r->tree);
    tc_err err = lsm_cursor_seek(&c, BTREE_GE, tc_buf_slice(&from));
    if (err == TC_EEND ||
        (err == TC_OK && !tc_slice_has_prefix(tc_buf_slice(&c.key), tc_buf_slice(&from))))
        err = TC_ENOTFOUND;
    if (err == TC_OK)
        err = lsm_cursor_value(&c, &value);
    store__replica_note_read(op->r, err);
    if (err == TC_OK)
        err = txn_outcome_decode(tc_arena_dup(&op->r->store->scratch, value), ret);
    lsm_cursor_deinit(&c);
    tc_buf_deinit(&from);
    return err;
}

/* The token was committed, by this attempt or by another. In the latter case, fence the token so
 * that a delayed duplicate cannot commit after the outcome has been deleted. */
static void respond_with_outcome(struct txn_op *op, const struct txn_outcome *o) {
    bool own = memcmp(o->txid, op->req->txid.data, TXN_ID_BYTES) == 0;
    Tercet__Pb__TxnPart parts[TXN_PARTS_MAX], *list[TXN_PARTS_MAX];
    for (size_t i = 0; i < o->part_count; i++) {
        tercet__pb__txn_part__init(&parts[i]);
        parts[i].table_id = o->parts[i].table_id;
        parts[i].key = proto_bytes(o->parts[i].key);
        parts[i].lock = o->parts[i].lock;
        list[i] = &parts[i];
    }
    op->reply.parts = list;
    op->reply.n_parts = own ? o->part_count : 0;
    op->reply.hlc_ns = o->hlc_ns;
    op->reply.item_units = proto_bytes(o->item_units);
    op->reply.hash = (ProtobufCBinaryData){TXN_HASH_BYTES, (uint8_t *)(uintptr_t)o->hash};
    if (!own && !TC_MUTANT("replayed-outcome-not-fenced"))
        txn_fencing_fence(&store__txn_state(op->r)->passes, op->req->token.data);
    store__txn_respond(
        op, own ? TERCET__PB__TXN_OUTCOME__TXN_COMMITTED : TERCET__PB__TXN_OUTCOME__TXN_BEFORE, 0);
}

bool store__txn_respond_if_decided(struct txn_op *op) {
    static thread_local struct txn_outcome o;
    tc_err err = store__txn_find_outcome(op, &o);
    if (err == TC_ENOTFOUND)
        err = find_token(op, &o);
    if (err == TC_ENOTFOUND || (err != TC_OK && TC_MUTANT("unreadable-outcome-is-absent")))
        return false;
    if (err == TC_OK)
        respond_with_outcome(op, &o);
    else
        store__txn_respond_error(op, TC_EUNAVAILABLE);
    return true;
}

/* Complete the coordinator's list with the sizes of the actions that were evaluated here. */
static struct tc_slice complete_item_units(const struct txn_op *op) {
    const struct tc_slice given = proto_slice(op->req->item_units);
    if (given.len > TXN_PARTS_MAX || store__directory_level(op->r->store) < FORMAT_LEVEL_ITEM_UNITS)
        return TC_SLICE_EMPTY;
    uint8_t *units = store__txn_scratch(op, given.len, 1);
    if (units == NULL)
        return TC_SLICE_EMPTY;
    for (size_t i = 0, own = 0; i < given.len; i++) {
        units[i] = given.data[i];
        if (units[i] == 0 && own < op->req->n_actions) {
            units[i] = txn_item_units(op->sizes[own].old_bytes, op->sizes[own].new_bytes);
            own++;
        }
    }
    return tc_slice(units, given.len);
}

tc_err store__txn_add_outcome(struct txn_op *op) {
    static thread_local struct txn_outcome o;
    struct tc_buf key = {0}, value = {0};
    const size_t own = op->reply.n_parts;
    o = (struct txn_outcome){.hlc_ns = op->entry.hlc_ns, .part_count = own + op->req->n_parts};
    memcpy(o.txid, op->req->txid.data, TXN_ID_BYTES);
    memcpy(o.hash, op->req->hash.data, TXN_HASH_BYTES);
    o.item_units = complete_item_units(op);
    for (size_t i = 0; i < o.part_count; i++) {
        const Tercet__Pb__TxnPart *p = i < own ? op->reply.parts[i] : op->req->parts[i - own];
        o.parts[i] = (struct txn_part){p->table_id, proto_slice(p->key), p->lock};
    }
    index_outcome_key(op->req->token.data, proto_slice(op->req->home_key), &key);
    txn_outcome_encode(&o, &value);
    tc_err err = store__txn_entry_row(&op->entry, ENTRY_PUT, &key, &value);
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
    return err;
}

void store__txn_fence(struct txn_op *op) {
    if (store__txn_respond_if_decided(op))
        return;
    if (!TC_MUTANT("lock-query-without-fence") || op->req->n_parts == 0)
        txn_fencing_fence(&store__txn_state(op->r)->passes, op->req->token.data);
    store__txn_fill_fencing_token(op);
    store__txn_respond(op, TERCET__PB__TXN_OUTCOME__TXN_FENCED, 0);
}

void store__txn_status(struct txn_op *op) {
    static thread_local struct txn_outcome o;
    tc_err err = store__txn_find_outcome(op, &o);
    if (err != TC_OK && err != TC_ENOTFOUND) {
        store__txn_respond_error(op, TC_EUNAVAILABLE);
        return;
    }
    bool committed = err == TC_OK && memcmp(o.txid, op->req->txid.data, TXN_ID_BYTES) == 0;
    for (size_t i = 0; committed && i < op->req->n_parts; i++) {
        const Tercet__Pb__TxnPart *p = op->req->parts[i];
        committed = txn_outcome_covers_lock(&o, p->table_id, proto_slice(p->key), p->lock);
    }
    store__txn_respond(op,
                       committed ? TERCET__PB__TXN_OUTCOME__TXN_COMMITTED
                                 : TERCET__PB__TXN_OUTCOME__TXN_FENCED,
                       0);
}
