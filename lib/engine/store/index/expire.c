#include "engine/store/index/expire.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "core/index/index_aux.h"
#include "engine/store/cluster/clock.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/replication.h"
#include "engine/store/index/rows.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/overlay.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/schema.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/derive.h"
#include "engine/store/request/leader_write.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/schedule/turns.h"
#include "engine/store/txn/txn.h"

enum {
    TOMBSTONE_BATCH = 128,
    TOMBSTONES_PENDING_MAX = 8 * TOMBSTONE_BATCH,
    /* A group drops tombstones at a rate that would clear them this often per retention period. */
    TOMBSTONE_TURNOVER = 4,
    ROWS_PER_S_MIN = 2500,
    CATCH_UP_MS = 200,      /* several batches may become due between two upkeeps */
    ROWS_PER_TOMBSTONE = 2, /* with its expiry row */
    DELETIONS_MAX = ROWS_PER_TOMBSTONE * TOMBSTONE_BATCH,
};

static_assert((size_t)DELETIONS_MAX <= ENTRY_MUTATIONS_MAX &&
                  BTREE_KEY_BYTES_MAX * DELETIONS_MAX <= PAXOS_BODY_BYTES_MAX / 4 * 3,
              "a batch of deletions and its framing fit in one entry");

/* ---- deleting many rows with one entry */

struct deletions {
    struct tc_buf keys;
    size_t ends[DELETIONS_MAX];
    size_t count;
};

static void add_deletion(struct deletions *d, struct tc_slice key) {
    TC_ASSERT(d->count < DELETIONS_MAX);
    tc_buf_append_slice(&d->keys, key);
    d->ends[d->count++] = d->keys.len;
}

static tc_err propose_deletes(struct replica *r, const struct entry_mutation *m, size_t count,
                              uint64_t hlc_ns) {
    uint64_t index = 0;
    return store__leader_write(r, m, count, hlc_ns, /* if_room= */ false, &index);
}

static tc_err delete_rows(struct replica *r, const struct deletions *d) {
    struct entry_mutation m[DELETIONS_MAX];
    for (size_t i = 0, at = 0; i < d->count; at = d->ends[i++])
        m[i] = (struct entry_mutation){.op = ENTRY_DELETE,
                                       .key = tc_slice(d->keys.data + at, d->ends[i] - at)};
    return d->count > 0 ? propose_deletes(r, m, d->count, store__hybrid_time_next(r)) : TC_OK;
}

/* ---- one row */

/* Delete the item and all its derived rows, including the expiry row. */
static tc_err delete_item(struct replica *r, struct store_derivation *d, struct store_versioning *v,
                          struct tc_slice key, struct tc_slice item) {
    struct entry_mutation m[2 + INDEX_MUTATIONS_MAX];
    struct tc_buf message = {0};
    uint64_t hlc_ns = store__hybrid_time_next(r);
    tc_err err = store__derive(r, d, /* updated= */ false, item, TC_SLICE_EMPTY, hlc_ns, &message);
    tc_buf_deinit(&message);
    TC_TRY(err);
    m[0] = (struct entry_mutation){.op = ENTRY_DELETE, .key = key};
    memcpy(&m[1], d->derived.mutations, d->derived.count * sizeof m[0]);
    const struct global_group row = store__replication_newest(r);
    TC_TRY(store__versioning_decide(r, &m[0], item, global_expiry_time_ns(&row, hlc_ns), v));
    m[1 + d->derived.count] = v->mutation;
    const struct store_change_list changes = store__capture_begin(r);
    const struct entry_change change = {
        .cause = TC_MUTANT("stream-ttl-without-cause") ? ENTRY_BY_CLIENT : ENTRY_BY_TTL,
        .old_image = item,
        .mutation = m[0]};
    uint64_t index = 0;
    store__capture_change(&changes, change);
    TC_TRY(store__leader_write_changes(r, m, 1 + d->derived.count + v->count, &changes, hlc_ns,
                                       &index));
    r->store->counters.expired++;
    return TC_OK;
}

/* Drop an old tombstone and its expiry row. If the index row has changed since, only the expiry
 * row is dropped. */
static tc_err drop_tombstone(struct replica *r, struct tc_slice row_key, struct tc_slice key,
                             struct deletions *d) {
    struct tc_slice row = TC_SLICE_EMPTY, value = TC_SLICE_EMPTY;
    uint64_t gone = 0, version = 0, pending = 0;
    TC_TRY(store__read_latest(r, row_key, &value, &pending));
    bool known = store__tombstone_decode(value, &gone) == TC_OK;
    TC_TRY(store__read_latest(r, key, &row, &pending));
    bool same = known && row.len > 0 && index_version_is_tombstone(row) &&
                index_version_take(row, &version) && version == gone;
    add_deletion(d, row_key);
    if (same)
        add_deletion(d, key);
    return TC_OK;
}

/* With `keeps`, return TC_EEND instead of deleting the item. */
static tc_err expire_item(struct replica *r, struct tc_slice row_key, struct tc_slice key,
                          uint64_t seconds, bool keeps) {
    struct store_versioning versioning = {0};
    struct store_derivation *d = NULL;
    struct tc_slice item = TC_SLICE_EMPTY;
    uint64_t at_s = 0, pending = 0;
    tc_arena_reset(&r->store->scratch);
    if (store__txn_is_locked(r, key))
        return TC_OK; /* a later batch retries */
    TC_TRY(store__capture_load(r));
    TC_TRY(store__versioning_read(r, key, &versioning));
    TC_TRY(store__derive_read(r, key, &d));
    TC_TRY(store__read_latest(r, key, &item, &pending));
    bool due = index_expiry_of(r->data.schema, item, &at_s) && at_s == seconds;
    if (d && due)
        return keeps ? TC_EEND : delete_item(r, d, &versioning, key, item);
    struct entry_mutation m = {.op = ENTRY_DELETE, .key = row_key};
    return propose_deletes(r, &m, 1, store__hybrid_time_next(r));
}

/* The regions of a global table must agree on the time, so its clock cannot be shifted. */
static int64_t clock_offset_s(const struct replica *r) {
    if (!store__derives(r) || r->data.schema->test_timing.ttl_offset_s == 0 ||
        !store__replication_is_loaded(r) || store__replication_newest(r).phase != GLOBAL_REGIONAL)
        return 0;
    return r->data.schema->test_timing.ttl_offset_s;
}

static struct index_due_times due_times(const struct replica *r) {
    return index_due_times(clock_offset_s(r), store__wall_ns(r->store) / STORE_SECOND_NS);
}

/* Delay the next batch, for longer after a rejection. */
static void pause_expiry(struct replica *r, uint64_t now_ns, tc_err err) {
    const uint64_t usual_ms = clock_offset_s(r) == 0 ? STORE_EXPIRE_PAUSE_MS : 0;
    uint64_t pause_ms = err == TC_OK || err == TC_EPENDING ? usual_ms : STORE_EXPIRE_REFUSED_MS;
    r->index.expire.retry_ns = now_ns + pause_ms * STORE_MS_NS;
    store__schedule_touch(r, now_ns);
}

/* ---- a batch */

struct batch {
    struct replica *r;
    uint64_t from_s;  /* earlier rows are too old to expire */
    uint64_t limit_s; /* later rows are not due; in a global table, it lags behind the clock */
    uint64_t next_s;  /* time of the first row that is not due; UINT64_MAX: none */
    size_t looked;
    size_t pending; /* tombstones of earlier batches, which do not count as looked at */
    bool more;      /* rows remain, or their deletion is pending */
    bool progressed;
    struct deletions *tombstones; /* NULL: expire items */
    bool keeps;                   /* end at the first expired item, and keep it */
};

static tc_err visit_tombstone(struct batch *b, struct tc_slice row_key, struct tc_slice key) {
    if (store_overlay_deletes(&b->r->data.overlay, row_key))
        return ++b->pending < TOMBSTONES_PENDING_MAX ? TC_OK : TC_EEND;
    if (b->looked++ == TOMBSTONE_BATCH)
        return TC_EEND;
    TC_TRY(drop_tombstone(b->r, row_key, key, b->tombstones));
    b->progressed = true;
    return TC_OK;
}

static tc_err visit_item(struct batch *b, struct tc_slice row_key, struct tc_slice key,
                         uint64_t seconds) {
    if (b->looked++ == STORE_EXPIRE_BATCH)
        return TC_EEND;
    if (store_overlay_deletes(&b->r->data.overlay, row_key))
        return TC_OK; /* its deletion is already pending */
    tc_err err = expire_item(b->r, row_key, key, seconds, b->keeps);
    b->progressed = b->progressed || store_overlay_deletes(&b->r->data.overlay, row_key);
    return err;
}

/* Process the row under the cursor. Returns TC_EEND at the end of the batch. */
static tc_err expire_row(struct batch *b, const struct lsm_cursor *c) {
    struct tc_slice row_key = tc_buf_slice(&c->key), key;
    uint64_t seconds = 0;
    if (index_key_kind(row_key) != INDEX_KIND_EXPIRY)
        return TC_EEND;
    if (index_expiry_key_decode(row_key, &seconds, &key) != TC_OK)
        return TC_OK; /* unknown layout: keep the row */
    if (seconds > b->limit_s) {
        b->next_s = seconds;
        return TC_EEND;
    }
    b->more = true;
    tc_err err =
        b->tombstones ? visit_tombstone(b, row_key, key) : visit_item(b, row_key, key, seconds);
    return err == TC_EPENDING ? TC_OK : err; /* go on, so that the reads run side by side */
}

static tc_err visit_rows(struct batch *b) {
    struct lsm_cursor c;
    struct tc_buf from = {0};
    index_expiry_key(b->from_s, TC_SLICE_EMPTY, &from);
    lsm_cursor_init(&c, b->r->tree);
    tc_err err = lsm_cursor_seek(&c, BTREE_GE, tc_buf_slice(&from));
    while (err == TC_OK) {
        err = expire_row(b, &c);
        if (err == TC_OK)
            err = lsm_cursor_next(&c);
    }
    lsm_cursor_deinit(&c);
    tc_buf_deinit(&from);
    return err == TC_EEND ? TC_OK : err;
}

static tc_err expire_batch(struct batch *b) {
    if (store__task_waits(b->r, STORE_TASK_EXPIRE))
        return TC_EPENDING;
    struct store_attempt attempt = store__task_begin(b->r, STORE_TASK_EXPIRE);
    tc_err err = visit_rows(b);
    if (b->progressed)
        store__task_progress(&attempt);
    (void)store__task_end(&attempt);
    return err;
}

tc_err store__expire_find_due(struct replica *r, bool *ret_due) {
    const struct index_due_times due = due_times(r);
    struct batch b = {.r = r, .from_s = due.from_s, .limit_s = due.to_s, .keeps = true};
    tc_err err = store__derives(r) && r->data.schema->ttl.len > 0 ? visit_rows(&b) : TC_OK;
    *ret_due = b.more;
    return err;
}

/* ---- deleting expiry rows after TTL was disabled */

struct sweep {
    struct deletions rows;
    bool more; /* rows remain, or their deletion is pending */
};

/* Collect one batch of expiry rows, starting at the first. */
static tc_err collect_expiry_rows(struct replica *r, struct sweep *w) {
    struct lsm_cursor c;
    struct tc_buf from = {0};
    index_expiry_key(0, TC_SLICE_EMPTY, &from);
    lsm_cursor_init(&c, r->tree);
    tc_err err = lsm_cursor_seek(&c, BTREE_GE, tc_buf_slice(&from));
    while (err == TC_OK && index_key_kind(tc_buf_slice(&c.key)) == INDEX_KIND_EXPIRY) {
        w->more = true;
        if (w->rows.count == STORE_EXPIRE_BATCH)
            break;
        if (!store_overlay_deletes(&r->data.overlay, tc_buf_slice(&c.key)))
            add_deletion(&w->rows, tc_buf_slice(&c.key));
        err = lsm_cursor_next(&c);
    }
    lsm_cursor_deinit(&c);
    tc_buf_deinit(&from);
    return err == TC_EEND ? TC_OK : err;
}

static tc_err delete_expiry_rows(struct replica *r, bool *ret_more) {
    struct sweep w = {0};
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_EXPIRE);
    tc_err err = collect_expiry_rows(r, &w);
    (void)store__task_end(&attempt);
    if (err == TC_OK)
        err = delete_rows(r, &w.rows);
    tc_buf_deinit(&w.rows.keys);
    *ret_more = w.more;
    return err;
}

static bool may_sweep(const struct replica *r, uint64_t now_ns) {
    return store__derives(r) && r->data.schema->ttl.len == 0 &&
           now_ns >= r->index.expire.retry_ns && r->index.expire.next_s != UINT64_MAX &&
           store__group_leads(r);
}

/* A write that was evaluated earlier may add another row. Applying it lowers next_s again. */
static void tick_sweep(struct replica *r, uint64_t now_ns) {
    bool more = false;
    tc_err err = r->data.aux.count > 0 ? store__admit_write(r, /* deletes= */ true) : TC_OK;
    if (err == TC_OK && r->data.aux.count > 0)
        err = delete_expiry_rows(r, &more);
    if (err == TC_OK && !more) {
        r->index.expire.next_s = UINT64_MAX;
        return;
    }
    pause_expiry(r, now_ns, err);
}

/* ---- scheduling */

/* Return the second up to which the leader deletes items, or 0 if it deletes none. */
static uint64_t expiry_limit_s(const struct replica *r) {
    if (!store__replication_is_loaded(r) || r->data.schema->test_timing.ttl_paused)
        return 0;
    const struct global_group row = store__replication_newest(r);
    return global_expiry_limit_ns(&row, due_times(r).to_s * STORE_SECOND_NS) / STORE_SECOND_NS;
}

static bool may_expire(struct replica *r, uint64_t now_ns) {
    if (!store__derives(r) || r->data.schema->ttl.len == 0 || now_ns < r->index.expire.retry_ns ||
        !store__clock_known(r->store) || !store__group_leads(r))
        return false;
    const uint64_t limit_s = expiry_limit_s(r);
    return limit_s > 0 && r->index.expire.next_s <= limit_s;
}

static bool keeps_tombstones(const struct replica *r) {
    return r->tree != NULL && r->state == REPLICA_OK && r->data.schema != NULL &&
           r->data.schema->kind == INDEX_GLOBAL;
}

/* Followers do this too, because leaders may change more often than tombstones expire. */
static void age_tombstones(struct replica *r, uint64_t now_ns) {
    struct replica_expire *e = &r->index.expire;
    if (e->mark_ns != 0 && now_ns < e->mark_ns + r->store->options.tombstone_ms * STORE_MS_NS)
        return;
    e->old_s = e->mark_s;
    e->mark_ns = now_ns;
    e->mark_s = r->group.time.hlc_ns / STORE_SECOND_NS;
    if (!store__group_leads(r))
        return;
    /* If a wrong clock pushed the log's time ahead, that time barely advances. Start a new
     * second so that later tombstones can be distinguished from earlier ones. A small lead is
     * normal and must not grow: the table's groups adopt this time, and restores rely on theirs. */
    if (r->group.time.hlc_ns > store__wall_ns(r->store) + STORE_SECOND_NS)
        store__hybrid_time_advance(r, (e->mark_s + 1) * STORE_SECOND_NS);
}

static bool may_drop_tombstones(const struct replica *r, uint64_t now_ns) {
    return keeps_tombstones(r) && r->index.expire.next_s < r->index.expire.old_s &&
           now_ns >= r->index.expire.retry_ns && store__group_leads(r);
}

/* Throttling does not apply: an index at its throughput limit has the most tombstones to drop. */
static tc_err drop_tombstones(struct batch *b) {
    TC_TRY(store__admit_room(b->r, /* deletes= */ true));
    const tc_err err = expire_batch(b);
    if (err == TC_OK || err == TC_EPENDING)
        TC_TRY(delete_rows(b->r, b->tombstones));
    return err;
}

/* The rate grows with the number of tombstones, so it keeps up with the writes without bursts. */
static void pace_tombstones(struct replica *r, uint64_t now_ns, size_t deleted_rows) {
    const uint64_t period_ns = r->store->options.tombstone_ms * STORE_MS_NS / TOMBSTONE_TURNOVER;
    const uint64_t row_ns =
        min_u64(period_ns / (r->data.aux.count + 1), STORE_SECOND_NS / ROWS_PER_S_MIN);
    const uint64_t late_ns =
        min_u64(now_ns - r->index.expire.retry_ns, (uint64_t)CATCH_UP_MS * STORE_MS_NS);
    r->index.expire.retry_ns = now_ns - late_ns + deleted_rows * row_ns;
    store__schedule_touch(r, now_ns);
}

/* Returns true if it proposed a batch, so that the next one may be due already. */
static bool tick_tombstones(struct replica *r, uint64_t now_ns) {
    struct deletions rows = {0};
    struct batch b = {.r = r, .next_s = UINT64_MAX, .tombstones = &rows};
    tc_err err = TC_OK;
    if (r->data.aux.count > 0) {
        b.limit_s = r->index.expire.old_s - 1;
        b.from_s = index_due_times(/* ttl_offset_s= */ 0, b.limit_s).from_s;
        err = drop_tombstones(&b);
    }
    tc_buf_deinit(&rows.keys);
    if (err == TC_OK && !b.more)
        r->index.expire.next_s = b.next_s;
    else if (err == TC_OK || err == TC_EPENDING || err == TC_EBUSY)
        pace_tombstones(r, now_ns, rows.count);
    else
        pause_expiry(r, now_ns, err);
    return err == TC_OK && b.progressed;
}

static void tick_items(struct replica *r, uint64_t now_ns) {
    struct batch b = {
        .r = r, .from_s = due_times(r).from_s, .limit_s = expiry_limit_s(r), .next_s = UINT64_MAX};
    tc_err err = store__admit_write(r, /* deletes= */ true);
    if (err == TC_OK)
        err = expire_batch(&b);
    if (err == TC_OK && !b.more)
        r->index.expire.next_s = b.next_s;
    else
        pause_expiry(r, now_ns, err);
}

static void run_batches(struct store_turn *turn) {
    struct replica *r = turn->r;
    const uint64_t now_ns = store__now_ns(r->store);
    if (r->data.schema_reloaded)
        return; /* the next tick starts over */
    if (may_drop_tombstones(r, now_ns) && tick_tombstones(r, now_ns))
        store__chore_queue(r, STORE_CHORE_EXPIRE, run_batches);
    if (may_sweep(r, now_ns))
        tick_sweep(r, now_ns);
    if (may_expire(r, now_ns))
        tick_items(r, now_ns);
}

void store__expire_tick(struct replica *r, uint64_t now_ns) {
    if (r->data.schema_reloaded)
        store__expire_reset(r);
    r->data.schema_reloaded = false;
    store__hybrid_time_persist(r, now_ns);
    if (keeps_tombstones(r))
        age_tombstones(r, now_ns);
    if (may_drop_tombstones(r, now_ns) || may_sweep(r, now_ns) || may_expire(r, now_ns))
        store__chore_queue(r, STORE_CHORE_EXPIRE, run_batches);
    else if (r->store->options.expiry_delay_ms > 0 && now_ns < r->index.expire.retry_ns)
        store__schedule_keep_active(r, now_ns); /* the delay ends on time, not at the next sweep */
}

void store__expire_resume(struct replica *r) {
    if ((store__aux_is_global(r) || clock_offset_s(r) != 0) && store__group_leads(r))
        store__chore_queue(r, STORE_CHORE_EXPIRE, run_batches);
}

/* A test that writes an item with an old timestamp expects to read it back. */
static void delay_if_due(struct replica *r, uint64_t seconds) {
    const uint64_t delay_ns = r->store->options.expiry_delay_ms * STORE_MS_NS;
    if (delay_ns == 0 || !store__derives(r))
        return;
    const struct index_due_times due = due_times(r);
    if (seconds >= due.from_s && seconds <= due.to_s)
        r->index.expire.retry_ns = store__now_ns(r->store) + delay_ns;
}

void store__expire_applied(struct replica *r, const struct entry_mutation *m) {
    struct tc_slice key;
    uint64_t seconds = 0;
    if (m->op == ENTRY_DELETE)
        store__expire_resume(r);
    if (m->op == ENTRY_PUT && index_key_kind(m->key) == INDEX_KIND_EXPIRY &&
        index_expiry_key_decode(m->key, &seconds, &key) == TC_OK) {
        struct replica_expire *e = &r->index.expire;
        e->next_s = min_u64(e->next_s, seconds);
        /* A former leader's hybrid time may have been ahead of the log's. */
        e->mark_s = min_u64(e->mark_s, seconds);
        e->old_s = min_u64(e->old_s, seconds);
        delay_if_due(r, seconds);
    }
}
