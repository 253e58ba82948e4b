#include "engine/store/index/backfill.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "core/index/index_aux.h"
#include "core/index/index_derive.h"
#include "engine/store/group/group.h"
#include "engine/store/index/delivery.h"
#include "engine/store/index/outbox.h"
#include "engine/store/replica/overlay.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/schema.h"
#include "engine/store/replica/span.h"
#include "engine/store/schedule/turns.h"

enum {
    STORE_BACKFILL_EXPIRY = 0, /* id of the TTL task; all other ids are index ids */
};

/* Return the first unfinished task, or NULL. */
static struct backfill_task *backfill_current(struct store_outbox *o);
/* Propose the barrier: an entry that rewrites the progress row unchanged. Once it is applied, so
 * are all earlier writes. Sets barrier_index.
 *   Errors   those of store__outbox_propose */
static TC_MUST_USE tc_err propose_barrier(struct store_outbox *o, const struct backfill_task *t);
/* Move the task to backfill.next. Progress is saved every STORE_BACKFILL_SAVE_BATCHES batches
 * and at the end. */
static void backfill_advance(struct store_outbox *o, struct backfill_task *t);
/* Move the task to backfill.next, and propose `mutations` together with the progress row. The
 * array needs room for one more element.
 *   Errors   those of store__outbox_propose; the task advances even then */
static TC_MUST_USE tc_err backfill_advance_with(struct store_outbox *o, struct backfill_task *t,
                                                struct entry_mutation *mutations, size_t count);

/* Process the next batch. Afterwards it is either in flight (backfill.out) or complete.
 *   Errors   TC_ECORRUPT, TC_EIO: an item or its page is unreadable
 *            TC_EPENDING: not even the first item is in memory
 *            TC_EUNAVAILABLE: no file descriptor is free */
static TC_MUST_USE tc_err backfill_step(struct store_outbox *o, struct backfill_task *t);

/* Propose the barrier if necessary, and return true once it is applied. */
static bool barrier_is_applied(struct store_outbox *o, const struct backfill_task *t) {
    struct store_backfill *b = &o->backfill;
    if (TC_MUTANT("backfill-before-apply") &&
        o->r->group.time.last_write_ns > 0) /* start before pending writes are applied */
        return true;
    if (b->barrier_index == 0 && propose_barrier(o, t) != TC_OK)
        return false;
    return o->r->data.applied.index >= b->barrier_index;
}

static void pause_backfill(struct store_outbox *o) {
    struct store_backfill *b = &o->backfill;
    uint64_t now_ns = store__now_ns(o->r->store), took_ns = now_ns - b->began_ns;
    uint64_t least_ns = STORE_BACKFILL_PAUSE_MIN_MS * STORE_MS_NS;
    b->wait_ns = now_ns + (took_ns > least_ns ? took_ns : least_ns);
}

/* Clients may read an index as soon as its backfill is done, so first let its followers catch
 * up. Completion is saved only afterwards, because a new leader would report it immediately. */
static uint64_t settle_ns(const struct backfill_task *t) {
    bool has_rows = t->id != STORE_BACKFILL_EXPIRY && t->items > 0;
    return has_rows ? STORE_BACKFILL_SETTLE_MS * STORE_MS_NS : 0;
}

static void run_turn(struct store_turn *turn);

static uint64_t serve_backfill(struct store_outbox *o, uint64_t now_ns, bool has_turn) {
    struct store_backfill *b = &o->backfill;
    struct backfill_task *t = backfill_current(o);
    uint64_t again_ns = now_ns + STORE_OUTBOX_AGAIN_MS * STORE_MS_NS;
    if (t && t->end_index > 0 && o->r->data.applied.index >= t->end_index) {
        t->done = true;
        t = backfill_current(o);
    }
    if (t == NULL || b->out)
        return UINT64_MAX;
    if (t->settled_ns > now_ns)
        return t->settled_ns;
    if (b->wait_ns > now_ns)
        return b->wait_ns;
    if (t->end_index > 0 || store__task_waits(o->r, STORE_TASK_BACKFILL) ||
        !store__delivery_may_start(o->r->store) || store__group_may_read(o->r) != TC_OK ||
        !barrier_is_applied(o, t))
        return again_ns;
    if (!has_turn) {
        store__chore_queue(o->r, STORE_CHORE_BACKFILL, run_turn);
        return again_ns;
    }
    b->began_ns = now_ns;
    struct store_attempt attempt = store__task_begin(o->r, STORE_TASK_BACKFILL);
    tc_err err = backfill_step(o, t);
    if (err == TC_OK)
        store__task_progress(&attempt);
    (void)store__task_end(&attempt);
    if (err == TC_EPENDING || err == TC_EUNAVAILABLE)
        return again_ns;
    if (err != TC_OK) {
        store__replica_read_failed(o->r, err, "an item or its page is damaged");
        return UINT64_MAX;
    }
    if (b->out)
        return UINT64_MAX;
    pause_backfill(o);
    return b->wait_ns;
}

static void run_turn(struct store_turn *turn) {
    struct store *s = turn->r->store;
    struct store_outbox *o = turn->r->index.outbox;
    if (o == NULL || !store__outbox_is_current(o))
        return;
    const uint64_t next_ns = serve_backfill(o, store__now_ns(s), /* has_turn= */ true);
    s->index.outbox_ns = store__min_ns(s->index.outbox_ns, next_ns);
}

uint64_t store__backfill_serve(struct store_outbox *o, uint64_t now_ns) {
    return serve_backfill(o, now_ns, /* has_turn= */ false);
}

void store__backfill_delivered(struct replica *r, const struct delivery *d) {
    struct store_outbox *o = r->index.outbox;
    if (o == NULL || o->backfill.out != d)
        return;
    struct store_backfill *b = &o->backfill;
    struct backfill_task *t = backfill_current(o);
    struct store *s = r->store;
    b->out = NULL;
    TC_ASSERT(t != NULL);
    s->counters.index_rows_sent += d->row_count;
    b->rejections = d->owners[0].failed ? b->rejections + 1 : 0;
    if (d->owners[0].failed &&
        !TC_MUTANT("backfill-ignores-rejection")) { /* mutant: continue anyway */
        s->counters.index_refused++;
        b->wait_ns = store__now_ns(s) + store__outbox_backoff_ns(s, b->rejections - 1);
    } else {
        backfill_advance(o, t);
        pause_backfill(o);
    }
    store__outbox_wake(s);
}

/* ---- tasks, and their progress in rows of kind 0x13 */

static void load_progress(const struct replica *r, struct backfill_task *t) {
    struct tc_buf key = {0};
    struct tc_slice value;
    struct index_backfill b;
    index_backfill_key(t->id, &key);
    bool known = lsm_get(r->tree, tc_buf_slice(&key), &value) == TC_OK &&
                 index_backfill_decode(value, &b) == TC_OK && b.tag == t->tag;
    if (known) {
        t->done = b.done;
        t->items = b.items;
        tc_buf_append_slice(&t->after, b.after);
        if (!b.done)
            TC_PROBE("index: a backfill goes on where another leader or group stopped");
    }
    tc_buf_deinit(&key);
}

static void add_task(struct store_outbox *o, uint8_t id, uint64_t tag) {
    struct store_backfill *b = &o->backfill;
    struct backfill_task *t = &b->tasks[b->task_count++];
    *t = (struct backfill_task){.id = id, .tag = tag};
    load_progress(o->r, t);
}

/* Earlier releases ignored TTL values with a fraction, so their backfills are incomplete.
 * Setting the top bit of the tag invalidates their progress rows. */
static uint64_t expiry_tag(const struct index_schema *schema) {
    return schema->ttl_tag | UINT64_C(1) << 63;
}

void store__backfill_begin(struct store_outbox *o) {
    const struct index_schema *schema = o->r->data.schema;
    if (schema->ttl.len > 0)
        add_task(o, STORE_BACKFILL_EXPIRY, expiry_tag(schema));
    for (size_t i = 0; i < schema->def_count; i++)
        if (schema->defs[i].global)
            add_task(o, schema->defs[i].id, schema->defs[i].table_id);
}

void store__backfill_end(struct store_outbox *o) {
    struct store_backfill *b = &o->backfill;
    for (size_t i = 0; i < b->task_count; i++)
        tc_buf_deinit(&b->tasks[i].after);
    tc_buf_deinit(&b->next);
    *b = (struct store_backfill){0}; /* the result of a batch in flight will be ignored */
}

/* ---- queries */

static size_t first_open(const struct store_backfill *b) {
    size_t i = 0;
    while (i < b->task_count && b->tasks[i].done)
        i++;
    return i;
}

static struct backfill_task *backfill_current(struct store_outbox *o) {
    size_t i = first_open(&o->backfill);
    return i < o->backfill.task_count ? &o->backfill.tasks[i] : NULL;
}

bool store__backfill_busy(const struct store_outbox *o) {
    return first_open(&o->backfill) < o->backfill.task_count;
}

bool store__backfill_awaits_barrier(const struct store_outbox *o) {
    const struct store_backfill *b = &o->backfill;
    bool open = false;
    for (size_t i = 0; i < b->task_count; i++)
        open = open || (b->tasks[i].id != STORE_BACKFILL_EXPIRY && !b->tasks[i].done);
    if (TC_MUTANT("backfill-before-apply") || TC_MUTANT("outbox-sends-before-barrier"))
        return false;
    open = open && (b->barrier_index == 0 || o->r->data.applied.index < b->barrier_index);
    if (open)
        TC_PROBE("index: the outbox waited for the mark of a backfill");
    return open;
}

uint64_t store__backfill_done_bits(const struct store_outbox *o) {
    uint64_t bits = o->backfill.task_count;
    for (size_t i = 0; i < o->backfill.task_count; i++)
        bits = bits << 1 | o->backfill.tasks[i].done;
    return bits;
}

/* ---- progress */

static struct entry_mutation encode_progress(const struct backfill_task *t, bool done,
                                             struct tc_buf *key, struct tc_buf *value) {
    struct index_backfill b = {
        .done = done, .tag = t->tag, .items = t->items, .after = tc_buf_slice(&t->after)};
    index_backfill_key(t->id, key);
    index_backfill_encode(&b, value);
    return (struct entry_mutation){
        .op = ENTRY_PUT, .key = tc_buf_slice(key), .item = tc_buf_slice(value)};
}

/* Propose the mutations followed by the progress row. */
static tc_err save_progress(struct store_outbox *o, const struct backfill_task *t, bool done,
                            struct entry_mutation *mutations, size_t count, uint64_t *ret_index) {
    struct tc_buf key = {0}, value = {0};
    mutations[count] = encode_progress(t, done, &key, &value);
    tc_err err = store__outbox_propose(o->r, mutations, count + 1, ret_index);
    if (err == TC_OK)
        o->backfill.unsaved = 0;
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
    return err;
}

static void advance_task(struct store_outbox *o, struct backfill_task *t) {
    struct store_backfill *b = &o->backfill;
    tc_buf_clear(&t->after);
    tc_buf_append_slice(&t->after, tc_buf_slice(&b->next));
    t->items = b->next_items;
    b->unsaved++;
}

static tc_err propose_barrier(struct store_outbox *o, const struct backfill_task *t) {
    struct entry_mutation mutation[1];
    return save_progress(o, t, /* done= */ false, mutation, 0, &o->backfill.barrier_index);
}

/* If completion cannot be saved now, the next step reaches the end again and retries. */
static tc_err save_step(struct store_outbox *o, struct backfill_task *t,
                        struct entry_mutation *mutations, size_t count) {
    uint64_t index = 0;
    const uint64_t now_ns = store__now_ns(o->r->store);
    if (o->backfill.next_end && t->settled_ns == 0)
        t->settled_ns = now_ns + settle_ns(t);
    const bool end = o->backfill.next_end && now_ns >= t->settled_ns;
    TC_TRY(save_progress(o, t, end, mutations, count, &index));
    if (end)
        t->end_index = index;
    return TC_OK;
}

static void backfill_advance(struct store_outbox *o, struct backfill_task *t) {
    struct entry_mutation mutation[1];
    advance_task(o, t);
    if (o->backfill.next_end || o->backfill.unsaved >= STORE_BACKFILL_SAVE_BATCHES)
        (void)save_step(o, t, mutation, 0);
}

static tc_err backfill_advance_with(struct store_outbox *o, struct backfill_task *t,
                                    struct entry_mutation *mutations, size_t count) {
    advance_task(o, t);
    return save_step(o, t, mutations, count);
}

/* ---- scanning items */

enum {
    EXPIRY_ROWS_MAX = 64, /* per entry */
};
static_assert((EXPIRY_ROWS_MAX + 2) * BTREE_KEY_BYTES_MAX <= PAXOS_BODY_BYTES_MAX,
              "the expiry rows of the longest keys fit in one entry with the progress row");

/* Called for each scanned item. Returns false when the batch is full. */
typedef bool visit_fn(struct store_outbox *o, const struct backfill_task *t, struct tc_slice key,
                      struct tc_slice item, void *user);

/* Under a test's index lag, an item whose row waits in the outbox is left to the outbox. */
static tc_err check_lagging(struct replica *r, const struct backfill_task *t, struct tc_slice key,
                            bool *ret_is_lagging) {
    struct tc_buf at = {0};
    struct tc_slice value;
    struct index_outbox row;
    *ret_is_lagging = false;
    if (t->id == STORE_BACKFILL_EXPIRY || store__outbox_lag_ns(r) == 0)
        return TC_OK;
    index_outbox_key(key, &at);
    const tc_err err = store__read_applied(r, tc_buf_slice(&at), &value);
    tc_buf_deinit(&at);
    if (err != TC_OK || value.len == 0)
        return err;
    TC_TRY(index_outbox_decode(value, &row));
    *ret_is_lagging = index_outbox_is_marked(&row, t->id);
    return TC_OK;
}

static tc_err scan_items(struct store_outbox *o, const struct backfill_task *t, visit_fn *visit,
                         void *user) {
    struct store_backfill *b = &o->backfill;
    struct lsm_cursor c;
    struct store_span span = {.after = tc_buf_slice(&t->after)};
    struct tc_slice item;
    bool room = true;
    b->next_items = t->items;
    tc_buf_clear(&b->next);
    tc_buf_append_slice(&b->next, span.after);
    lsm_cursor_init(&c, o->r->tree);
    tc_err err = store__span_first(&span, &c);
    for (int looks = 0; err == TC_OK && room && looks < STORE_BACKFILL_SCAN_MAX; looks++) {
        bool is_lagging;
        err = check_lagging(o->r, t, tc_buf_slice(&c.key), &is_lagging);
        if (err == TC_OK)
            err = lsm_cursor_value(&c, &item);
        if (err != TC_OK)
            break;
        room = (is_lagging || visit(o, t, tc_buf_slice(&c.key), item, user)) &&
               !store__slice_is_over(o->r->store, 0);
        b->next_items++;
        tc_buf_clear(&b->next);
        tc_buf_append_slice(&b->next, tc_buf_slice(&c.key));
        err = store__span_next(&span, &c);
    }
    lsm_cursor_deinit(&c);
    store__span_deinit(&span);
    b->next_end = err == TC_EEND;
    bool cut_short = err == TC_EPENDING && b->next_items > t->items;
    return err == TC_EEND || cut_short ? TC_OK : err;
}

/* ---- a global index */

static bool visit_index(struct store_outbox *o, const struct backfill_task *t, struct tc_slice key,
                        struct tc_slice item, void *user) {
    struct delivery *d = user;
    struct tc_buf row_key = {0};
    const struct index_def *def = index_schema_find(o->r->data.schema, t->id);
    uint64_t version = o->r->group.time.last_write_ns;
    if (TC_MUTANT("backfill-before-apply")) /* use the time of pending writes */
        version = o->r->group.time.hlc_ns;
    store__outbox_add_row(d, o->r->data.schema, def, item, key, version, &row_key);
    tc_buf_deinit(&row_key);
    return !store__delivery_full(d);
}

static tc_err step_index(struct store_outbox *o, struct backfill_task *t) {
    struct delivery *d = store__delivery_new(o->r, DELIVERY_BACKFILL);
    store__delivery_own(d, TC_SLICE_EMPTY, 0);
    tc_err err = scan_items(o, t, visit_index, d);
    if (err == TC_OK && d->row_count > 0) {
        o->backfill.out = d;
        store__delivery_start(o->r->store, d);
        return TC_OK;
    }
    if (err == TC_OK)
        backfill_advance(o, t);
    store__delivery_free(d);
    return err;
}

/* ---- TTL: expiry rows in the group itself */

struct expiries {
    struct tc_buf bytes;
    size_t ends[EXPIRY_ROWS_MAX];
    size_t count;
};

/* Use the item as the pending writes leave it, because the row is written after them. Those
 * writes create no expiry row if the TTL value is unchanged, since they assume that it exists. */
static bool visit_expiry(struct store_outbox *o, const struct backfill_task *t, struct tc_slice key,
                         struct tc_slice item, void *user) {
    struct expiries *e = user;
    struct store_overlay_hit hit;
    uint64_t seconds = 0;
    (void)t;
    if (store_overlay_get(&o->r->data.overlay, key, &hit))
        item = hit.item;
    if (!index_expiry_of(o->r->data.schema, item, &seconds))
        return true;
    index_expiry_key(seconds, key, &e->bytes);
    e->ends[e->count++] = e->bytes.len;
    return e->count < EXPIRY_ROWS_MAX;
}

/* Skip the rows that are known to exist and that no pending write deletes. */
static void drop_present(struct replica *r, struct expiries *e) {
    struct tc_buf bytes = {0};
    struct tc_slice value;
    uint64_t pending = 0;
    size_t count = 0, at = 0;
    for (size_t i = 0; i < e->count; i++) {
        struct tc_slice row = tc_slice(e->bytes.data + at, e->ends[i] - at);
        at = e->ends[i];
        if (store__read_latest(r, row, &value, &pending) == TC_OK && value.len > 0)
            continue;
        tc_buf_append_slice(&bytes, row);
        e->ends[count++] = bytes.len;
    }
    tc_buf_deinit(&e->bytes);
    e->bytes = bytes;
    e->count = count;
}

static tc_err write_expiries(struct store_outbox *o, struct backfill_task *t,
                             const struct expiries *e) {
    struct entry_mutation mutations[EXPIRY_ROWS_MAX + 1];
    struct tc_buf value = {0};
    if (e->count == 0) {
        backfill_advance(o, t);
        return TC_OK;
    }
    index_expiry_value(&value);
    for (size_t i = 0, at = 0; i < e->count; at = e->ends[i++])
        mutations[i] = (struct entry_mutation){.op = ENTRY_PUT,
                                               .key = tc_slice(e->bytes.data + at, e->ends[i] - at),
                                               .item = tc_buf_slice(&value)};
    tc_err err = backfill_advance_with(o, t, mutations, e->count);
    tc_buf_deinit(&value);
    return err;
}

/* If the rows cannot be proposed, the same items are scanned again. */
static tc_err step_expiry(struct store_outbox *o, struct backfill_task *t) {
    struct expiries e = {0};
    struct tc_buf before = {0};
    uint64_t items = t->items;
    tc_buf_append_slice(&before, tc_buf_slice(&t->after));
    tc_err err = scan_items(o, t, visit_expiry, &e);
    if (err == TC_OK)
        drop_present(o->r, &e);
    if (err == TC_OK && write_expiries(o, t, &e) != TC_OK) {
        t->items = items;
        tc_buf_deinit(&t->after);
        t->after = before;
        before = (struct tc_buf){0};
    }
    tc_buf_deinit(&before);
    tc_buf_deinit(&e.bytes);
    return err;
}

static tc_err backfill_step(struct store_outbox *o, struct backfill_task *t) {
    return t->id == STORE_BACKFILL_EXPIRY ? step_expiry(o, t) : step_index(o, t);
}
