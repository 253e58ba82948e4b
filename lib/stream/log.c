#include "stream/log.h"

enum {
    HEAD_FRESH_MS = 20, /* for this long, all readers share the response that nothing is new */
    SHARED_FETCH_MS = 1000,
    FIRST_STEP = 16, /* the search steps back this many entries, and then ever more */
    STEP_FACTOR = 8,
};

struct stream_group *stream__log_group(struct stream_task *t, const struct stream_shard *shard) {
    return stream_cache_group(&t->service->cache, shard->group_id, stream__mono_ms(t));
}

/* ---- fetching */

static tc_err fetch_from_any(struct stream_task *t, struct stream_fetch *f) {
    const tc_err replica_err = stream__fetch_from_replicas(t, f);
    if (replica_err == TC_OK)
        return TC_OK;
    tc_err err = stream__fetch_from_archive(t, f);
    if (err == TC_ENOTFOUND)
        return TC_ECORRUPT; /* every shard starts at an archived position */
    if (err != TC_OK || f->first == 0 || f->page.entries.len > 0)
        return err;
    const bool was_archived = replica_err == TC_ESTALE || f->shard->closed_by != 0;
    return was_archived || f->head.doubtful ? TC_ECORRUPT : TC_EUNAVAILABLE;
}

static tc_err fetch(struct stream_task *t, struct stream_fetch *f, enum stream_head_source source) {
    struct stream_group *g = f->group;
    const uint64_t began_ms = stream__mono_ms(t);
    f->leader_only = source == STREAM_HEAD_LEADER;
    g->users++;
    tc_err err = source == STREAM_HEAD_ANY      ? fetch_from_any(t, f)
                 : source == STREAM_HEAD_LEADER ? stream__fetch_from_replicas(t, f)
                                                : stream__fetch_from_archive(t, f);
    g->users--;
    if (err != TC_OK) {
        tc_buf_deinit(&f->page.entries);
        if (err == TC_ECORRUPT)
            return STREAM_FAIL(t, err,
                               "the archived log of group %" PRIu64
                               " is missing or damaged at index %" PRIu64,
                               g->id, f->first);
        return STREAM_FAIL(t, err, "cannot read the log of group %" PRIu64, g->id);
    }
    if (f->head.generation != g->head.generation)
        stream_cache_forget_log(&t->service->cache, g);
    g->head = f->head;
    g->head_ms = began_ms;
    return TC_OK;
}

tc_err stream__log_head(struct stream_task *t, const struct stream_shard *shard,
                        enum stream_head_source source, struct stream_head *ret_head) {
    struct stream_fetch f = {.group = stream__log_group(t, shard), .shard = shard};
    TC_TRY(fetch(t, &f, source));
    *ret_head = f.head;
    return TC_OK;
}

/* ---- reading */

static struct stream_entries entries_from(const struct stream_page *page, uint64_t first) {
    struct stream_entries entries = {.rest = tc_buf_slice(&page->entries),
                                     .chain_before = page->chain_before};
    struct archive_entry e;
    for (uint64_t i = page->first; i < first && archive_entry_next(&entries.rest, &e); i++)
        entries.chain_before = e.chain;
    return entries;
}

/* Return the group, after waiting for any other task that is fetching the same entry. */
static struct stream_group *await_group(struct stream_task *t, const struct stream_shard *shard,
                                        uint64_t first) {
    const uint64_t until_ms = stream__mono_ms(t) + SHARED_FETCH_MS;
    struct stream_group *g;
    while ((g = stream__log_group(t, shard))->fetching == first && g->used_ms < until_ms)
        t->env->pause(t->user, STREAM_WAIT_MS);
    if (g->head.generation < shard->generation)
        stream_cache_forget_log(&t->service->cache, g);
    return g;
}

tc_err stream__log_read(struct stream_task *t, const struct stream_shard *shard, uint64_t first,
                        struct stream_entries *ret_entries, struct stream_head *ret_head) {
    struct stream_service *s = t->service;
    const uint64_t asked_ms = stream__mono_ms(t);
    struct stream_group *g = await_group(t, shard, first);
    const struct stream_page *page = stream_cache_find(&s->cache, g, first);
    if (page) {
        s->stats.cached_pages++;
        *ret_entries = entries_from(page, first);
        return TC_OK;
    }
    *ret_head = g->head;
    if (g->head.current && g->head.last < first && g->head.last >= shard->after_index &&
        first >= shard->last_index && asked_ms < g->head_ms + HEAD_FRESH_MS)
        return TC_EEND;
    struct stream_fetch f = {.group = g, .shard = shard, .first = first};
    g->fetching = first;
    tc_err err = fetch(t, &f, STREAM_HEAD_ANY);
    g->fetching = 0;
    *ret_head = f.head;
    if (err != TC_OK || f.page.entries.len == 0)
        return err != TC_OK ? err : TC_EEND;
    *(f.head.from_archive ? &s->stats.archive_pages : &s->stats.replica_pages) += 1;
    *ret_entries = entries_from(stream_cache_add(&s->cache, g, &f.page), first);
    ret_entries->from_archive = f.head.from_archive;
    return TC_OK;
}

/* ---- searching */

tc_err stream__log_search(struct stream_task *t, const struct stream_shard *shard, uint64_t last,
                          stream_side_fn *side, const void *user, struct archive_entry *ret_entry) {
    struct stream_shard range = *shard;
    struct stream_entries entries = {0};
    struct stream_head head;
    range.last_index = last + 1; /* replicas that lack an entry up to `last` are then skipped */
    /* No entry up to `low` is STREAM_AFTER. Only speed depends on `high`. */
    uint64_t low = shard->after_index, high = last + 1;
    for (uint64_t step = FIRST_STEP; low + FIRST_STEP < high; step *= STEP_FACTOR) {
        step = min_u64(step, (high - low) / 2);
        enum stream_side found = STREAM_UNKNOWN;
        TC_TRY(stream__log_read(t, &range, high - step, &entries, &head));
        while (found == STREAM_UNKNOWN && archive_entry_next(&entries.rest, ret_entry))
            found = side(user, ret_entry);
        if (found == STREAM_BEFORE)
            low = ret_entry->index;
        else
            high -= step;
    }
    while (low < last) {
        TC_TRY(stream__log_read(t, &range, low + 1, &entries, &head));
        for (; low < last && archive_entry_next(&entries.rest, ret_entry); low++)
            if (side(user, ret_entry) == STREAM_AFTER)
                return TC_OK;
    }
    return TC_EEND;
}
