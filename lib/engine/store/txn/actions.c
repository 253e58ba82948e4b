/* PREPARE and DECIDE: evaluates a transaction's actions, and either locks their items or writes
 * them together with the decision. */
#include "base/mutant.h"
#include "core/cluster/format_levels.h"
#include "core/item/item.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/group/replication.h"
#include "engine/store/replica/read.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/condition.h"
#include "engine/store/request/decide.h"
#include "engine/store/request/derive.h"
#include "engine/store/txn/close.h"
#include "engine/store/txn/step.h"
#include "engine/store/txn/txn.h"
#include "proto/bytes.h"

enum {
    /* Room in a FINISH entry for its framing, the lock's key, and the outbox keys of indexes that
     * are created while the item is locked. */
    FINISH_RESERVE_BYTES = 64 * 1024,
    FINISH_FRAMING_BYTES = 256, /* for the framing alone */
};

/* ---- one action */

static bool reject_action(struct txn_op *op, size_t i, tc_err err, struct tc_buf *message,
                          struct tc_slice old) {
    struct tc_arena *a = &op->r->store->scratch;
    Tercet__Pb__TxnReason *reason = &op->reasons[i];
    tc_buf_append_u8(message, 0);
    reason->err = err;
    reason->message = (char *)(uintptr_t)tc_arena_dup(a, tc_buf_slice(message)).data;
    if (err == TC_ECONDITION &&
        (op->req->actions[i]->want & TERCET__PB__ITEM_WANT__WANT_OLD_ON_FAILURE))
        reason->item = proto_bytes(tc_arena_dup(a, old));
    op->refused = true;
    tc_buf_clear(message);
    return false;
}

/* Evaluate one action. Returns false if it was rejected. ret_item points into the scratch arena. */
static bool evaluate_action(struct txn_op *op, size_t i, struct tc_slice *ret_item) {
    const Tercet__Pb__ItemRequest *a = op->req->actions[i];
    struct store_decision d = {0};
    struct tc_slice old = TC_SLICE_EMPTY;
    tc_err err = store__read_latest(op->r, proto_slice(a->key), &old, &op->entry.seen_index);
    if (err != TC_OK) {
        op->failure = err;
        return false;
    }
    op->sizes[i].old_bytes = old.len ? (uint32_t)item_size_bytes(old) : 0;
    err = store__condition_check(op->r->store, a, old);
    if (err == TC_EPENDING) {
        op->failure = err;
        return false;
    }
    if (err == TC_OK && a->op != TERCET__PB__ITEM_OP__ITEM_GET)
        err = store__decide(a, old, &op->r->store->scratch, &d);
    bool fine = err == TC_OK || reject_action(op, i, err, &d.message, old);
    if (fine && d.op == ENTRY_PUT) {
        op->sizes[i].new_bytes = (uint32_t)item_size_bytes(d.new_item);
        *ret_item = tc_arena_dup(&op->r->store->scratch, d.new_item);
        fine = ret_item->data != NULL; /* an empty item would be written as a deletion */
        op->failure = fine ? TC_OK : TC_ENOMEM;
    }
    store__decision_deinit(&d);
    return fine;
}

static bool conflicts_with_lock(struct txn_op *op, size_t i, struct txn_lock *lock, bool *ret_own) {
    struct tc_buf message = {0};
    *ret_own = false;
    tc_err err =
        store__txn_find(op->r, proto_slice(op->req->actions[i]->key), lock, &op->entry.seen_index);
    if (err == TC_ENOTFOUND || TC_MUTANT("txn-ignores-locks"))
        return false;
    op->failure = err;
    if (err != TC_OK)
        return true;
    *ret_own = memcmp(lock->txid, op->req->txid.data, TXN_ID_BYTES) == 0;
    if (*ret_own)
        return false;
    (void)reject_action(op, i, TC_ECONFLICT, &message, TC_SLICE_EMPTY);
    tc_buf_deinit(&message);
    return true;
}

/* Record the index capacity that the action consumes. */
static tc_err note_indexes(struct txn_op *op, size_t i) {
    const struct store_derivation *d = op->entry.derivation;
    Tercet__Pb__ItemReply *reply = &op->sizes[i];
    if (d == NULL)
        return TC_OK;
    size_t n = d->derived.unit_count;
    Tercet__Pb__IndexUnits *units = store__txn_scratch(op, n, sizeof *units);
    reply->index_units = store__txn_scratch(op, n, sizeof(void *));
    if (units == NULL || reply->index_units == NULL)
        return TC_ENOMEM;
    for (size_t k = 0; k < n; k++) {
        tercet__pb__index_units__init(&units[k]);
        units[k].id = d->derived.units[k].id;
        units[k].units = d->derived.units[k].units;
        reply->index_units[k] = &units[k];
    }
    reply->n_index_units = n;
    reply->collection_bytes = d->derived.collection_bytes;
    op->local_bytes += store__derive_local_bytes(op->r, d);
    return TC_OK;
}

static void charge_actions(const struct txn_op *op) {
    for (size_t i = 0; i < op->req->n_actions; i++) {
        uint32_t before = op->sizes[i].old_bytes, after = op->sizes[i].new_bytes;
        for (int twice = 0; twice < 2; twice++)
            store__admit_charge_write(op->r, before > after ? before : after);
    }
    if (op->local_bytes > 0)
        store__admit_charge_write(op->r, op->local_bytes);
}

/* Propose the entry and respond when it is applied. */
static void propose_actions(struct txn_op *op, Tercet__Pb__TxnOutcome outcome) {
    uint64_t index = 0;
    tc_err err = op->entry.count ? store__txn_entry_propose(&op->entry, &index) : TC_OK;
    if (err != TC_OK) {
        store__txn_respond_error(op, err);
        return;
    }
    charge_actions(op);
    op->r->store->counters.writes++;
    op->reply.n_items = op->req->n_actions;
    store__txn_respond(op, outcome, index);
}

static void respond_rejected(struct txn_op *op) {
    op->reply.n_reasons = op->req->n_actions;
    op->r->store->counters.conditions_failed++;
    store__txn_respond(op, TERCET__PB__TXN_OUTCOME__TXN_REFUSED, 0);
}

/* ---- PREPARE */

static bool has_room_for_old_image(const struct txn_entry *e) {
    return e->item_bytes + e->old_bytes <= PAXOS_BODY_BYTES_MAX - FINISH_RESERVE_BYTES;
}

static tc_err add_lock(struct txn_op *op, size_t i, struct tc_slice item,
                       Tercet__Pb__TxnPart *part) {
    const Tercet__Pb__ItemRequest *a = op->req->actions[i];
    const struct global_group group = store__replication_newest(op->r);
    const uint64_t random = op->r->store->env.random(op->r->store->env.user);
    struct txn_lock lock = {.lock = global_lock_number(&group, random),
                            .home_table_id = op->req->home_table_id,
                            .home_key = proto_slice(op->req->home_key),
                            .writes = a->op != TERCET__PB__ITEM_OP__ITEM_GET,
                            .item = item};
    struct tc_buf key = {0}, value = {0};
    if (group.phase != GLOBAL_REGIONAL &&
        store__directory_level(op->r->store) >= FORMAT_LEVEL_DELAYED_VERSIONS)
        lock.time_ns = op->entry.hlc_ns;
    memcpy(lock.txid, op->req->txid.data, TXN_ID_BYTES);
    memcpy(lock.token, op->req->token.data, TXN_ID_BYTES);
    index_lock_key(proto_slice(a->key), &key);
    txn_lock_encode(&lock, &value);
    tc_err err = store__txn_entry_row(&op->entry, ENTRY_PUT, &key, &value);
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
    part->lock = lock.lock;
    if (err == TC_OK)
        store__txn_lock(op->r, proto_slice(a->key)); /* harmless if the entry is not proposed */
    if (err == TC_OK && lock.writes && !has_room_for_old_image(&op->entry))
        store__txn_note_large_lock(op->r);
    return err;
}

/* Return true if the FINISH of the entry's last item will fit in one entry. */
static bool finish_fits(const struct txn_entry *e, size_t key_bytes) {
    if (e->changes.old_images || store__capture_awaits_old_images(e->r))
        return has_room_for_old_image(e);
    return e->item_bytes + key_bytes + FINISH_FRAMING_BYTES <= PAXOS_BODY_BYTES_MAX;
}

/* Check now everything that could reject the write, because the commit cannot fail. */
static tc_err try_write(struct txn_op *op, size_t i, struct tc_slice item) {
    const Tercet__Pb__ItemRequest *a = op->req->actions[i];
    size_t at = op->entry.count;
    struct tc_buf message = {0};
    if (a->op == TERCET__PB__ITEM_OP__ITEM_GET)
        return TC_OK;
    op->entry.omits_changes = !(TC_MUTANT("stream-records-prepare") && item.len > 0);
    tc_err err = store__txn_entry_item(&op->entry, proto_slice(a->key), item,
                                       a->op == TERCET__PB__ITEM_OP__ITEM_UPDATE,
                                       /* forced= */ false, &message);
    op->entry.count = at;
    if (err == TC_OK && !finish_fits(&op->entry, a->key.len)) {
        tc_buf_append_str(&message, "Item size has exceeded the maximum allowed size");
        err = TC_ELIMIT;
    }
    if (err == TC_OK)
        err = note_indexes(op, i);
    if (err == TC_EINVAL || err == TC_ELIMIT || err == TC_ETHROTTLED) {
        (void)reject_action(op, i, err, &message, TC_SLICE_EMPTY);
        err = TC_OK;
    }
    tc_buf_deinit(&message);
    return err;
}

static tc_err prepare_one(struct txn_op *op, size_t i, Tercet__Pb__TxnPart *part) {
    struct txn_lock lock;
    struct tc_slice item = TC_SLICE_EMPTY;
    bool own;
    TC_TRY(store__txn_entry_check_room(&op->entry));
    part->key = op->req->actions[i]->key;
    part->table_id = op->r->desc->partition->table_id;
    if (conflicts_with_lock(op, i, &lock, &own))
        return op->failure;
    if (own) { /* a retry after a lost response */
        part->lock = lock.lock;
        return TC_OK;
    }
    if (!evaluate_action(op, i, &item))
        return op->failure;
    TC_TRY(try_write(op, i, item));
    return op->reasons[i].err ? TC_OK : add_lock(op, i, item, part);
}

/* Build an entry that locks all items, and list the locks in the response. */
static tc_err prepare_all(struct txn_op *op) {
    size_t n = op->req->n_actions;
    TC_TRY(store__txn_begin_actions(op));
    Tercet__Pb__TxnPart *parts = store__txn_scratch(op, n, sizeof *parts);
    op->reply.parts = store__txn_scratch(op, n, sizeof(void *));
    if (parts == NULL || op->reply.parts == NULL)
        return TC_ENOMEM;
    for (size_t i = 0; i < n; i++) {
        tercet__pb__txn_part__init(&parts[i]);
        op->reply.parts[i] = &parts[i];
        TC_TRY(prepare_one(op, i, &parts[i]));
    }
    op->reply.n_parts = op->refused ? 0 : n;
    return TC_OK;
}

void store__txn_prepare(struct txn_op *op) {
    const tc_err err = prepare_all(op);
    if (err != TC_OK)
        store__txn_respond_error(op, err);
    else if (op->refused)
        respond_rejected(op);
    else
        propose_actions(op, TERCET__PB__TXN_OUTCOME__TXN_DONE);
}

/* ---- DECIDE */

static tc_err write_one(struct txn_op *op, size_t i) {
    const Tercet__Pb__ItemRequest *a = op->req->actions[i];
    struct txn_lock lock;
    struct tc_slice item = TC_SLICE_EMPTY;
    struct tc_buf message = {0};
    bool own;
    TC_TRY(store__txn_entry_check_room(&op->entry));
    if (conflicts_with_lock(op, i, &lock, &own))
        return op->failure;
    if (!evaluate_action(op, i, &item))
        return op->failure;
    if (a->op == TERCET__PB__ITEM_OP__ITEM_GET)
        return TC_OK;
    tc_err err = store__txn_entry_item(&op->entry, proto_slice(a->key), item,
                                       a->op == TERCET__PB__ITEM_OP__ITEM_UPDATE,
                                       /* forced= */ false, &message);
    bool limit = err == TC_ELIMIT && message.len == 0; /* the entry is too large */
    if (err == TC_OK)
        err = note_indexes(op, i);
    if ((err == TC_EINVAL || err == TC_ELIMIT || err == TC_ETHROTTLED) && !limit) {
        (void)reject_action(op, i, err, &message, TC_SLICE_EMPTY);
        err = TC_OK;
    }
    tc_buf_deinit(&message);
    return err;
}

/* Return true if the coordinator cannot divide the request further, and yet the entry is too large
 * with the outcome, which holds the keys of all other items. */
static bool outcome_displaces_write(const struct txn_op *op) {
    const struct txn_entry *e = &op->entry;
    size_t bytes = FINISH_FRAMING_BYTES + e->changes.bytes->len;
    for (size_t i = 0; i < e->count; i++)
        bytes += e->m[i].key.len + e->m[i].item.len;
    return bytes > PAXOS_BODY_BYTES_MAX && op->req->n_actions == 1 && op->req->n_parts > 0 &&
           op->req->n_parts < TXN_PARTS_MAX;
}

/* Start the entry again, with a lock on the item in place of its write. The outcome commits that
 * lock like the others. */
static tc_err decide_with_lock(struct txn_op *op) {
    op->local_bytes = 0;
    TC_TRY(prepare_all(op));
    return op->refused ? TC_OK : store__txn_add_outcome(op);
}

void store__txn_decide(struct txn_op *op) {
    struct txn_fencing *passes = &store__txn_state(op->r)->passes;
    struct txn_fencing_token pass = {0};
    if (op->req->pass)
        pass = (struct txn_fencing_token){op->req->pass->group_id, op->req->pass->term,
                                          op->req->pass->number};
    tc_err err = store__txn_begin_actions(op);
    if (err == TC_OK && store__txn_respond_if_decided(op))
        return;
    if (err == TC_OK && !txn_fencing_is_valid(passes, &pass, op->req->token.data) &&
        !TC_MUTANT("decide-with-fenced-token")) {
        store__txn_respond(op, TERCET__PB__TXN_OUTCOME__TXN_FENCED, 0);
        return;
    }
    if (err == TC_OK)
        err = store__admit_client(op->r, /* writes= */ true);
    if (err == TC_EEND) /* the coordinator cancels, so no duplicate may commit */
        txn_fencing_fence(passes, op->req->token.data);
    for (size_t i = 0; i < op->req->n_actions && err == TC_OK; i++)
        err = write_one(op, i);
    if (err == TC_OK && !op->refused)
        err = store__txn_add_outcome(op);
    if (err == TC_OK && !op->refused && outcome_displaces_write(op))
        err = decide_with_lock(op);
    if (err != TC_OK) {
        store__txn_respond_error(op, err);
        return;
    }
    if (!op->refused) {
        propose_actions(op, TERCET__PB__TXN_OUTCOME__TXN_COMMITTED);
        return;
    }
    if (!TC_MUTANT("reject-without-fence"))
        txn_fencing_fence(passes,
                          op->req->token.data); /* a duplicate of this request may be in flight */
    store__txn_fill_fencing_token(op);
    respond_rejected(op);
}
