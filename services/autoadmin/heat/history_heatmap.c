/* Draws one table's history on a grid. Every key that was a partition boundary during the span
 * starts a row, so a partition covers the rows of its children. If there are too many boundaries,
 * consecutive ones share a row, and the partitions that cover the same rows share a band. */
#include "base/assert.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "history_private.h"
#include "proto/arena.h"

struct grid {
    struct tc_arena *arena;
    Tercet__Pb__Heatmap *map;
    size_t tier;
    uint32_t first_column;
    uint32_t from; /* the span in ticks */
    uint32_t to;
    bool folded; /* some boundaries do not start a row */
};

static void *new_array(const struct grid *g, size_t count, size_t size) {
    void *array = tc_arena_calloc(g->arena, count + 1, size);
    TC_ASSERT(array != NULL);
    return array;
}

static uint32_t offset_ms(const struct grid *g, uint32_t tick) {
    return (uint32_t)(min_u64(max_u64(tick, g->from), g->to) - g->from) * HISTORY_TICK_MS;
}

/* ---- rows */

static int by_key(const void *a, const void *b) {
    return tc_slice_cmp(*(const struct tc_slice *)a, *(const struct tc_slice *)b);
}

static void choose_rows(struct grid *g, const struct history_table *t) {
    struct tc_slice *keys = new_array(g, t->track_count, sizeof *keys);
    size_t count = 0, distinct = 1;
    for (size_t i = 0; i < t->track_count; i++)
        if (t->tracks[i].to > g->from)
            keys[count++] = tc_buf_slice(&t->tracks[i].start);
    tc_sort(keys, count, sizeof *keys, by_key);
    for (size_t i = 1; i < count; i++)
        if (!tc_slice_eq(keys[i], keys[distinct - 1]))
            keys[distinct++] = keys[i];
    /* Equal steps give rows of equal weight; otherwise an even load would look striped. */
    size_t step = 1 + (distinct - 1) / HISTORY_ROWS_MAX;
    g->folded = step > 1;
    g->map->rows = new_array(g, HISTORY_ROWS_MAX, sizeof *g->map->rows);
    for (size_t i = 0; i < distinct; i += step)
        g->map->rows[g->map->n_rows++] = proto_bytes(tc_arena_dup(g->arena, keys[i]));
}

static uint32_t row_of(const struct grid *g, const struct tc_buf *key) {
    uint32_t row = 0;
    while (row + 1 < g->map->n_rows &&
           tc_slice_cmp(proto_slice(g->map->rows[row + 1]), tc_buf_slice(key)) <= 0)
        row++;
    return row;
}

/* ---- bands */

/* The band's cells are indexed by column until drop_idle_cells. */
static Tercet__Pb__HeatBand *band_of(const struct grid *g, const struct history_track *track) {
    Tercet__Pb__HeatBand own = TERCET__PB__HEAT_BAND__INIT;
    own.group_id = track->group_id;
    own.first_row = row_of(g, &track->start);
    own.end_row = (uint32_t)max_u64(track->end.len ? row_of(g, &track->end) : g->map->n_rows,
                                    own.first_row + 1);
    own.from_ms = offset_ms(g, track->from);
    own.to_ms = offset_ms(g, track->to);
    for (size_t i = 0; g->folded && i < g->map->n_bands; i++) {
        Tercet__Pb__HeatBand *shared = g->map->bands[i];
        if (shared->first_row != own.first_row || shared->end_row != own.end_row)
            continue;
        shared->group_id = 0;
        shared->from_ms = (uint32_t)min_u64(shared->from_ms, own.from_ms);
        shared->to_ms = (uint32_t)max_u64(shared->to_ms, own.to_ms);
        return shared;
    }
    Tercet__Pb__HeatBand *band = proto_arena_copy(g->arena, &own.base);
    band->cells = new_array(g, HISTORY_COLUMNS, sizeof(void *));
    g->map->bands[g->map->n_bands++] = band;
    return band;
}

static void draw_track(const struct grid *g, const struct history_track *track) {
    Tercet__Pb__HeatBand *band = band_of(g, track);
    for (size_t i = 0; i < track->tiers[g->tier].count; i++) {
        const struct history_sample *s = &track->tiers[g->tier].at[i];
        if (s->column < g->first_column)
            continue;
        uint32_t column = s->column - g->first_column;
        TC_ASSERT(column < HISTORY_COLUMNS);
        if (band->cells[column] == NULL)
            band->cells[column] = proto_arena_new(g->arena, &tercet__pb__heat_cell__descriptor);
        Tercet__Pb__HeatCell *cell = band->cells[column];
        cell->column = column;
        cell->read_units += s->read_units;
        cell->write_units += s->write_units;
        cell->throttled_by_partition += s->throttled_by_partition;
        cell->throttled_by_node += s->throttled_by_node;
        cell->load_permille = (uint32_t)max_u64(cell->load_permille, s->load_permille);
    }
}

static void drop_idle_cells(Tercet__Pb__HeatBand *band) {
    for (size_t i = 0; i < HISTORY_COLUMNS; i++)
        if (band->cells[i])
            band->cells[band->n_cells++] = band->cells[i];
}

/* ---- the heatmap */

static void draw_event(const struct grid *g, const struct history_event *e) {
    Tercet__Pb__HeatEvent *event = proto_arena_new(g->arena, &tercet__pb__heat_event__descriptor);
    event->kind = e->kind;
    event->from_ms = offset_ms(g, e->from);
    event->to_ms = offset_ms(g, e->to);
    event->row = row_of(g, &e->key);
    event->key = proto_bytes(tc_arena_dup(g->arena, tc_buf_slice(&e->key)));
    event->group_id = e->group_id;
    event->reason = proto_arena_text(g->arena, tc_buf_slice(&e->reason));
    event->permille = e->permille;
    g->map->events[g->map->n_events++] = event;
}

static void draw_table(struct grid *g, const struct history_table *t) {
    choose_rows(g, t);
    g->map->bands = new_array(g, t->track_count, sizeof(void *));
    for (size_t i = 0; i < t->track_count; i++)
        if (t->tracks[i].to > g->from)
            draw_track(g, &t->tracks[i]);
    for (size_t i = 0; i < g->map->n_bands; i++)
        drop_idle_cells(g->map->bands[i]);
    g->map->events = new_array(g, t->event_count, sizeof(void *));
    for (size_t i = 0; i < t->event_count; i++)
        if (t->events[i].to > g->from)
            draw_event(g, &t->events[i]);
}

static size_t tier_for(uint64_t span_ms) {
    size_t tier = 0;
    while (tier + 1 < HISTORY_TIERS &&
           (uint64_t)history__column_ticks(tier) * HISTORY_COLUMNS * HISTORY_TICK_MS < span_ms)
        tier++;
    return tier;
}

Tercet__Pb__Heatmap *history_heatmap(const struct history *h,
                                     const Tercet__Pb__HeatmapRequest *request, uint64_t now_ms,
                                     struct tc_arena *arena) {
    struct grid g = {.arena = arena, .tier = tier_for(request->span_ms), .to = h->now};
    g.first_column = history__first_column(h, g.tier);
    g.from = g.first_column * history__column_ticks(g.tier);
    g.map = proto_arena_new(arena, &tercet__pb__heatmap__descriptor);
    g.map->column_ms = history__column_ticks(g.tier) * HISTORY_TICK_MS;
    g.map->span_ms = offset_ms(&g, h->now);
    g.map->start_ms = now_ms - g.map->span_ms;
    const struct history_table *t = history__table(h, request->table_id);
    if (t)
        draw_table(&g, t);
    return g.map;
}
