#include "engine/store/index/outbox.h"

#include "base/assert.h"
#include "base/backoff.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "core/index/index_aux.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/index/backfill.h"
#include "engine/store/index/delivery.h"
#include "engine/store/index/index_wait.h"
#include "engine/store/replica/overlay.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/schema.h"
#include "engine/store/request/leader_write.h"
#include "engine/store/schedule/turns.h"

#include <stdlib.h>

/* Return true if the replica still leads in the outbox's term. */
static bool outbox_leads(const struct store_outbox *o);
/* Send the group's next batch if it is due. Returns the time of the next call. */
static uint64_t outbox_serve(struct store_outbox *o, uint64_t now_ns);
/* Delete the batch's outbox rows that were delivered and have not changed since. */
static void delete_delivered_rows(struct replica *r, const struct delivery *d);

/* ---- terms */

static void sleep_until(struct store *s, uint64_t at_ns) {
    if (at_ns < s->index.outbox_ns)
        s->index.outbox_ns = at_ns;
}

void store__outbox_wake(struct store *s) {
    sleep_until(s, store__now_ns(s));
}

static void schedule_outbox(struct store_outbox *o) {
    struct store *s = o->r->store;
    if (tc_list_empty(&o->link))
        tc_list_push_back(&s->index.outboxes, &o->link);
    sleep_until(s, store__now_ns(s));
}

static bool has_work(const struct store_outbox *o) {
    return o->r->data.aux.outbox_count > 0 || store__backfill_busy(o);
}

static void end_term(struct store_outbox *o) {
    if (o->out)
        TC_PROBE("index: a term or a schema ended while rows were on their way");
    tc_list_remove(&o->link);
    o->term = 0;
    o->out = NULL;                      /* its result will be ignored */
    store__delivery_free(o->delivered); /* its rows will be sent again */
    o->delivered = NULL;
    store__replaced_clear(&o->replaced);
    store__backfill_end(o);
    store__index_waits_end(o->r->store, &o->waits);
}

static void begin_term(struct store_outbox *o) {
    struct replica *r = o->r;
    if (o->term != r->group.term_ballot && r->data.aux.outbox_count > 0)
        TC_PROBE("index: a leader found rows that are pending since another one");
    end_term(o);
    o->term = r->group.term_ballot;
    o->schema_version = r->data.schema->version;
    o->wait_ns = 0;
    o->gather_index = 0;
    o->rejections = 0;
    o->oldest_ns = o->round_ns = 0;
    tc_buf_clear(&o->after);
    store__backfill_begin(o);
    if (has_work(o))
        schedule_outbox(o);
}

static bool outbox_leads(const struct store_outbox *o) {
    return o->term != 0 && o->term == o->r->group.term_ballot && store__group_leads(o->r);
}

/* Return true if the backfill tasks were loaded for the current schema. */
static bool knows_schema(const struct store_outbox *o) {
    return o->r->data.schema && o->schema_version == o->r->data.schema->version;
}

bool store__outbox_is_current(const struct store_outbox *o) {
    return outbox_leads(o) && (knows_schema(o) || TC_MUTANT("outbox-ignores-new-schema"));
}

static bool needs_outbox(const struct replica *r) {
    const struct index_schema *schema = r->data.schema;
    return schema && schema->kind == INDEX_TABLE &&
           (index_schema_has_global(schema) || schema->ttl.len > 0);
}

void store__outbox_upkeep(struct replica *r) {
    struct store_outbox *o = r->index.outbox;
    bool wanted = store__group_leads(r) && !r->group.seal && needs_outbox(r);
    if (!wanted) {
        if (o)
            store__outbox_free(r);
        return;
    }
    if (o == NULL) {
        o = r->index.outbox = calloc(1, sizeof *o);
        TC_ASSERT(o != NULL);
        o->r = r;
        tc_list_init(&o->link);
        store__index_waits_init(&o->waits);
    }
    if (outbox_leads(o) && o->schema_version == r->data.schema->version)
        return;
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_OUTBOX_TERM);
    begin_term(o);
    if (store__task_end(&attempt)) /* the progress of the backfills is not known yet */
        store__outbox_free(r);
}

void store__outbox_free(struct replica *r) {
    struct store_outbox *o = r->index.outbox;
    if (o == NULL)
        return;
    end_term(o);
    tc_buf_deinit(&o->after);
    free(o);
    r->index.outbox = NULL;
}

void store__outbox_applied(struct replica *r) {
    struct store_outbox *o = r->index.outbox;
    if (r->data.aux.outbox_count == 0)
        store__replaced_clear(&o->replaced);
    if (o->term == 0 || !has_work(o))
        return;
    if (o->rejections == 0 && store__outbox_lag_ns(r) == 0)
        o->wait_ns = 0; /* send the new row without waiting for pending deletions */
    schedule_outbox(o);
}

/* ---- serving groups in rotation */

/* Returns the time of the group's next turn. */
static uint64_t serve_group(struct store_outbox *o, uint64_t now_ns) {
    struct store *s = o->r->store;
    uint64_t next_ns = store__index_waits_tick(s, &o->waits, now_ns);
    tc_list_push_back(&s->index.outboxes, &o->link);
    if (!store__outbox_is_current(o))
        return store__min_ns(next_ns, now_ns + STORE_OUTBOX_AGAIN_MS * STORE_MS_NS);
    if (now_ns >= o->delete_ns)
        store__outbox_settle(o->r);
    if (o->delivered)
        next_ns = store__min_ns(next_ns, o->delete_ns);
    if (o->r->data.aux.outbox_count > 0)
        next_ns = store__min_ns(next_ns, outbox_serve(o, now_ns));
    if (outbox_leads(o) && store__backfill_busy(o))
        next_ns = store__min_ns(next_ns, store__backfill_serve(o, now_ns));
    return next_ns;
}

void store__outbox_tick(struct store *s, uint64_t now_ns) {
    if (now_ns < s->index.outbox_ns)
        return;
    uint64_t next_ns = UINT64_MAX;
    size_t turns = 0;
    for (struct tc_list *at = s->index.outboxes.next; at != &s->index.outboxes; at = at->next)
        turns++;
    for (; turns > 0; turns--) {
        struct tc_list *at = tc_list_pop_front(&s->index.outboxes);
        struct store_outbox *o = TC_CONTAINER(at, struct store_outbox, link);
        if (outbox_leads(o) && has_work(o))
            next_ns = store__min_ns(next_ns, serve_group(o, now_ns));
        else
            store__index_waits_end(s, &o->waits); /* a new outbox row or term schedules it again */
    }
    s->index.outbox_ns = next_ns;
}

/* ---- building batches */

void store__outbox_add_row(struct delivery *d, const struct index_schema *schema,
                           const struct index_def *def, struct tc_slice item,
                           struct tc_slice base_key, uint64_t version, struct tc_buf *ret_key) {
    struct tc_buf row = {0};
    tc_buf_clear(ret_key);
    if (item.len == 0 || !index_row_key(schema, def, item, base_key, ret_key))
        return;
    if (!index_row_is_item(def)) {
        index_row_item(schema, def, item, &row);
        item = tc_buf_slice(&row);
    }
    store__delivery_add(d, def->table_id, tc_buf_slice(ret_key), item, version);
    tc_buf_deinit(&row);
}

/* Add the item's current index row, and deletions for the other keys under which it may be
 * stored. */
static void add_index(struct delivery *d, const struct index_schema *schema,
                      const struct index_def *def, const struct index_outbox *pending,
                      struct tc_slice item, struct tc_slice base_key) {
    struct tc_buf key = {0};
    store__outbox_add_row(d, schema, def, item, base_key, pending->hlc_ns, &key);
    for (size_t i = 0; i < pending->count; i++)
        if (pending->refs[i].id == def->id &&
            !tc_slice_eq(pending->refs[i].key, tc_buf_slice(&key)))
            store__delivery_add(d, def->table_id, pending->refs[i].key, TC_SLICE_EMPTY,
                                pending->hlc_ns);
    tc_buf_deinit(&key);
}

static void probe_deleted_indexes(const struct index_schema *schema,
                                  const struct index_outbox *pending) {
    for (size_t i = 0; i < pending->count; i++)
        if (index_schema_find(schema, pending->refs[i].id) == NULL)
            TC_PROBE("index: an outbox row names an index that is no more");
}

/* Add one outbox row. `value` is copied first, because reading the item invalidates it. */
static tc_err add_pending(struct store_outbox *o, struct delivery *d, struct tc_slice key,
                          struct tc_slice value, struct tc_buf *copy) {
    const struct index_schema *schema = o->r->data.schema;
    struct index_outbox pending;
    struct tc_slice base_key, item;
    tc_buf_clear(copy);
    tc_buf_append_slice(copy, value);
    TC_TRY(index_outbox_key_decode(key, &base_key));
    TC_TRY(index_outbox_decode(tc_buf_slice(copy), &pending));
    const uint64_t lag_ns = store__outbox_lag_ns(o->r);
    if ((lag_ns > 0 && store__wall_ns(o->r->store) < pending.hlc_ns + lag_ns) ||
        store__replaced_has(&o->replaced, key, pending.hlc_ns) ||
        (o->delivered && store__delivery_covers(o->delivered, key, pending.hlc_ns)))
        return TC_OK;
    probe_deleted_indexes(schema, &pending);
    TC_TRY(store__read_applied(o->r, base_key, &item));
    store__delivery_own(d, key, pending.hlc_ns);
    if (o->round_ns == 0 || pending.hlc_ns < o->round_ns)
        o->round_ns = pending.hlc_ns;
    for (size_t i = 0; i < schema->def_count; i++)
        if (schema->defs[i].global && index_outbox_is_marked(&pending, schema->defs[i].id))
            add_index(d, schema, &schema->defs[i], &pending, item, base_key);
    return TC_OK;
}

static tc_err add_at(struct store_outbox *o, struct delivery *d, struct lsm_cursor *c,
                     struct tc_buf *copy) {
    struct tc_slice key = tc_buf_slice(&c->key), value;
    if (store_overlay_deletes(&o->r->data.overlay, key))
        return TC_OK; /* delivered; its deletion is pending */
    TC_TRY(lsm_cursor_value(c, &value));
    return add_pending(o, d, key, value, copy);
}

/* Request the items of the outbox rows from the cursor on. */
static void prefetch_items(struct store_outbox *o, struct lsm_cursor *c) {
    struct tc_slice base_key;
    tc_err err = TC_OK;
    for (size_t i = 0; i < STORE_OUTBOX_ITEMS_MAX && err == TC_OK &&
                       index_outbox_key_decode(tc_buf_slice(&c->key), &base_key) == TC_OK;
         i++) {
        store__read_prefetch(o->r, base_key);
        err = lsm_cursor_next(c);
    }
}

/* Add outbox rows until the batch is full. A miss ends the batch, unless it is empty. */
static tc_err collect_batch(struct store_outbox *o, struct delivery *d) {
    struct lsm_cursor c;
    struct tc_buf start = {0}, end = {0}, copy = {0};
    index_kind_range(INDEX_KIND_OUTBOX, &start, &end);
    lsm_cursor_init(&c, o->r->tree);
    tc_err err = o->after.len ? lsm_cursor_seek(&c, BTREE_GT, tc_buf_slice(&o->after))
                              : lsm_cursor_seek(&c, BTREE_GE, tc_buf_slice(&start));
    while (err == TC_OK && d->owner_count < STORE_OUTBOX_ITEMS_MAX && !store__delivery_full(d)) {
        if (tc_slice_cmp(tc_buf_slice(&c.key), tc_buf_slice(&end)) >= 0)
            break;
        err = add_at(o, d, &c, &copy);
        if (err == TC_OK)
            err = lsm_cursor_next(&c);
        else if (err == TC_EPENDING)
            prefetch_items(o, &c);
    }
    lsm_cursor_deinit(&c);
    tc_buf_deinit(&start);
    tc_buf_deinit(&end);
    tc_buf_deinit(&copy);
    return err == TC_EEND || (err == TC_EPENDING && d->owner_count > 0) ? TC_OK : err;
}

/* Return when a row was written. If a wrong clock put its time in the future, use the time at
 * which it was first seen. */
static uint64_t written_ns(struct store_outbox *o, uint64_t hlc_ns) {
    uint64_t wall_ns = store__wall_ns(o->r->store);
    if (hlc_ns <= wall_ns)
        return hlc_ns;
    if (o->ahead_ns != hlc_ns) {
        o->ahead_ns = hlc_ns;
        o->ahead_since_ns = wall_ns;
    }
    return o->ahead_since_ns;
}

/* A scan of the outbox has finished: publish the oldest time that it found. */
static void restart_scan(struct store_outbox *o) {
    o->oldest_ns = written_ns(o, o->round_ns);
    o->round_ns = 0;
    tc_buf_clear(&o->after);
}

/* Collect the next rows, wrapping around to the first row after the last. */
static tc_err collect_round(struct store_outbox *o, struct delivery *d) {
    bool at_start = o->after.len == 0;
    store__replaced_prune(&o->replaced, &o->r->data.overlay);
    TC_TRY(collect_batch(o, d));
    if (d->owner_count > 0)
        return TC_OK;
    restart_scan(o);
    return at_start ? TC_OK : collect_batch(o, d);
}

static void send_batch(struct store_outbox *o, uint64_t now_ns) {
    struct delivery *d = store__delivery_new(o->r, DELIVERY_OUTBOX);
    struct store_attempt attempt = store__task_begin(o->r, STORE_TASK_OUTBOX_SEND);
    tc_err err = collect_round(o, d);
    if (err == TC_OK)
        store__task_progress(&attempt);
    (void)store__task_end(&attempt);
    if (err != TC_OK) {
        store__delivery_free(d);
        if (err != TC_EPENDING && err != TC_EUNAVAILABLE)
            store__replica_read_failed(o->r, err,
                                       "an outbox row, an item or their page is damaged");
        return;
    }
    if (d->owner_count == 0) { /* all remaining rows are delivered, or held back */
        const bool lags = store__outbox_lag_ns(o->r) > 0;
        o->wait_ns =
            now_ns + (lags ? STORE_OUTBOX_LAG_POLL_MS : STORE_OUTBOX_AGAIN_MS) * STORE_MS_NS;
    } else {
        tc_buf_clear(&o->after);
        tc_buf_append_slice(&o->after, store__delivery_owner_key(d, d->owner_count - 1));
    }
    if (d->row_count > 0) {
        o->out = d;
        store__delivery_start(o->r->store, d);
        return;
    }
    delete_delivered_rows(o->r, d); /* their indexes have been deleted */
    store__delivery_free(d);
}

/* Return true if the batch should wait for the writes that were pending when it became due. Their
 * clients would otherwise wait for this batch and then for their own. */
static bool gathers_writes(struct store_outbox *o, uint64_t now_ns) {
    if (o->waits.count == 0 || o->r->data.aux.outbox_count >= STORE_OUTBOX_ITEMS_MAX)
        return false;
    if (o->gather_index == 0) {
        o->gather_index = store__group_next_index(o->r) - 1;
        o->gather_ns = now_ns + STORE_OUTBOX_AGAIN_MS * STORE_MS_NS;
    }
    return o->r->data.applied.index < o->gather_index && now_ns < o->gather_ns;
}

static uint64_t outbox_serve(struct store_outbox *o, uint64_t now_ns) {
    uint64_t again_ns = now_ns + STORE_OUTBOX_AGAIN_MS * STORE_MS_NS;
    if (o->out)
        return UINT64_MAX;
    if (o->wait_ns > now_ns)
        return o->wait_ns;
    if (gathers_writes(o, now_ns))
        return o->gather_ns;
    if (store__task_waits(o->r, STORE_TASK_OUTBOX_SEND) ||
        !store__delivery_may_start(o->r->store) || store__group_may_read(o->r) != TC_OK ||
        store__backfill_awaits_barrier(o))
        return again_ns;
    o->gather_index = 0;
    store__work_begin(o->r);
    send_batch(o, now_ns);
    store__work_end(o->r);
    return o->out ? UINT64_MAX : o->wait_ns > now_ns ? o->wait_ns : again_ns;
}

/* ---- processing results */

uint64_t store__outbox_backoff_ns(const struct store *s, uint32_t rejections) {
    uint64_t wait_ms = tc_backoff(STORE_OUTBOX_WAIT_MIN_MS, rejections, STORE_OUTBOX_WAIT_MAX_MS);
    uint64_t wait_ns = wait_ms * STORE_MS_NS;
    return wait_ns + s->env.random(s->env.user) % wait_ns;
}

tc_err store__outbox_propose(struct replica *r, const struct entry_mutation *mutations,
                             size_t count, uint64_t *ret_index) {
    return store__leader_write(r, mutations, count, store__hybrid_time_next(r), /* if_room= */ true,
                               ret_index);
}

/* Return true if no applied or pending write has changed the row since it was read. A row that
 * is no longer in memory counts as changed, and is delivered again. */
static bool is_unchanged(struct replica *r, struct tc_slice key, uint64_t hlc_ns) {
    struct store_overlay_hit hit;
    struct tc_slice value;
    struct index_outbox pending;
    if (TC_MUTANT("outbox-deletes-changed-row"))
        return true;
    bool same = !store_overlay_get(&r->data.overlay, key, &hit) &&
                lsm_get(r->tree, key, &value) == TC_OK &&
                index_outbox_decode(value, &pending) == TC_OK && pending.hlc_ns == hlc_ns;
    if (!same)
        TC_PROBE("index: a write changed an outbox row while its rows were on their way");
    return same;
}

static void delete_delivered_rows(struct replica *r, const struct delivery *d) {
    struct entry_mutation mutations[STORE_OUTBOX_ITEMS_MAX];
    uint64_t index = 0;
    size_t count = 0;
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_OUTBOX_DELETE);
    for (size_t i = 0; i < d->owner_count; i++) {
        struct tc_slice key = store__delivery_owner_key(d, i);
        bool delivered = !d->owners[i].failed || TC_MUTANT("outbox-deletes-rejected-row");
        if (delivered && is_unchanged(r, key, d->owners[i].hlc_ns))
            mutations[count++] = (struct entry_mutation){.op = ENTRY_DELETE, .key = key};
    }
    if (count > 0)
        store__task_progress(&attempt);
    (void)store__task_end(&attempt);
    store__replaced_add(&r->index.outbox->replaced, d);
    if (count > 0 && store__outbox_propose(r, mutations, count, &index) == TC_OK)
        r->store->counters.outbox_paid += count;
    else if (count > 0 && r->index.outbox->rejections == 0) /* the log may be full for long */
        r->index.outbox->wait_ns = store__now_ns(r->store) + store__outbox_backoff_ns(r->store, 0);
}

void store__outbox_settle(struct replica *r) {
    struct store_outbox *o = r->index.outbox;
    if (o == NULL || o->delivered == NULL)
        return;
    struct delivery *d = o->delivered;
    o->delivered = NULL;
    if (outbox_leads(o))
        delete_delivered_rows(r, d);
    store__delivery_free(d);
}

static void postpone_deletions(struct store_outbox *o, const struct delivery *d) {
    o->delivered = store__delivery_new(o->r, DELIVERY_OUTBOX);
    o->delete_ns = store__now_ns(o->r->store) + STORE_OUTBOX_AGAIN_MS * STORE_MS_NS;
    for (size_t i = 0; i < d->owner_count; i++)
        if (!d->owners[i].failed)
            store__delivery_own(o->delivered, store__delivery_owner_key(d, i), d->owners[i].hlc_ns);
}

void store__outbox_delivered(struct replica *r, const struct delivery *d) {
    struct store_outbox *o = r->index.outbox;
    if (o == NULL || o->out != d)
        return;
    struct store *s = r->store;
    o->out = NULL;
    s->counters.index_rows_sent += d->row_count;
    o->rejections = d->err == TC_OK ? 0 : o->rejections + 1;
    if (d->err != TC_OK) {
        s->counters.index_refused++;
        TC_PROBE("index: rows were refused and will leave again");
        o->wait_ns = store__now_ns(s) + store__outbox_backoff_ns(s, o->rejections - 1);
    }
    const size_t waiting = o->waits.count;
    store__index_waits_delivered(s, &o->waits, d);
    if (o->waits.count < waiting && d->err == TC_OK && o->delivered == NULL) {
        postpone_deletions(o, d);
    } else {
        store__outbox_settle(r);
        if (outbox_leads(o))
            delete_delivered_rows(r, d);
    }
    store__outbox_wake(s);
}
