#include "engine/store/global/sweep.h"

#include "base/minmax.h"
#include "engine/store/global/row.h"
#include "engine/store/group/group.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/span.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/derive.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/txn/txn.h"

enum {
    BATCH_ROWS_MAX = 1000,   /* visited for one entry */
    BATCH_BYTES = 256 << 10, /* a batch ends with the row that exceeds this */
    /* A row is visited about three times before the floor passes it. */
    WRITES_PER_BATCH = BATCH_ROWS_MAX / 4,
    STEP_BATCHES_MAX = 16,
    OUTBOX_ROWS_MAX = 10000, /* a purge waits while the global indexes are this far behind */
};

/* The deletions of one entry. */
struct batch {
    struct replica *r;
    const struct global_group *row;
    struct txn_entry entry;
    struct tc_buf last; /* the last key that was dealt with */
    size_t visited;
    size_t deleted;
    size_t bytes;
};

/* Move past a row, and return true if the batch has room for another one. */
static bool pass_row(struct batch *b, struct tc_slice key) {
    tc_buf_clear(&b->last);
    tc_buf_append_slice(&b->last, key);
    return ++b->visited < BATCH_ROWS_MAX && b->bytes < BATCH_BYTES &&
           b->entry.count + 2 + INDEX_MUTATIONS_MAX <= ENTRY_MUTATIONS_MAX;
}

/* ---- items */

/* The item's version row stays until the second stage. No exchange can take it for a tombstone,
 * because the group sends nothing before a sweep has set the phase FILLING. */
static tc_err purge_item(struct batch *b, struct tc_slice key) {
    struct txn_entry *e = &b->entry;
    struct global_version version;
    struct tc_buf message = {0};
    TC_TRY(store__replication_read_version(b->r, key, &version, &e->seen_index));
    if (!global_purge_deletes(b->row, version))
        return TC_OK;
    key = tc_arena_dup(&b->r->store->scratch, key);
    if (key.data == NULL)
        return TC_ENOMEM;
    tc_err err = store__txn_entry_item(e, key, TC_SLICE_EMPTY, /* updated= */ false,
                                       /* forced= */ true, &message);
    tc_buf_deinit(&message);
    TC_TRY(err);
    b->deleted++;
    b->bytes += e->item_bytes + e->old_bytes;
    return TC_OK;
}

static tc_err visit_items(struct batch *b, struct lsm_cursor *c, struct tc_slice after) {
    struct store_span span = {.after = after};
    if (b->r->data.aux.outbox_count > OUTBOX_ROWS_MAX)
        return TC_EBUSY;
    b->entry.cause = ENTRY_BY_REPLICATION;
    tc_err err = store__span_first(&span, c);
    while (err == TC_OK && (err = purge_item(b, tc_buf_slice(&c->key))) == TC_OK &&
           pass_row(b, tc_buf_slice(&c->key)))
        err = store__span_next(&span, c);
    store__span_deinit(&span);
    return err;
}

/* ---- version rows */

static tc_err collect_version(struct batch *b, struct lsm_cursor *c) {
    struct store_overlay_hit pending;
    struct global_version version;
    struct tc_slice key, value;
    if (!global_version_item_key(tc_buf_slice(&c->key), &key))
        return TC_EEND;
    TC_TRY(lsm_cursor_value(c, &value));
    TC_TRY(global_version_decode(value, &version));
    if (!global_version_is_obsolete(b->row, version) ||
        store_overlay_get(&b->r->data.overlay, tc_buf_slice(&c->key), &pending))
        return TC_OK;
    TC_TRY(store__txn_entry_version(&b->entry, key, (struct global_version){0}));
    b->deleted++;
    b->bytes += c->key.len;
    return TC_OK;
}

static tc_err visit_versions(struct batch *b, struct lsm_cursor *c, struct tc_slice after) {
    struct tc_buf first = {0};
    global_version_key(TC_SLICE_EMPTY, &first);
    tc_err err = lsm_cursor_seek(c, BTREE_GT, after.len ? after : tc_buf_slice(&first));
    tc_buf_deinit(&first);
    while (err == TC_OK && (err = collect_version(b, c)) == TC_OK &&
           pass_row(b, tc_buf_slice(&c->key)))
        err = lsm_cursor_next(c);
    return err;
}

/* ---- steps */

static tc_err propose_batch(struct batch *b, bool ends_stage) {
    struct replica_sweep *w = &b->r->global.sweep;
    struct store_counters *counters = &b->r->store->counters;
    if (b->entry.count > 0)
        TC_TRY(store__txn_entry_propose(&b->entry, &w->proposed_index));
    if (w->stage == SWEEP_ITEMS)
        counters->global_items_purged += b->deleted;
    else
        counters->global_versions_deleted += b->deleted;
    if (ends_stage) {
        w->stage = w->stage == SWEEP_ITEMS ? SWEEP_VERSIONS : SWEEP_DONE;
        tc_buf_deinit(&w->after);
    } else if (b->visited > 0) {
        tc_buf_clear(&w->after);
        tc_buf_append_slice(&w->after, tc_buf_slice(&b->last));
    }
    return TC_OK;
}

/* Whatever stops the batch, the deletions that it has collected are proposed. */
static tc_err run_batch(const struct store_attempt *attempt, const struct global_group *row) {
    struct replica *r = attempt->r;
    const struct replica_sweep *w = &r->global.sweep;
    struct batch b = {.r = r, .row = row};
    struct lsm_cursor c;
    TC_TRY(store__txn_entry(r, &b.entry));
    lsm_cursor_init(&c, r->tree);
    tc_err stop = w->stage == SWEEP_ITEMS ? visit_items(&b, &c, tc_buf_slice(&w->after))
                                          : visit_versions(&b, &c, tc_buf_slice(&w->after));
    lsm_cursor_deinit(&c);
    store__replica_note_read(r, stop);
    tc_err err = propose_batch(&b, stop == TC_EEND);
    if (err == TC_OK && b.visited > 0)
        store__task_progress(attempt);
    tc_buf_deinit(&b.last);
    return err != TC_OK || stop == TC_EEND ? err : stop;
}

/* After a failure, the next step continues. */
static void take_step(struct replica *r, struct global_group row) {
    struct replica_sweep *w = &r->global.sweep;
    uint64_t batches = min_u64(1 + w->written / WRITES_PER_BATCH, STEP_BATCHES_MAX);
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_GLOBAL);
    tc_err err = TC_OK;
    w->written = 0;
    for (; batches > 0 && err == TC_OK && w->stage != SWEEP_DONE; batches--)
        err = run_batch(&attempt, &row);
    (void)store__task_end(&attempt);
    if (err == TC_OK && w->stage == SWEEP_DONE && row.phase == GLOBAL_PURGING) {
        row.phase = GLOBAL_FILLING;
        TC_IGNORE(store__global_row_write(r, row, &w->proposed_index));
    }
}

/* A higher floor does not restart a sweep, which might otherwise never reach the last keys. */
static void follow_row(struct replica *r, const struct global_group *row) {
    struct replica_sweep *w = &r->global.sweep;
    if (w->epoch == row->epoch && w->phase == row->phase &&
        (w->stage != SWEEP_DONE || w->floor_ns == row->floor_ns))
        return;
    store__sweep_reset(r);
    w->epoch = row->epoch;
    w->phase = row->phase;
    w->floor_ns = row->floor_ns;
    w->stage = row->phase == GLOBAL_PURGING ? SWEEP_ITEMS : SWEEP_VERSIONS;
}

void store__sweep_tick(struct replica *r, uint64_t now_ns) {
    const struct replica_sweep *w = &r->global.sweep;
    if (r->group.replication.row.epoch == 0 || !store__group_leads(r) ||
        r->status.seal_index != 0 || store__replication_pending_index(r) != 0)
        return;
    const struct global_group row = store__replication_applied(r);
    follow_row(r, &row);
    if (w->stage == SWEEP_DONE && row.phase != GLOBAL_PURGING)
        return;
    store__schedule_touch(r, now_ns);
    if (w->proposed_index <= r->data.applied.index && !store__task_waits(r, STORE_TASK_GLOBAL) &&
        store__admit_room(r, /* deletes= */ true) == TC_OK)
        take_step(r, row);
}

void store__sweep_reset(struct replica *r) {
    tc_buf_deinit(&r->global.sweep.after);
    r->global.sweep = (struct replica_sweep){0};
}

void store__sweep_applied(struct replica *r, const struct entry_mutation *m) {
    if (r->global.sweep.stage != SWEEP_DONE && m->op == ENTRY_PUT &&
        index_key_kind(m->key) == INDEX_KIND_VERSION)
        r->global.sweep.written++;
}
