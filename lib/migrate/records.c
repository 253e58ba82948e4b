/* Reads the records of one shard, and queues their keys. */
#include "migrate/private.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "core/json/json_view.h"

enum {
    IDLE_MS = 250,
    BUSY_MS = 100,
    /* DynamoDB can return hundreds of empty pages before a record, and a watch is short. */
    WATCH_MS = 5,
    /* A page that is smaller than this probably reaches the end of the shard. */
    SHORT_PAGE_RECORDS = 100,
    SHORT_PAGE_BYTES = 256 * 1024,
    /* A server rejects the signatures of a client whose clock differs by 15 minutes. */
    CLOCKS_DIFFER_MS_MAX = 15 * 60 * 1000,
    OLD_RECORD_MS = 4 * CLOCKS_DIFFER_MS_MAX,
};

static void end_shard(struct migrate *m, struct shard *s) {
    struct table *t = s->request.table;
    s->saved->is_finished = true;
    s->ended_ms = t->stream.ended_ms = m->now_ms;
    tc_buf_deinit(&s->iterator);
    tc_buf_deinit(&s->request.call.body);
    migrate__stream_list_soon(m, t);
}

static void set_iterator(struct shard *s, const char *iterator) {
    tc_buf_clear(&s->iterator);
    tc_buf_append(&s->iterator, iterator, strlen(iterator) + 1);
}

/* ---- errors */

static void skip_lost_records(struct migrate *m, struct shard *s, const struct outcome *o) {
    const bool is_gone = strcmp(o->error, "ResourceNotFoundException") == 0 ||
                         json_view_get(o->body, "TercetShardEnded").len > 0;
    const struct trigger_sequence gap_end = trigger_parse_gap_end(o->body);
    const bool is_stuck =
        strcmp(gap_end.text, s->saved->after.text) == 0 && !s->saved->first.text[0];
    if (!TC_MUTANT("migrate-trimmed-records-overlooked"))
        migrate__note_gap(m, s->request.table, "records were trimmed before they were read");
    s->has_read = s->request.table->stream.is_located = false;
    s->saved->after = gap_end;
    s->saved->first = (struct trigger_sequence){0};
    if (is_gone)
        end_shard(m, s);
    else
        migrate__shard_read(m, s, is_stuck ? IDLE_MS : 0);
}

/* A shard that is given up is never read again. So it must still be missing after a listing has
 * shown that it can get no further records. */
static bool confirm_missing(struct shard *s) {
    const bool was_missing = s->is_missing;
    s->is_missing = s->open_listing < s->request.table->stream.listings;
    return (was_missing && s->is_missing) || TC_MUTANT("migrate-open-shard-given-up");
}

static void on_error(struct migrate *m, struct shard *s, const struct outcome *o) {
    const bool is_unknown = strcmp(o->error, "ResourceNotFoundException") == 0;
    const bool used_first = !s->iterator.len && !s->saved->after.text[0] && s->saved->first.text[0];
    if (is_unknown && !confirm_missing(s)) {
        migrate__stream_list_soon(m, s->request.table);
        migrate__retry(m, &s->request, "the stream lists a shard that cannot be read");
        return;
    }
    tc_buf_clear(&s->iterator);
    s->request.table->stream.has_news = true;
    if (strcmp(o->error, "ExpiredIteratorException") == 0) {
        migrate__shard_read(m, s, BUSY_MS);
    } else if (is_unknown || strcmp(o->error, "TrimmedDataAccessException") == 0) {
        skip_lost_records(m, s, o);
    } else if (used_first && strcmp(o->error, "ValidationException") == 0) {
        /* DynamoDB does not promise that a shard's starting sequence number is a position. */
        s->saved->first = (struct trigger_sequence){0};
        migrate__shard_read(m, s, 0);
    } else {
        migrate__fail_with(m, &s->request, o);
    }
}

/* ---- records */

static bool take_record(struct migrate *m, struct shard *s, const struct trigger_record *record) {
    struct table *t = s->request.table;
    const struct tc_slice key = migrate__key_of(m, t, trigger_record_keys(record));
    if (key.len == 0)
        return false;
    /* A stream that is older than the migration begins with changes that the scan covers. */
    if (record->time_us / 1000 + OLD_RECORD_MS < t->saved->since_ms)
        return true;
    const bool is_expiry =
        json_view_type(json_view_get(record->json, "userIdentity")) == JSON_OBJECT &&
        !TC_MUTANT("migrate-expiry-is-write");
    if (!is_expiry && !TC_MUTANT("migrate-drain-ignores-writes"))
        m->changed_ms = m->now_ms;
    if (!m->config.watches)
        migrate__key_changed(m, t, key, max_u64(s->read_until_ms, t->saved->since_ms));
    else if (!is_expiry)
        migrate__report(m, MIGRATE_STRAY, t, key, "");
    return true;
}

static void on_records(struct migrate *m, struct request *r, const struct outcome *o) {
    struct shard *s = TC_CONTAINER(r, struct shard, request);
    struct trigger_page page;
    bool is_valid = o->ok && trigger_parse_page(o->body, &m->arena, &page) == TC_OK;
    for (size_t i = 0; is_valid && i < page.count; i++)
        is_valid = take_record(m, s, &page.records[i]);
    if (!is_valid) {
        on_error(m, s, o);
        return;
    }
    const bool is_short = page.count < SHORT_PAGE_RECORDS && o->body.len < SHORT_PAGE_BYTES;
    bool is_current = true;
    s->read_until_ms = r->sent_ms;
    if (page.count > 0) {
        const struct trigger_record *last = &page.records[page.count - 1];
        s->saved->after = last->sequence;
        is_current = is_short && last->time_us / 1000 + CLOCKS_DIFFER_MS_MAX >= r->sent_ms;
        if (!is_current)
            s->read_until_ms = min_u64(last->time_us / 1000, r->sent_ms);
    }
    s->has_read = r->table->stream.has_news = true;
    if (page.next[0] == '\0') {
        end_shard(m, s);
        return;
    }
    set_iterator(s, page.next);
    const bool is_hurried = page.count > 0 || m->drain != DRAIN_NONE;
    const uint64_t pause_ms = m->config.watches ? WATCH_MS : is_hurried ? BUSY_MS : IDLE_MS;
    migrate__shard_read(m, s, is_current ? pause_ms : 0);
}

static void on_iterator(struct migrate *m, struct request *r, const struct outcome *o) {
    struct shard *s = TC_CONTAINER(r, struct shard, request);
    char iterator[TRIGGER_ITERATOR_BYTES];
    if (o->ok && trigger_parse_iterator(o->body, iterator) == TC_OK) {
        set_iterator(s, iterator);
        migrate__shard_read(m, s, 0);
        migrate__expedite(m, r); /* the iterator could expire behind the other shards */
    } else {
        on_error(m, s, o);
    }
}

void migrate__shard_read(struct migrate *m, struct shard *s, uint64_t delay_ms) {
    struct request *r = &s->request;
    const bool has_iterator = s->iterator.len > 0;
    struct tc_buf *out =
        migrate__begin(r, MIGRATE_SOURCE, has_iterator ? "GetRecords" : "GetShardIterator");
    const struct trigger_position position = {
        .after = s->saved->after,
        .at = s->saved->first,
        .latest = TC_MUTANT("migrate-resumes-at-latest"),
        .horizon = true,
    };
    tc_buf_clear(out);
    if (has_iterator)
        trigger_put_read(out, (const char *)s->iterator.data);
    else
        trigger_put_locate(out, r->table->saved->sides[MIGRATE_SOURCE].stream_arn, s->saved->id,
                           &position);
    r->done = has_iterator ? on_records : on_iterator;
    migrate__send(m, r, delay_ms);
}
