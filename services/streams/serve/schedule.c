/* Decides which stream to check next, and finds new streams. */
#include "streams/serve/check.h"

#include "base/assert.h"
#include "engine/system/tombstone.h"
#include "schema/capture.h"
#include "streams/serve/journal.h"

#include <stdio.h>

enum {
    RETRY_MS_MIN = 20,
    RETRY_MS_MAX = 2000,
    RETRY_DIVISOR = 4,   /* a retry waits for this fraction of the time that has already passed */
    PATIENCE_MS = 30000, /* a check that is unfinished for less is no failure */
    SETTLE_PAUSE_MS = 20,
    SETTLE_WAIT_MS_MAX = 5000,
    GROUP_UNUSED_MS = 180000,
};

void stream__request_check(struct stream_task *t, struct stream *stream) {
    stream->maintained = true;
    stream->due_ms = 0;
    t->env->wake(t->user);
}

/* ---- checking */

static bool goes_first(const struct stream *a, const struct stream *b, uint64_t now_ms) {
    if (a->urgent != b->urgent && a->due_ms <= now_ms && b->due_ms <= now_ms)
        return a->urgent;
    return a->due_ms < b->due_ms;
}

static struct stream *next_stream(const struct stream_service *s, uint64_t now_ms) {
    struct stream *best = NULL;
    struct tc_slice name;
    void *value;
    for (size_t at = 0; tc_map_next(&s->streams, &at, &name, &value);) {
        struct stream *stream = value;
        if (stream->maintained && !stream->checking &&
            (best == NULL || goes_first(stream, best, now_ms)))
            best = stream;
    }
    return best;
}

/* Return the error to report. */
static tc_err reschedule(struct stream_task *t, struct stream *stream, tc_err err) {
    const uint64_t now_ms = max_u64(stream__mono_ms(t), 1);
    uint64_t pause_ms = t->service->options.check_interval_ms;
    if (err == TC_OK || stream->unfinished_ms == 0)
        stream->unfinished_ms = err == TC_OK ? 0 : now_ms;
    const uint64_t waited_ms = err == TC_OK ? 0 : now_ms - stream->unfinished_ms;
    if (err != TC_OK && err != TC_ECORRUPT)
        pause_ms = min_u64(RETRY_MS_MIN + waited_ms / RETRY_DIVISOR, RETRY_MS_MAX);
    if (stream->due_ms != 0) { /* otherwise another check was requested meanwhile */
        stream->due_ms = now_ms + pause_ms;
        stream->urgent = stream->urgent && err != TC_OK && waited_ms < PATIENCE_MS;
    }
    stream->checked_ms = now_ms;
    if (err != TC_ECORRUPT && waited_ms < PATIENCE_MS)
        return TC_OK;
    const char *cause = stream__strdup(t, t->problem[0] ? t->problem : tc_err_text(err));
    (void)snprintf(t->problem, sizeof t->problem, "table %s: %.240s", stream->table, cause);
    return err;
}

tc_err stream_maintain(struct stream_task *t, uint64_t *ret_next_ms) {
    const uint64_t now_ms = stream__mono_ms(t);
    struct stream *stream = next_stream(t->service, now_ms);
    *ret_next_ms = stream ? stream->due_ms : UINT64_MAX;
    if (stream == NULL || stream->due_ms > now_ms)
        return TC_OK;
    stream->users++;
    stream->checking = true;
    stream->due_ms = UINT64_MAX;
    tc_err err = reschedule(t, stream, stream__check(t, stream));
    TC_ASSERT(stream->checking);
    stream->checking = false;
    stream__release(t->service, stream);
    return err;
}

/* ---- finding streams */

static void maintain_stream(struct stream_task *t, const char *table, uint64_t capture_id) {
    struct stream *stream = stream__acquire(t->service, table, capture_id);
    if (!stream->maintained)
        stream__request_check(t, stream);
    stream__release(t->service, stream);
}

tc_err stream_discover(struct stream_task *t) {
    struct catalog_records found;
    const uint64_t now_ms = stream__mono_ms(t);
    stream_cache_sweep(&t->service->cache, now_ms - min_u64(now_ms, GROUP_UNUSED_MS));
    TC_TRY(stream__read_records(t, SYSTEM_KIND_STREAM, "", "", &found));
    for (size_t i = 0; i < found.count; i++) {
        const Tercet__Pb__StreamRecord *r = stream__unpack_record(t, found.at[i].data);
        if (r)
            maintain_stream(t, r->table, r->capture->id);
    }
    TC_TRY(stream__read_records(t, SYSTEM_KIND_TABLE, "", "", &found));
    struct catalog_tables tables;
    if (catalog_decode_tables(&found, &t->arena, &tables) != TC_OK)
        t->env->report_damage(t->user, tables.damaged);
    for (size_t i = 0; i < tables.count; i++) {
        const Tercet__Pb__TableDescriptor *d = tables.at[i];
        for (size_t k = 0; k < d->n_captures; k++)
            if (schema_capture_is_changing(d->captures[k]) && !system_is_tombstone(tables.names[i]))
                maintain_stream(t, d->name, d->captures[k]->id);
    }
    return TC_OK;
}

/* ---- Settle */

static tc_err settle_capture(struct stream_task *t, const char *table, uint64_t capture_id,
                             uint64_t until_ms, Tercet__Pb__SettleReply *reply) {
    struct stream *stream = stream__acquire(t->service, table, capture_id);
    stream->urgent = true;
    stream__request_check(t, stream);
    tc_err err = stream->record ? TC_OK : stream__refresh_or_create(t, stream);
    while (err == TC_OK && stream->urgent && stream__mono_ms(t) < until_ms)
        t->env->pause(t->user, SETTLE_PAUSE_MS);
    reply->settled = reply->settled && !stream->urgent && stream->unfinished_ms == 0;
    stream__release(t->service, stream);
    return err;
}

tc_err stream_settle(struct stream_task *t, const Tercet__Pb__SettleRequest *request,
                     Tercet__Pb__SettleReply *reply) {
    const uint64_t until_ms = stream__mono_ms(t) + min_u64(request->wait_ms, SETTLE_WAIT_MS_MAX);
    struct system_record found;
    TC_TRY(stream__get_record(t, SYSTEM_KIND_TABLE, request->table, &found));
    Tercet__Pb__TableDescriptor *d;
    if (catalog_decode_table(&found, &t->arena, &d) == TC_ECORRUPT)
        t->env->report_damage(t->user, request->table);
    reply->settled = true;
    for (size_t i = 0; d && i < d->n_captures; i++) {
        const Tercet__Pb__Capture *c = d->captures[i];
        if (c->state != (schema_wants_capture(d, c) ? STREAM_ENABLED : STREAM_DISABLED))
            TC_TRY(settle_capture(t, d->name, c->id, until_ms, reply));
    }
    return TC_OK;
}
