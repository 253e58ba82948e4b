/* Keeps the list of a stream's shards current, and derives how far the whole stream has been read.
 * Records only name keys, so all shards are read concurrently, whatever their lineage. */
#include "migrate/private.h"

#include "base/array.h"
#include "base/assert.h"
#include "base/mutant.h"

enum {
    LISTING_MS = 10000,
    AWAITED_LISTING_MS = 1000, /* while something waits for covered_ms */
    URGENT_LISTING_MS = 200,
    /* Children can be listed late. One parent of a merge never has any. */
    CHILDREN_MS_MAX = 3000,
    REPETITIONS_MAX = 20,
    SHARDS_MAX = 1000000,
};

void migrate__note_gap(struct migrate *m, struct table *t, const char *why) {
    if (t->saved->has_gap)
        return;
    t->saved->has_gap = true;
    migrate__report(m, MIGRATE_GAP, t, TC_SLICE_EMPTY, why);
}

/* ---- the set of shards */

static struct shard *find_shard(const struct table *t, const char *id) {
    return tc_map_get(&t->stream.by_id, tc_slice_str(id));
}

/* Begin to read the saved shard at this index. */
static void open_shard(struct migrate *m, struct table *t, size_t index) {
    struct shard *s = tc_calloc(1, sizeof *s);
    s->saved = t->saved->shards[index];
    s->read_until_ms = t->saved->read_until_ms;
    s->listing = t->stream.listings + 1;
    migrate__request_init(&s->request, t, QUEUE_STREAM);
    TC_RESIZE(t->stream.shards, index + 1);
    t->stream.shards[index] = s;
    tc_map_put(&t->stream.by_id, tc_slice_str(s->saved->id), s);
    if (s->saved->is_finished)
        t->stream.ended_ms = m->now_ms;
    else
        migrate__shard_read(m, s, 0);
}

static void free_shard(struct shard *s) {
    migrate__request_deinit(&s->request);
    tc_buf_deinit(&s->iterator);
    free(s);
}

static void add_shard(struct migrate *m, struct table *t, const struct trigger_shard_info *info) {
    struct migrate_table *saved = t->saved;
    struct migrate_shard *s = tc_calloc(1, sizeof *s);
    memcpy(s->id, info->id, sizeof s->id);
    if (!TC_MUTANT("migrate-shard-begins-at-horizon"))
        s->first = info->first;
    TC_RESIZE(saved->shards, saved->shard_count + 1);
    saved->shards[saved->shard_count] = s;
    open_shard(m, t, saved->shard_count++);
    if (info->last.text[0] == '\0')
        t->stream.shards[saved->shard_count - 1]->open_listing = t->stream.listings + 1;
}

/* An unfinished shard is kept even if it is not listed. Reading it shows whether it is gone. */
static void forget_trimmed_shards(struct table *t) {
    size_t kept = 0;
    for (size_t i = 0; i < t->saved->shard_count; i++) {
        struct shard *s = t->stream.shards[i];
        if (s->saved->is_finished && s->ended_ms == 0 && s->listing < t->stream.listings) {
            tc_map_del(&t->stream.by_id, tc_slice_str(s->saved->id));
            free(s->saved);
            free_shard(s);
            continue;
        }
        t->stream.shards[kept] = s;
        t->saved->shards[kept++] = s->saved;
    }
    t->saved->shard_count = kept;
}

static bool has_ended(const struct table *t) {
    for (size_t i = 0; i < t->saved->shard_count; i++)
        if (!t->saved->shards[i]->is_finished)
            return false;
    return true;
}

/* ---- listings */

static void request_listing(struct migrate *m, struct table *t, const char *after,
                            uint64_t delay_ms) {
    struct request *r = &t->stream.request;
    tc_buf_clear(migrate__begin(r, MIGRATE_SOURCE, "DescribeStream"));
    trigger_put_describe(&r->call.body, t->saved->sides[MIGRATE_SOURCE].stream_arn, after, "");
    migrate__send(m, r, delay_ms);
}

void migrate__stream_list_soon(struct migrate *m, struct table *t) {
    struct request *r = &t->stream.request;
    if (!r->is_in_flight && r->failures == 0 && r->due_ms > m->now_ms)
        migrate__send(m, r, 0);
}

static void forget_found_shards(struct stream *st) {
    free(st->found);
    st->found = NULL;
    st->found_count = 0;
}

/* Return the id of a new shard's parent that is neither known nor new, or NULL. */
static const char *find_missing_parent(const struct table *t) {
    const struct stream *st = &t->stream;
    struct tc_map found = {0};
    const char *missing = NULL;
    for (size_t i = 0; i < st->found_count; i++)
        tc_map_put(&found, tc_slice_str(st->found[i].id), &st->found[i]);
    for (size_t i = 0; i < st->found_count && missing == NULL; i++) {
        const char *parent = st->found[i].parent;
        if (parent[0] && !find_shard(t, parent) && !tc_map_get(&found, tc_slice_str(parent)))
            missing = parent;
    }
    tc_map_deinit(&found);
    return missing;
}

/* A parent may have appeared after its page was read, so only a second listing proves it lost.
 * If trimming takes another parent each time, the repetitions end with a gap. */
static bool repeat_listing(struct migrate *m, struct table *t) {
    struct stream *st = &t->stream;
    const char *parent = find_missing_parent(t);
    if (parent == NULL || strcmp(parent, st->missing_parent) == 0 ||
        ++st->repetitions > REPETITIONS_MAX || TC_MUTANT("migrate-late-parent-is-gap"))
        return false;
    memcpy(st->missing_parent, parent, sizeof st->missing_parent);
    forget_found_shards(st);
    st->began_ms = 0;
    request_listing(m, t, "", 0);
    return true;
}

/* New shards are saved only here, together with the gap that they may show. */
static void adopt_new_shards(struct migrate *m, struct table *t) {
    struct stream *st = &t->stream;
    for (size_t i = 0; i < st->found_count; i++)
        if (!find_shard(t, st->found[i].id))
            add_shard(m, t, &st->found[i]);
    for (size_t i = 0; i < st->found_count; i++) {
        struct shard *parent = find_shard(t, st->found[i].parent);
        if (parent) {
            parent->has_child = true;
            find_shard(t, st->found[i].id)->open_ms = parent->open_ms;
        } else if (st->found[i].parent[0] && !TC_MUTANT("migrate-unseen-shard-overlooked")) {
            migrate__note_gap(m, t, "a shard was trimmed before it was read");
        }
    }
    forget_found_shards(st);
}

/* Return true if the children of a shard that has ended are still unknown. */
static bool release_ended_shards(struct table *t) {
    const struct stream *st = &t->stream;
    bool is_waiting = false;
    for (size_t i = 0; i < t->saved->shard_count; i++) {
        struct shard *s = st->shards[i];
        if (st->began_ms >= s->ended_ms + (s->has_child || st->was_disabled ? 0 : CHILDREN_MS_MAX))
            s->ended_ms = 0;
        is_waiting |= s->ended_ms > 0;
    }
    return is_waiting;
}

/* Some endpoints list an open shard with an ending sequence number. A child that is old enough
 * would have been listed, however. */
static void rule_out_old_children(struct table *t) {
    const uint64_t until_ms = t->stream.began_ms - min_u64(t->stream.began_ms, CHILDREN_MS_MAX);
    for (size_t i = 0; i < t->saved->shard_count; i++) {
        struct shard *s = t->stream.shards[i];
        if (s->has_read && !TC_MUTANT("migrate-ending-number-stops-watch"))
            s->open_ms = max_u64(s->open_ms, until_ms);
    }
}

/* Idle shards end too. A child that opened after the last write has no record. */
bool migrate__stream_awaits_children(const struct migrate *m, const struct table *t) {
    const struct stream *st = &t->stream;
    const uint64_t written_ms = TC_MUTANT("migrate-rollover-prolongs-drain")
                                    ? UINT64_MAX
                                    : max_u64(m->drain_ms, m->changed_ms);
    return m->drain == DRAIN_QUIET && st->ended_ms > 0 &&
           st->listed_ms < min_u64(st->ended_ms, written_ms) + m->quiet_ms &&
           !TC_MUTANT("migrate-drain-skips-late-child");
}

static void finish_listing(struct migrate *m, struct table *t) {
    struct stream *st = &t->stream;
    /* A shard that ended during the listing may have children that it has missed. */
    st->is_closed = st->was_disabled && ((st->had_ended && st->found_count == 0) ||
                                         TC_MUTANT("migrate-closed-stream-not-read-to-end"));
    adopt_new_shards(m, t);
    rule_out_old_children(t);
    st->listings++;
    st->repetitions = 0;
    st->listed_ms = st->began_ms;
    st->has_news = true;
    /* A write that is still unread can make a quiet drain await the children of any recent end. */
    const bool is_urgent = release_ended_shards(t) || has_ended(t) || m->drain == DRAIN_CLOSED ||
                           (m->drain == DRAIN_QUIET && st->listed_ms < st->ended_ms + m->quiet_ms);
    forget_trimmed_shards(t);
    st->began_ms = 0;
    if (!st->is_closed)
        request_listing(m, t, "", is_urgent ? URGENT_LISTING_MS : LISTING_MS);
}

static void take_listing(struct table *t, const struct trigger_listing *page) {
    struct stream *st = &t->stream;
    if (st->began_ms == 0) {
        st->began_ms = st->request.sent_ms;
        st->was_disabled = true;
        st->had_ended = has_ended(t) && st->ended_ms < st->began_ms;
    }
    st->was_disabled &= page->disabled;
    for (size_t i = 0; i < page->count; i++) {
        struct shard *known = find_shard(t, page->shards[i].id);
        if (known) {
            known->listing = st->listings + 1;
            known->open_listing = page->shards[i].last.text[0] ? 0 : known->listing;
            if (known->open_listing && known->has_read)
                known->open_ms = st->began_ms;
        } else {
            TC_GROW(st->found, st->found_count);
            st->found[st->found_count++] = page->shards[i];
        }
    }
}

static void on_listing(struct migrate *m, struct request *r, const struct outcome *o) {
    struct table *t = r->table;
    struct trigger_listing *page = tc_arena_alloc(&m->arena, sizeof *page);
    TC_ASSERT(page != NULL);
    if (strcmp(o->error, "ResourceNotFoundException") == 0) {
        migrate__fail(m, r, "the stream no longer exists");
    } else if (!o->ok || trigger_parse_listing(o->body, page) != TC_OK ||
               t->stream.found_count + t->saved->shard_count > SHARDS_MAX) {
        migrate__fail_with(m, r, o);
    } else if ((page->disabled || page->disabling) && m->drain != DRAIN_CLOSED) {
        migrate__fail(m, r, "the stream has been disabled");
    } else if (page->enabling) {
        migrate__retry(m, r, "the stream is still being enabled");
    } else {
        take_listing(t, page);
        if (page->after[0])
            request_listing(m, t, page->after, 0);
        else if (!repeat_listing(m, t))
            finish_listing(m, t);
    }
}

/* ---- the stream */

void migrate__stream_open(struct migrate *m, struct table *t) {
    migrate__request_init(&t->stream.request, t, QUEUE_LISTING);
    t->stream.request.done = on_listing;
    for (size_t i = 0; i < t->saved->shard_count; i++)
        open_shard(m, t, i);
    request_listing(m, t, "", 0);
}

void migrate__stream_close(struct table *t) {
    for (size_t i = 0; i < t->saved->shard_count; i++)
        free_shard(t->stream.shards[i]);
    free((void *)t->stream.shards);
    free(t->stream.found);
    tc_map_deinit(&t->stream.by_id);
    migrate__request_deinit(&t->stream.request);
}

static void survey_shards(struct table *t) {
    struct stream *st = &t->stream;
    uint64_t until_ms = UINT64_MAX;
    st->has_news = false;
    st->is_located = true;
    for (size_t i = 0; i < t->saved->shard_count; i++) {
        const struct shard *s = st->shards[i];
        if (!s->saved->is_finished || s->ended_ms > 0)
            until_ms = min_u64(until_ms, s->read_until_ms);
        st->is_located &= s->saved->is_finished || s->has_read;
    }
    if (until_ms == UINT64_MAX)
        until_ms = st->listed_ms;
    t->saved->read_until_ms = max_u64(until_ms, t->saved->since_ms);
}

/* A shard can have closed long before its end is read, so only a listing rules out children. */
static void advance_coverage(struct table *t) {
    struct stream *st = &t->stream;
    uint64_t until_ms = st->listed_ms;
    for (size_t i = 0; i < t->saved->shard_count; i++) {
        const struct shard *s = st->shards[i];
        const bool has_more = s->saved->is_finished
                                  ? s->ended_ms > 0 && !TC_MUTANT("migrate-late-child-overlooked")
                                  : s->has_read || !TC_MUTANT("migrate-unread-child-overlooked");
        const uint64_t open_ms = TC_MUTANT("migrate-closed-shard-is-open") ? until_ms : s->open_ms;
        if (has_more)
            until_ms = min_u64(until_ms, min_u64(s->read_until_ms, open_ms));
    }
    st->covered_ms = max_u64(st->covered_ms, until_ms);
}

void migrate__stream_plan(struct migrate *m, struct table *t) {
    /* TRIM_HORIZON reports no loss, so only the time shows one in a shard without a position. */
    if (m->now_ms > t->saved->read_until_ms + MIGRATE_BEHIND_MS_MAX &&
        !TC_MUTANT("migrate-long-absence-overlooked")) {
        migrate__note_gap(m, t, "the stream was not read for 23 hours, and keeps records for 24");
        t->stream.is_located = false;
    }
    if (t->stream.has_news && t->stream.listings > 0) {
        survey_shards(t);
        advance_coverage(t);
        t->stream.is_located &= m->now_ms <= t->saved->read_until_ms + MIGRATE_BEHIND_MS_MAX;
    }
    if ((m->config.watches || migrate__key_first(t, KEY_SETTLING)) &&
        m->now_ms >= t->stream.listed_ms + AWAITED_LISTING_MS)
        migrate__stream_list_soon(m, t);
}
