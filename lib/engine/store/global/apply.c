/* GroupApply: writes the winning rows of another region in one entry. */
#include "base/assert.h"
#include "base/minmax.h"
#include "core/item/capacity.h"
#include "core/item/item_fits.h"
#include "core/key/key.h"
#include "engine/store/global/op.h"
#include "engine/store/group/replication.h"
#include "engine/store/index/outbox.h"
#include "engine/store/replica/read.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/derive.h"
#include "engine/store/request/load.h"
#include "engine/store/request/overload.h"
#include "engine/store/request/park.h"
#include "engine/store/txn/txn.h"
#include "proto/arena.h"

enum {
    ENTRY_BYTES_MAX = 1 << 20, /* unless the entry has only one row */
    FRAMING_BYTES_MAX = 192,   /* of an entry with one row */
    PREFETCH_ROWS = 64,
    COLD_ROWS_MIN = 64, /* with this many decided rows, a request no longer waits for the disk */
};

struct batch {
    struct global_op *op;
    struct global_group group;
    struct txn_entry entry;
    size_t entry_bytes; /* of the keys and values in it */
    size_t read_bytes;
    struct tc_slice *accepted; /* their keys */
    size_t accepted_count;
};

/* ---- one row */

static bool is_valid_item(struct tc_slice item) {
    return item.len <= ITEM_ENCODED_BYTES_MAX && item_check(item) == TC_OK && item_fits(item);
}

static uint64_t size_of(struct tc_slice item) {
    return item.len > 0 ? item_size_bytes(item) : 0;
}

/* Only an item from before the table became global stays too large (store__derive). The key comes
 * last, because a long text may be cut off. */
static void describe_oversized(struct global_op *op, struct tc_slice key) {
    const struct index_schema *schema = op->r->data.schema;
    struct tc_buf text = {0};
    tc_buf_append_str(&text, "an item exceeds 2 MiB with its local index rows; shrink it: ");
    key_append_text(&text, key, schema && schema->has_range ? schema->range.type : ITEM_B);
    op->reply.problem = proto_arena_text(&op->memory, tc_buf_slice(&text));
    tc_buf_deinit(&text);
}

/* After an error, the entry is unchanged. */
static tc_err add_row(struct batch *b, struct tc_slice key, struct global_item row) {
    struct txn_entry *e = &b->entry;
    const struct txn_entry before = *e;
    const size_t changes_len = e->changes.bytes->len;
    size_t bytes = b->entry_bytes;
    struct tc_buf message = {0};
    tc_err err =
        store__txn_entry_item(e, key, row.item, /* updated= */ false, /* forced= */ true, &message);
    tc_buf_deinit(&message);
    if (err == TC_OK && row.version.time_ns != 0)
        err = store__txn_entry_version(e, key, row.version);
    for (size_t i = before.count; i < e->count; i++)
        bytes += e->m[i].key.len + e->m[i].item.len;
    if (err == TC_OK && bytes - b->entry_bytes + FRAMING_BYTES_MAX > PAXOS_BODY_BYTES_MAX) {
        describe_oversized(b->op, key);
        err = TC_ETHROTTLED;
    }
    if (err == TC_OK && before.count > 0 && bytes + e->changes.bytes->len > ENTRY_BYTES_MAX)
        err = TC_ELIMIT;
    if (err == TC_OK) {
        b->entry_bytes = bytes;
        return TC_OK;
    }
    *e = before;
    e->changes.bytes->len = changes_len;
    return err;
}

static void add_index_units(struct global_op *op, struct index_units cost) {
    const struct index_def *def = index_schema_find(op->r->data.schema, cost.id);
    Tercet__Pb__GroupReply *reply = &op->reply;
    size_t i = 0;
    if (!def->global || index_is_vector(def))
        return;
    while (i < reply->n_index_units && reply->index_units[i]->table_id != def->table_id)
        i++;
    if (i == reply->n_index_units) {
        reply->index_units = proto_arena_grow(&op->memory, reply->index_units,
                                              reply->n_index_units++, sizeof(void *));
        reply->index_units[i] =
            proto_arena_new(&op->memory, &tercet__pb__group_index_units__descriptor);
        reply->index_units[i]->table_id = def->table_id;
    }
    reply->index_units[i]->write_units += cost.units;
}

static void note_accepted(struct batch *b, struct tc_slice key, uint64_t item_bytes) {
    const struct store_derivation *d = b->entry.derivation;
    uint64_t units = capacity_units(item_bytes, CAPACITY_WRITE_BYTES);
    if (d)
        units += store__derive_local_bytes(b->op->r, d) / CAPACITY_WRITE_BYTES;
    for (size_t i = 0; d && i < d->derived.unit_count; i++)
        add_index_units(b->op, d->derived.units[i]);
    b->accepted[b->accepted_count++] = key;
    b->op->reply.write_units += units;
}

/* Add the row to the entry if it wins.
 *   Errors   TC_EMOVED, TC_ECONFLICT, TC_ETHROTTLED  this row must be sent again
 *            TC_ELIMIT, TC_ENOMEM                    the entry is full */
static tc_err decide_row(struct batch *b, const Tercet__Pb__GlobalRow *sent) {
    struct replica *r = b->op->r;
    const Tercet__Pb__Partition *p = r->desc->partition;
    const struct tc_slice key = proto_slice(sent->key);
    const struct global_item row = {{sent->time_ns, sent->member}, proto_slice(sent->item)};
    struct global_item stored;
    struct txn_lock lock;
    if (!key_in_range(key, proto_slice(p->start), proto_slice(p->end)))
        return TC_EMOVED;
    if (row.item.len > 0 && !is_valid_item(row.item))
        return TC_EINVAL;
    TC_TRY(store__replication_read_version(r, key, &stored.version, &b->op->wait_index));
    TC_TRY(store__read_latest(r, key, &stored.item, &b->op->wait_index));
    b->read_bytes += max_u64(row.item.len, stored.item.len);
    if (!global_row_wins(&b->group, row, stored))
        return TC_OK;
    const uint64_t item_bytes = max_u64(size_of(stored.item), size_of(row.item));
    const tc_err locked = store__txn_find(r, key, &lock, &b->op->wait_index);
    if (locked != TC_ENOTFOUND)
        return locked == TC_OK ? TC_ECONFLICT : locked;
    if (store__request_item_is_held(r->store, key))
        return TC_ECONFLICT;
    TC_TRY(add_row(b, key, row));
    note_accepted(b, key, item_bytes);
    return TC_OK;
}

/* ---- all rows */

static void prefetch_rows(const struct global_op *op, size_t first) {
    const Tercet__Pb__GroupApply *apply = op->req->apply;
    struct tc_buf version_key = {0};
    for (size_t i = first; i < apply->n_rows && i < first + PREFETCH_ROWS; i++) {
        const struct tc_slice key = proto_slice(apply->rows[i]->key);
        tc_buf_clear(&version_key);
        global_version_key(key, &version_key);
        store__read_prefetch(op->r, tc_buf_slice(&version_key));
        store__derive_prefetch(op->r, key);
    }
    tc_buf_deinit(&version_key);
}

/* Return true if the error only ends the batch, so that the rows before it are acknowledged. */
static bool ends_batch(const struct batch *b, tc_err err, size_t decided) {
    if (err == TC_EPENDING)
        return decided >= COLD_ROWS_MIN ||
               (decided > 0 && store__request_is_overdue(b->op->r->store));
    return (err == TC_ELIMIT || err == TC_ENOMEM) &&
           b->accepted_count + b->op->reply.n_deferred > 0;
}

static tc_err decide_rows(struct batch *b) {
    const Tercet__Pb__GroupApply *apply = b->op->req->apply;
    Tercet__Pb__GroupReply *reply = &b->op->reply;
    size_t i = 0;
    for (; i < apply->n_rows && b->read_bytes < PAXOS_BODY_BYTES_MAX; i++) {
        const size_t decided = i - reply->n_deferred;
        if (decided == STORE_GLOBAL_KEYS_MAX)
            break;
        const tc_err err = decide_row(b, apply->rows[i]);
        if (err == TC_EPENDING)
            prefetch_rows(b->op, i);
        if (err == TC_EMOVED || err == TC_ECONFLICT || err == TC_ETHROTTLED)
            reply->deferred[reply->n_deferred++] = (uint32_t)i;
        else if (ends_batch(b, err, decided))
            break;
        else
            TC_TRY(err);
    }
    for (; i < apply->n_rows; i++)
        reply->deferred[reply->n_deferred++] = (uint32_t)i;
    return TC_OK;
}

/* ---- admission */

/* A filling group has no clients to protect, so only an overloaded node slows it down. */
static tc_err admit_rows(const struct batch *b) {
    struct replica *r = b->op->r;
    const Tercet__Pb__GroupApply *apply = b->op->req->apply;
    bool only_deletes = true;
    for (size_t i = 0; i < apply->n_rows && only_deletes; i++)
        only_deletes = apply->rows[i]->item.len == 0;
    store__overload_set_provisioned(r, apply->promised, /* write= */ true);
    if (b->group.phase == GLOBAL_SERVING) {
        TC_TRY(store__admit_write(r, only_deletes));
    } else {
        TC_TRY(store__admit_room(r, only_deletes));
        if (!store__request_is_resumed(r->store) && !store__overload_admits(r))
            return TC_ETHROTTLED;
    }
    const bool outbox_full = store__derives(r) && index_schema_has_global(r->data.schema) &&
                             r->data.aux.outbox_count >= r->store->options.outbox_rows_max;
    return outbox_full ? TC_ETHROTTLED : TC_OK;
}

static void charge_rows(const struct batch *b) {
    struct replica *r = b->op->r;
    const uint64_t units = b->op->reply.write_units;
    if (b->group.phase != GLOBAL_SERVING) {
        r->request.use.write_mu += units * CAPACITY_UNIT_MU;
        r->request.demand.write_mu += units * CAPACITY_UNIT_MU; /* no reason to split */
        store__overload_charge(r, units * CAPACITY_UNIT_MU, /* write= */ true);
        return;
    }
    store__admit_charge_write(r, units * CAPACITY_WRITE_BYTES);
    for (size_t i = 0; i < b->accepted_count; i++)
        store__load_note_row(r, b->accepted[i], TC_OK);
}

tc_err store__global_apply(struct global_op *op) {
    struct store_counters *counters = &op->r->store->counters;
    const size_t count = op->req->apply->n_rows;
    struct batch b = {.op = op, .group = store__replication_newest(op->r)};
    store__outbox_settle(op->r);
    TC_TRY(admit_rows(&b));
    TC_TRY(store__txn_entry(op->r, &b.entry));
    b.entry.cause = ENTRY_BY_REPLICATION;
    b.entry.allow_violations = true;
    b.accepted = tc_arena_alloc(&op->memory, (count + 1) * sizeof *b.accepted);
    op->reply.deferred = tc_arena_alloc(&op->memory, (count + 1) * sizeof *op->reply.deferred);
    TC_ASSERT(b.accepted != NULL && op->reply.deferred != NULL);
    /* A row may lose to a floor or a write that is never committed. */
    op->wait_index = store__replication_pending_index(op->r);
    TC_TRY(decide_rows(&b));
    if (b.accepted_count > 0) {
        TC_TRY(store__txn_entry_propose_forced(&b.entry, &op->wait_index));
        charge_rows(&b);
    }
    counters->global_rows_taken += b.accepted_count;
    counters->global_rows_deferred += op->reply.n_deferred;
    counters->global_rows_ignored += count - b.accepted_count - op->reply.n_deferred;
    return TC_OK;
}
