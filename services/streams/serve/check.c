#include "streams/serve/check.h"

#include "schema/capture.h"
#include "streams/serve/shards.h"

struct check {
    struct stream_task *task;
    struct stream *stream;
    struct stream_table table;
    uint64_t first_version; /* of the stream record, before `table` was read */
    uint64_t cluster_ms;
    uint64_t now_ms; /* the earlier of two clocks, so that one wrong clock expires nothing */
    bool damaged;    /* the end of a shard cannot be found */
};

/* ---- the stream record */

static Tercet__Pb__CaptureState next_state(const struct check *c) {
    const struct stream *s = c->stream;
    const Tercet__Pb__CaptureState state = s->record->capture->state;
    if (!c->table.wanted)
        return s->state.open_count == 0 ? STREAM_DISABLED : STREAM_DISABLING;
    return state == STREAM_ENABLING && s->state.rooted ? STREAM_ENABLED : state;
}

/* Return the last journal record up to which all closed shards have been closed for this long.
 * Parents close before their children, so they also expire first. */
static uint64_t closed_through(const struct check *c, uint64_t age_ms) {
    const struct stream_state *state = &c->stream->state;
    uint64_t newest_old = 0, oldest_young = UINT64_MAX;
    for (size_t i = 0; i < state->count; i++) {
        const struct stream_shard *shard = &state->shards[i];
        if (shard->closed_by != 0 && c->now_ms < shard->closed_ms + age_ms)
            oldest_young = min_u64(oldest_young, shard->closed_by);
        else
            newest_old = max_u64(newest_old, shard->closed_by);
    }
    return min_u64(newest_old, oldest_young - 1);
}

static void apply_retention(const struct check *c, Tercet__Pb__StreamRecord *r) {
    const struct stream_state *state = &c->stream->state;
    const uint64_t retention_ms = c->task->service->options.retention_ms;
    const uint64_t forgotten_through = closed_through(c, 2 * retention_ms);
    uint64_t keep_from_ms = UINT64_MAX, deletable = state->last_record;
    r->expired_through = max_u64(r->expired_through, closed_through(c, retention_ms));
    for (size_t i = 0; i < state->count; i++) {
        const struct stream_shard *shard = &state->shards[i];
        const uint64_t closed_by = shard->closed_by != 0 ? shard->closed_by : UINT64_MAX;
        if (closed_by > r->expired_through)
            keep_from_ms = min_u64(keep_from_ms, shard->period_ms);
        if (closed_by > forgotten_through)
            deletable = min_u64(deletable, shard->opened_by - 1);
    }
    r->keep_from_ms = keep_from_ms == UINT64_MAX ? 0 : keep_from_ms;
    r->deleted_through = max_u64(r->deleted_through, deletable);
}

static bool records_differ(const Tercet__Pb__StreamRecord *a, const Tercet__Pb__StreamRecord *b) {
    return a->capture->state != b->capture->state || a->table_id != b->table_id ||
           a->keep_from_ms != b->keep_from_ms || a->expired_through != b->expired_through ||
           a->deleted_through != b->deleted_through || a->disabled_ms != b->disabled_ms ||
           !schema_same_properties(a->capture, b->capture);
}

/* The stream must have been refreshed since the task last yielded. That also holds afterward. */
static tc_err update_record(struct check *c) {
    struct stream *s = c->stream;
    Tercet__Pb__StreamRecord *r = stream__copy(c->task, &s->record->base);
    r->capture->state = next_state(c);
    /* The policy and tags must last as long as the stream is readable. If the record has changed,
     * a router may have copied newer ones. */
    if (c->table.capture && s->version == c->first_version)
        schema_share_properties(r->capture, c->table.capture);
    if (c->table.descriptor) /* a new table gets its id when it is placed */
        r->table_id = max_u64(r->table_id, c->table.descriptor->table_id);
    if (!c->table.wanted && r->disabled_ms == 0)
        r->disabled_ms = c->cluster_ms;
    if (r->capture->state != STREAM_ENABLING)
        apply_retention(c, r);
    if (!records_differ(r, s->record))
        return TC_OK;
    TC_TRY(stream__write_record(c->task, SYSTEM_KIND_STREAM, s->name.text, s->version, &r->base));
    return stream__refresh(c->task, s);
}

/* ---- shards */

static tc_err check_shard(struct check *c, const struct stream_shard *shard) {
    const struct stream *s = c->stream;
    tc_err err = stream__publish_end(c->task, c->stream, shard);
    struct stream_shard *cached = stream_state_find(&s->state, shard->number);
    if (err == TC_OK && cached)
        cached->checked_ms = stream__mono_ms(c->task);
    if (err != TC_ECORRUPT && err != TC_ENOTFOUND)
        return err;
    c->damaged = true;
    /* Once all records of a disabled stream are too old to be owed, give up on a repair. */
    if (s->record && s->record->disabled_ms != 0 &&
        c->now_ms >= s->record->disabled_ms + c->task->service->options.retention_ms)
        return stream__publish_cut(c->task, c->stream, shard, 0);
    return TC_ECORRUPT;
}

/* The retries for one failing shard do not check all the others again. */
static bool needs_check(const struct check *c, const struct stream_shard *shard) {
    const bool is_retry =
        c->table.wanted && c->stream->unfinished_ms != 0 && shard->checked_ms != 0;
    return shard->closed_by == 0 &&
           (!is_retry || stream__mono_ms(c->task) >=
                             shard->checked_ms + c->task->service->options.check_interval_ms);
}

/* The loop also reaches the children that it publishes. One failing shard does not stop it. */
static tc_err check_shards(struct check *c) {
    const struct stream_state *state = &c->stream->state;
    struct stream_task *t = c->task;
    tc_err result = TC_OK;
    uint64_t n = 0;
    for (const struct stream_shard *next; (next = stream_state_after(state, n)) != NULL;) {
        n = next->number;
        struct stream_task step = {
            .service = t->service, .env = t->env, .user = t->user, .catalog = t->catalog};
        struct stream_shard shard;
        tc_err err = TC_OK;
        c->task = &step; /* with its own arena, because a table may have thousands of shards */
        if (stream__copy_shard(&step, c->stream, n, &shard) && needs_check(c, &shard))
            err = check_shard(c, &shard);
        c->task = t;
        tc_arena_deinit(&step.arena);
        if (err != TC_OK && (result == TC_OK || err == TC_ECORRUPT)) {
            memcpy(t->problem, step.problem, sizeof t->problem);
            result = err;
        }
    }
    return result;
}

/* ---- the table record */

/* A damaged stream counts as disabled here, so that the table can get a new one. */
static tc_err update_table(struct check *c, Tercet__Pb__CaptureState state) {
    Tercet__Pb__Capture *capture = c->table.capture;
    Tercet__Pb__TableDescriptor *d = c->table.descriptor;
    if (capture == NULL || d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING)
        return TC_OK;
    if (capture->state == STREAM_ENABLING && state == STREAM_ENABLED)
        capture->state = STREAM_ENABLED;
    else if (capture->state == STREAM_DISABLING && (state == STREAM_DISABLED || c->damaged))
        capture->state = STREAM_DISABLED;
    else
        return TC_OK;
    const uint64_t expected = d->version++;
    return stream__write_record(c->task, SYSTEM_KIND_TABLE, d->name, expected, &d->base);
}

/* ---- deleting old records */

static tc_err delete_journal(struct check *c, uint64_t through) {
    struct stream_task *t = c->task;
    struct catalog_records old = {0};
    const struct stream_name first = stream_journal_name(&c->stream->name, 1);
    const struct stream_name last = stream_journal_name(&c->stream->name, through);
    if (through > 0)
        TC_TRY(stream__read_records(t, SYSTEM_KIND_SHARD, first.text, last.text, &old));
    for (size_t i = 0; i < old.count; i++)
        TC_TRY(t->catalog.remove(t->catalog.user, SYSTEM_KIND_SHARD, old.at[i].name,
                                 old.at[i].version));
    return TC_OK;
}

static tc_err finish_check(struct check *c) {
    struct stream_task *t = c->task;
    const struct stream *s = c->stream;
    const Tercet__Pb__CaptureState state = s->record->capture->state;
    const uint64_t version = s->version, deleted_through = s->record->deleted_through;
    const bool over = state == STREAM_DISABLED && deleted_through == s->state.last_record &&
                      c->now_ms >= s->record->disabled_ms + 2 * t->service->options.retention_ms;
    TC_TRY(update_table(c, state));
    TC_TRY(delete_journal(c, deleted_through));
    if (over)
        TC_TRY(t->catalog.remove(t->catalog.user, SYSTEM_KIND_STREAM, tc_slice_str(s->name.text),
                                 version));
    return state == STREAM_ENABLED || state == STREAM_DISABLED ? TC_OK : TC_EPENDING;
}

tc_err stream__check(struct stream_task *t, struct stream *stream) {
    struct check c = {.task = t, .stream = stream};
    tc_err err = stream__refresh_or_create(t, stream);
    if (err == TC_ENOTFOUND) {
        stream->maintained = false;
        return TC_OK;
    }
    TC_TRY(err);
    c.first_version = stream->version;
    TC_TRY(stream__read_table(t, stream, &c.table));
    TC_TRY(t->env->cluster_ms(t->user, &c.cluster_ms));
    c.now_ms = min_u64(c.cluster_ms, t->env->wall_ms(t->user));
    if (c.table.wanted && c.table.capture->state == STREAM_ENABLING && !stream->state.rooted) {
        TC_TRY(stream__refresh(t, stream));
        TC_TRY(update_record(&c)); /* the scrubber must know the table's id before a shard exists */
        err = stream__publish_roots(t, stream, c.table.descriptor);
    } else {
        err = check_shards(&c);
    }
    TC_TRY(stream__refresh(t, stream));
    TC_TRY(update_record(&c));
    const tc_err finish_err = finish_check(&c);
    if (err == TC_OK && finish_err == TC_EPENDING)
        return STREAM_FAIL(t, finish_err, "some groups have not ended the capture yet");
    return err != TC_OK ? err : finish_err;
}
