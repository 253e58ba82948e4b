/* Records and expires the history. */
#include "base/alloc.h"
#include "base/assert.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "core/heat/heat.h"
#include "core/item/capacity.h"
#include "history_private.h"
#include "proto/bytes.h"

enum {
    EVENT_GAP_TICKS = 12, /* an event that recurs within this time continues */
    RECENT_TICKS = 120,   /* time constant of recent_units */
};

struct history_table *history__table(const struct history *h, uint64_t table_id) {
    return tc_map_get(&h->tables, tc_map_u64_key(&table_id));
}

uint32_t history__column_ticks(size_t tier) {
    static const uint32_t ticks[HISTORY_TIERS] = {1, 6, 36};
    return ticks[tier];
}

uint32_t history__first_column(const struct history *h, size_t tier) {
    uint32_t ticks = history__column_ticks(tier), end = (h->now + ticks - 1) / ticks;
    return end > HISTORY_COLUMNS ? end - HISTORY_COLUMNS : 0;
}

static void *resize(void *array, size_t count, size_t size) {
    if (count == 0) {
        free(array);
        return NULL;
    }
    return tc_realloc(array, count, size);
}

static struct tc_buf copy_of(struct tc_slice bytes) {
    struct tc_buf copy = {0};
    tc_buf_append_slice(&copy, bytes);
    return copy;
}

/* Return the current partition that contains the key. */
static struct history_track *track_at(const struct history_table *t, struct tc_slice key) {
    size_t low = 0, high = t->current_count;
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        if (tc_slice_cmp(tc_buf_slice(&t->tracks[middle].start), key) <= 0)
            low = middle;
        else
            high = middle;
    }
    return &t->tracks[low];
}

/* ---- events */

static void remove_event(struct history_table *t, size_t at) {
    tc_buf_deinit(&t->events[at].key);
    tc_buf_deinit(&t->events[at].reason);
    memmove(&t->events[at], &t->events[at + 1], (--t->event_count - at) * sizeof *t->events);
}

/* Each kind has its own limit, so that changing hot keys do not displace the splits. */
static struct history_event *add_event(struct history_table *t, Tercet__Pb__HeatEventKind kind,
                                       struct tc_slice key, uint32_t now) {
    size_t count = 0, oldest = 0;
    for (size_t i = 0; i < t->event_count; i++)
        if (t->events[i].kind == kind && (count++ == 0 || t->events[i].to < t->events[oldest].to))
            oldest = i;
    if (count == HISTORY_EVENTS_MAX)
        remove_event(t, oldest);
    t->events = resize(t->events, t->event_count + 1, sizeof *t->events);
    TC_ASSERT(t->events != NULL);
    t->events[t->event_count] = (struct history_event){.kind = kind,
                                                       .from = now,
                                                       .to = now,
                                                       .group_id = track_at(t, key)->group_id,
                                                       .key = copy_of(key)};
    return &t->events[t->event_count++];
}

/* Extend the matching recent event, or add one. */
static struct history_event *continue_event(struct history_table *t, Tercet__Pb__HeatEventKind kind,
                                            struct tc_slice key, struct tc_slice reason,
                                            uint32_t now) {
    uint64_t group_id = track_at(t, key)->group_id;
    for (size_t i = 0; i < t->event_count; i++) {
        struct history_event *e = &t->events[i];
        if (e->kind == kind && e->group_id == group_id && e->to + EVENT_GAP_TICKS >= now &&
            tc_slice_eq(tc_buf_slice(&e->key), key) &&
            tc_slice_eq(tc_buf_slice(&e->reason), reason)) {
            e->to = now;
            return e;
        }
    }
    struct history_event *e = add_event(t, kind, key, now);
    e->reason = copy_of(reason);
    return e;
}

static void add_refusal(struct history_table *t, const struct history_track *track,
                        const char *reason, uint32_t now) {
    (void)continue_event(t, TERCET__PB__HEAT_EVENT_KIND__HEAT_EVENT_REFUSAL,
                         tc_buf_slice(&track->start), tc_slice_str(reason), now);
}

void history_add_refusal(struct history *h, uint64_t table_id, uint64_t group_id,
                         const char *reason) {
    struct history_table *t = history__table(h, table_id);
    for (size_t i = 0; t && i < t->current_count; i++)
        if (t->tracks[i].group_id == group_id)
            add_refusal(t, &t->tracks[i], reason, h->now);
}

/* ---- layouts */

/* A boundary that only the new layout has is a split. One that only the old has is a merge. */
static void add_boundary_events(struct history_table *t, const struct history_layout *l,
                                uint32_t now) {
    for (size_t before = 0, after = 0; before < t->current_count || after < l->count;) {
        int order = before == t->current_count ? 1 : -1;
        if (before < t->current_count && after < l->count)
            order =
                tc_slice_cmp(tc_buf_slice(&t->tracks[before].start), l->partitions[after].start);
        if (order < 0)
            (void)add_event(t, TERCET__PB__HEAT_EVENT_KIND__HEAT_EVENT_MERGE,
                            tc_buf_slice(&t->tracks[before].start), now);
        if (order > 0)
            (void)add_event(t, TERCET__PB__HEAT_EVENT_KIND__HEAT_EVENT_SPLIT,
                            l->partitions[after].start, now);
        before += order <= 0;
        after += order >= 0;
    }
}

static struct history_track new_track(const struct history_layout *l, size_t i, uint32_t from) {
    return (struct history_track){
        .group_id = l->partitions[i].group_id,
        .start = copy_of(l->partitions[i].start),
        .end = copy_of(i + 1 < l->count ? l->partitions[i + 1].start : TC_SLICE_EMPTY),
        .from = from,
        .to = UINT32_MAX};
}

static void replace_tracks(struct history_table *t, const struct history_layout *l, uint32_t now) {
    struct history_track *tracks = tc_calloc(l->count + t->track_count, sizeof *tracks);
    bool *kept = tc_calloc(t->track_count, sizeof *kept);
    for (size_t i = 0; i < l->count; i++) {
        const struct history_track *old = track_at(t, l->partitions[i].start);
        bool same = old->group_id == l->partitions[i].group_id;
        tracks[i] = same ? *old : new_track(l, i, now);
        kept[old - t->tracks] |= same;
    }
    size_t count = l->count;
    for (size_t i = 0; i < t->track_count; i++)
        if (!kept[i]) {
            tracks[count] = t->tracks[i];
            tracks[count++].to = (uint32_t)min_u64(t->tracks[i].to, now);
        }
    free(kept);
    free(t->tracks);
    t->tracks = resize(tracks, count, sizeof *tracks);
    t->track_count = count;
}

static struct history_table *add_table(struct history *h, uint64_t table_id,
                                       const struct history_layout *l) {
    struct history_table *t = tc_malloc(sizeof *t);
    struct history_track *tracks = tc_calloc(l->count, sizeof *tracks);
    for (size_t i = 0; i < l->count; i++)
        tracks[i] = new_track(l, i, /* from= */ 0);
    *t = (struct history_table){
        .id = table_id, .active = h->now, .tracks = tracks, .track_count = l->count};
    (void)tc_map_put(&h->tables, tc_map_u64_key(&table_id), t);
    return t;
}

void history_set_layout(struct history *h, uint64_t table_id, const struct history_layout *layout) {
    TC_ASSERT(layout->count > 0 && layout->partitions[0].start.len == 0);
    struct history_table *t = history__table(h, table_id);
    if (t) {
        add_boundary_events(t, layout, h->now);
        replace_tracks(t, layout, h->now);
    } else {
        t = add_table(h, table_id, layout);
    }
    t->current_count = layout->count;
    t->version = layout->version;
}

uint64_t history_version(const struct history *h, uint64_t table_id) {
    const struct history_table *t = history__table(h, table_id);
    return t ? t->version : 0;
}

bool history_next(const struct history *h, size_t *at, uint64_t *ret_table_id) {
    struct tc_slice key;
    void *table;
    if (!tc_map_next(&h->tables, at, &key, &table))
        return false;
    *ret_table_id = ((const struct history_table *)table)->id;
    return true;
}

/* ---- samples */

static struct history_sample *sample_at(struct history_series *s, uint32_t column) {
    size_t at = s->count;
    while (at > 0 && s->at[at - 1].column >= column)
        at--;
    if (at == s->count || s->at[at].column != column) {
        s->at = resize(s->at, s->count + 1, sizeof *s->at);
        TC_ASSERT(s->at != NULL);
        memmove(&s->at[at + 1], &s->at[at], (s->count++ - at) * sizeof *s->at);
        s->at[at] = (struct history_sample){.column = column};
    }
    return &s->at[at];
}

/* Spread the counts evenly over the ticks [from, to). */
static void add_samples(struct history_track *track, const Tercet__Pb__ReplicaActivity *a,
                        uint32_t from, uint32_t to) {
    const float ticks = (float)(to - from);
    for (uint32_t tick = from; tick < to; tick++)
        for (size_t tier = 0; tier < HISTORY_TIERS; tier++) {
            struct history_sample *s =
                sample_at(&track->tiers[tier], tick / history__column_ticks(tier));
            s->read_units += (float)a->read_mu / CAPACITY_UNIT_MU / ticks;
            s->write_units += (float)a->write_mu / CAPACITY_UNIT_MU / ticks;
            s->throttled_by_partition += (float)a->throttled_by_partition / ticks;
            s->throttled_by_node += (float)a->throttled_by_node / ticks;
            s->load_permille = (uint32_t)max_u64(s->load_permille, a->load_permille);
        }
}

void history_add(struct history *h, const Tercet__Pb__ReplicaActivity *a, uint64_t interval_ms) {
    struct history_table *t = history__table(h, a->table_id);
    if (t == NULL || interval_ms > HISTORY_INTERVAL_MS_MAX)
        return;
    struct history_track *track = track_at(t, proto_slice(a->start));
    uint64_t ticks = max_u64((interval_ms + HISTORY_TICK_MS / 2) / HISTORY_TICK_MS, 1);
    add_samples(track, a, h->now - (uint32_t)min_u64(ticks, h->now - track->from), h->now);
    t->active = h->now;
    t->recent_units += (double)(a->read_mu + a->write_mu) / CAPACITY_UNIT_MU;

    const char *refusal = heat_refusal(a->split_kind);
    if (refusal)
        add_refusal(t, track, refusal, h->now);
    if (a->top_permille >= HISTORY_HOT_KEY_PERMILLE) {
        struct history_event *e = continue_event(t, TERCET__PB__HEAT_EVENT_KIND__HEAT_EVENT_HOT_KEY,
                                                 proto_slice(a->top_key), TC_SLICE_EMPTY, h->now);
        e->permille = (uint32_t)max_u64(e->permille, a->top_permille);
    }
}

/* ---- expiry */

static void free_track(struct history_track *track) {
    tc_buf_deinit(&track->start);
    tc_buf_deinit(&track->end);
    for (size_t tier = 0; tier < HISTORY_TIERS; tier++)
        free(track->tiers[tier].at);
}

void history_forget(struct history *h, uint64_t table_id) {
    struct history_table *t = tc_map_del(&h->tables, tc_map_u64_key(&table_id));
    if (t == NULL)
        return;
    for (size_t i = 0; i < t->track_count; i++)
        free_track(&t->tracks[i]);
    while (t->event_count > 0)
        remove_event(t, t->event_count - 1);
    free(t->tracks);
    free(t->events);
    free(t);
}

void history_deinit(struct history *h) {
    uint64_t table_id;
    for (size_t at = 0; history_next(h, &at, &table_id);)
        history_forget(h, table_id);
    tc_map_deinit(&h->tables);
    *h = (struct history){0};
}

static void expire_series(struct history_series *s, uint32_t first_column) {
    size_t expired = 0;
    while (expired < s->count && s->at[expired].column < first_column)
        expired++;
    if (expired == 0)
        return;
    s->count -= expired;
    memmove(s->at, s->at + expired, s->count * sizeof *s->at);
    s->at = resize(s->at, s->count, sizeof *s->at);
}

static void expire_table(const struct history *h, struct history_table *t, uint32_t first_tick) {
    /* Retired tracks are sorted from the newest to the oldest. */
    while (t->tracks[t->track_count - 1].to <= first_tick)
        free_track(&t->tracks[--t->track_count]);
    for (size_t tier = 0; tier < HISTORY_TIERS; tier++)
        for (size_t i = 0; i < t->track_count; i++)
            expire_series(&t->tracks[i].tiers[tier], history__first_column(h, tier));
    for (size_t i = t->event_count; i-- > 0;)
        if (t->events[i].to <= first_tick)
            remove_event(t, i);
    t->recent_units -= t->recent_units / RECENT_TICKS;
}

static size_t table_bytes(const struct history_table *t) {
    size_t bytes = sizeof *t;
    for (size_t i = 0; i < t->track_count; i++) {
        bytes += sizeof *t->tracks + t->tracks[i].start.cap + t->tracks[i].end.cap;
        for (size_t tier = 0; tier < HISTORY_TIERS; tier++)
            bytes += t->tracks[i].tiers[tier].count * sizeof(struct history_sample);
    }
    for (size_t i = 0; i < t->event_count; i++)
        bytes += sizeof *t->events + t->events[i].key.cap + t->events[i].reason.cap;
    return bytes;
}

static int by_recent_units(const void *a, const void *b) {
    const struct history_table *x = *(struct history_table *const *)a,
                               *y = *(struct history_table *const *)b;
    int order = (x->recent_units > y->recent_units) - (x->recent_units < y->recent_units);
    return order ? order : (x->id > y->id) - (x->id < y->id);
}

size_t history_trim(struct history *h, size_t bytes_max) {
    const uint32_t first_tick =
        history__first_column(h, HISTORY_TIERS - 1) * history__column_ticks(HISTORY_TIERS - 1);
    struct history_table **tables = tc_calloc(h->tables.count + 1, sizeof(void *));
    size_t count = 0, bytes = 0;
    uint64_t table_id;
    for (size_t at = 0; history_next(h, &at, &table_id);) {
        struct history_table *t = history__table(h, table_id);
        if (t->active <= first_tick) {
            history_forget(h, table_id);
            continue;
        }
        expire_table(h, t, first_tick);
        bytes += table_bytes(t);
        tables[count++] = t;
    }
    if (bytes > bytes_max)
        tc_sort(tables, count, sizeof(void *), by_recent_units);
    for (size_t i = 0; i < count && bytes > bytes_max; i++) {
        bytes -= table_bytes(tables[i]);
        history_forget(h, tables[i]->id);
    }
    free(tables);
    return bytes;
}
