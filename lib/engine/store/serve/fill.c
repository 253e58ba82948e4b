/* Bulk load for restores and imports: many items per entry, into a table that is not serving
 * yet. It consumes no provisioned capacity and takes turns with the other tables. */
#include "base/hash.h"
#include "base/mutant.h"
#include "core/item/item.h"
#include "core/key/key.h"
#include "engine/store/group/group.h"
#include "engine/store/group/replication.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/span.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/derive.h"
#include "engine/store/request/overload.h"
#include "engine/store/request/park.h"
#include "engine/store/request/respond.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/turns.h"
#include "engine/store/txn/txn.h"
#include "proto/bytes.h"

enum {
    OUTBOX_ROWS_MAX = 10000,   /* wait while the indexes are this far behind */
    OVERLOADED_RATE = 5000000, /* bytes per second while the node throttles clients */
    ITEM_COST = 1000,          /* overhead in bytes charged per item */
    PAGE_BYTES = 2 << 20,      /* per checksum page, including ITEM_COST */
};

/* Throttled requests do not compete for turns, so the load would take the time that they lack. */
static bool may_fill_now(const struct replica *r) {
    const struct store *s = r->store;
    return r->data.aux.outbox_count <= OUTBOX_ROWS_MAX &&
           (store__overload_share(s) >= FAIR_ALL || store__now_ns(s) >= s->serve.fill_ns);
}

/* Delay the next batch according to the size of this one. */
static void charge_fill(struct store *s, const Tercet__Pb__FillRequest *req) {
    uint64_t bytes = 0;
    for (size_t i = 0; i < req->n_items; i++)
        bytes += req->keys[i].len + req->items[i].len + ITEM_COST;
    s->serve.fill_ns = store__now_ns(s) + bytes * 1000 * STORE_MS_NS / OVERLOADED_RATE;
}

static tc_err admit_fill(struct replica *r, const Tercet__Pb__FillRequest *req) {
    const Tercet__Pb__Partition *p = r->desc->partition;
    if (req->n_keys != req->n_items || req->n_keys == 0 || req->n_keys > STORE_FILL_MAX ||
        r->group_id == STORE_SYSTEM_GID)
        return TC_EINVAL;
    for (size_t i = 0; i < req->n_keys; i++) {
        struct tc_slice key = proto_slice(req->keys[i]);
        if (key.len <= 8 || !key_in_range(key, proto_slice(p->start), proto_slice(p->end)) ||
            item_check(proto_slice(req->items[i])) != TC_OK)
            return TC_EINVAL;
    }
    TC_TRY(store__admit_room(r, /* deletes= */ false));
    return store__request_is_resumed(r->store) || may_fill_now(r) ? TC_OK : TC_EBUSY;
}

/* The source table may hold items that a client could not write now: an index was added after them,
 * or the restore overrides the indexes. `forced` lifts the limit of item collections; may_fill_now
 * bounds the outbox. */
static tc_err add_items(struct txn_entry *e, const Tercet__Pb__FillRequest *req) {
    struct tc_buf message = {0};
    tc_err err = TC_OK;
    if (store__replication_newest(e->r).phase != GLOBAL_REGIONAL)
        return TC_EINVAL; /* a late request must not overwrite items in every region */
    e->omits_changes = true;
    e->allow_violations = !TC_MUTANT("restore-drops-violating-items");
    for (size_t i = 0; i < req->n_keys && err == TC_OK; i++) {
        err = store__txn_entry_check_room(e);
        if (err != TC_OK)
            break;
        err = store__txn_entry_item(
            e, proto_slice(req->keys[i]), proto_slice(req->items[i]),
            /* updated= */ false, /* forced= */ !TC_MUTANT("restore-limits-collections"), &message);
        if (err == TC_EINVAL && TC_MUTANT("restore-drops-violating-items"))
            err = TC_OK;
    }
    tc_buf_deinit(&message);
    return err;
}

/* A ticket fences the Fill requests of a worker that has been replaced
 * (docs/internals/protocols/jobs.md). It is kept only in the leader's memory, so a new term
 * invalidates it too. */
static uint64_t issue_ticket(struct replica *r) {
    const uint64_t state[] = {r->group.term_ballot, r->serve.fill_ticket, store__now_ns(r->store)};
    r->serve.fill_ballot = r->group.term_ballot;
    r->serve.fill_ticket = tc_hash64(tc_slice(state, sizeof state), r->group_id) | 1;
    return r->serve.fill_ticket;
}

static tc_err check_ticket(struct replica *r, uint64_t ticket) {
    if (ticket == 0) { /* a scrubber of release 3817545 has taken the job over */
        r->serve.fill_ballot = 0;
        return TC_OK;
    }
    bool current = ticket == r->serve.fill_ticket && r->serve.fill_ballot == r->group.term_ballot;
    return current || TC_MUTANT("fill-from-replaced-worker") ? TC_OK : TC_ESTALE;
}

static void serve_fill(struct store *s, uint64_t token, void *request) {
    const Tercet__Pb__FillRequest *req = request;
    struct replica *r = store__find(s, req->group_id);
    Tercet__Pb__FillReply reply = TERCET__PB__FILL_REPLY__INIT;
    struct txn_entry e;
    uint64_t index = 0;
    tc_err err = r && r->paxos ? store__group_may_read(r) : TC_ENOTFOUND;
    if (err == TC_OK && req->new_ticket) {
        reply.ticket = issue_ticket(r);
        store__reply(s, token, TC_OK, &reply.base);
        return;
    }
    if (err == TC_OK)
        err = check_ticket(r, req->ticket);
    if (err == TC_OK)
        err = admit_fill(r, req);
    if (err == TC_OK)
        err = store__txn_entry(r, &e);
    if (err == TC_OK)
        err = add_items(&e, req);
    if (err != TC_OK && store__request_parks(s)) {
        for (size_t i = 0; i < req->n_keys; i++)
            store__derive_prefetch(r, proto_slice(req->keys[i]));
        return;
    }
    if (err == TC_OK && e.count > 0)
        err = store__txn_entry_propose(&e, &index);
    if (err == TC_OK)
        charge_fill(s, req);
    if (err == TC_OK)
        store__respond_when_applied(r, token, index, /* proposed= */ true, &reply.base);
    else
        store__reply(s, token, err, NULL);
}

void store_fill(struct store *s, uint64_t token, const Tercet__Pb__FillRequest *req) {
    const size_t write_bytes = protobuf_c_message_get_packed_size(&req->base);
    store__request_run_write(s, req->group_id, token, serve_fill, &req->base, write_bytes);
}

/* ---- the checksum of what was stored */

/* ret_next: the page's last key, if more items may follow. */
static tc_err sum_page(struct replica *r, struct tc_slice after,
                       Tercet__Pb__FillChecksumReply *reply, struct tc_buf *ret_next) {
    const Tercet__Pb__Partition *p = r->desc->partition;
    struct store_span span = {
        .start = proto_slice(p->start), .end = proto_slice(p->end), .after = after};
    struct lsm_cursor c;
    struct tc_slice item;
    uint64_t bytes = 0;
    lsm_cursor_init(&c, r->tree);
    tc_err err = store__span_first(&span, &c);
    while (err == TC_OK && (err = lsm_cursor_value(&c, &item)) == TC_OK) {
        const struct btree_item_hash h = btree_item_hash(tc_buf_slice(&c.key), item);
        reply->items++;
        reply->sum_lo += h.lo;
        reply->sum_hi += h.hi;
        bytes += item.len + ITEM_COST;
        tc_buf_clear(ret_next);
        tc_buf_append_slice(ret_next, tc_buf_slice(&c.key));
        if (bytes >= PAGE_BYTES || store__slice_is_over(r->store, 0))
            break;
        err = store__span_next(&span, &c);
    }
    lsm_cursor_deinit(&c);
    store__span_deinit(&span);
    return store__span_end_page(err, ret_next);
}

static tc_err admit_checksum(struct replica *r) {
    if (r == NULL || r->paxos == NULL)
        return TC_ENOTFOUND;
    TC_TRY(store__group_may_read(r));
    return r->group.seal || r->status.seal_index ? TC_EMOVED : TC_OK;
}

static void serve_checksum(struct store *s, uint64_t token, void *request) {
    const Tercet__Pb__FillChecksumRequest *req = request;
    struct replica *r = store__find(s, req->group_id);
    Tercet__Pb__FillChecksumReply reply = TERCET__PB__FILL_CHECKSUM_REPLY__INIT;
    struct tc_buf next = {0};
    tc_err err = admit_checksum(r);
    store__request_read_ahead(s, STORE_AHEAD_PAGES);
    if (err == TC_OK)
        err = sum_page(r, proto_slice(req->after), &reply, &next);
    reply.next = proto_bytes(tc_buf_slice(&next));
    store__respond_scan(s, token, r, err, &reply.base);
    tc_buf_deinit(&next);
}

void store_fill_checksum(struct store *s, uint64_t token,
                         const Tercet__Pb__FillChecksumRequest *req) {
    store__request_run(s, req->group_id, token, serve_checksum, &req->base);
}
