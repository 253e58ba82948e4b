/* CLAIM: bind a ClientRequestToken to the hash of one request, in the token table. */
#include "base/mutant.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/load.h"
#include "engine/store/txn/step.h"
#include "engine/store/txn/txn.h"
#include "proto/bytes.h"

/* A claim counts as a write so that a busy partition is split, but it is never throttled: the token
 * table's initial size must not limit the transactions of the whole cluster. */
static tc_err write_claim(struct txn_op *op, struct txn_outcome *claim, uint64_t *ret_index) {
    struct tc_buf key = {0}, value = {0};
    struct tc_slice token_key = proto_slice(op->req->home_key);
    TC_TRY(store__admit_room(op->r, /* deletes= */ false));
    txn_claim_init(claim, op->req->hash.data, op->entry.hlc_ns);
    index_outcome_key(op->req->token.data, token_key, &key);
    txn_outcome_encode(claim, &value);
    size_t bytes = key.len + value.len;
    tc_err err = store__txn_entry_row(&op->entry, ENTRY_PUT, &key, &value);
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
    TC_TRY(err);
    TC_TRY(store__txn_entry_propose(&op->entry, ret_index));
    store__load_note(op->r, token_key, TC_OK);
    store__admit_charge_write(op->r, bytes);
    op->r->store->counters.writes++;
    return TC_OK;
}

void store__txn_claim(struct txn_op *op) {
    static thread_local struct txn_outcome claim;
    uint64_t index = 0;
    (void)store__txn_state(op->r); /* starts the sweep that deletes old claims */
    tc_err err = store__txn_entry(op->r, &op->entry);
    if (err == TC_OK)
        err = store__txn_find_outcome(op, &claim);
    bool found = err == TC_OK;
    if (found && memcmp(claim.hash, op->req->hash.data, TXN_HASH_BYTES) != 0) {
        store__txn_respond(op, TERCET__PB__TXN_OUTCOME__TXN_BEFORE, 0);
        return;
    }
    if (err == TC_ENOTFOUND)
        err = TC_OK;
    /* An existing claim is renewed, because this may be the retry that commits. */
    if (err == TC_OK && op->req->commit && !(found && TC_MUTANT("retry-keeps-old-claim")))
        err = write_claim(op, &claim, &index);
    if (err == TC_OK)
        store__txn_respond(op, TERCET__PB__TXN_OUTCOME__TXN_DONE, index);
    else
        store__txn_respond_error(op, err);
}
