/* Draws a seed's tables, options and faults, and advances the time. */
#include "sim/migrate/world.h"

#include "sim/kit/stream.h"

#include <stdio.h>

#define ONE_OF(p, ...)                                                                             \
    ((const uint32_t[]){                                                                           \
        __VA_ARGS__})[below(p, sizeof((uint32_t[]){__VA_ARGS__}) / sizeof(uint32_t))]

static void init_replica(struct world *w, struct table *t, uint32_t endpoint) {
    struct replica *r = &t->replicas[endpoint];
    r->table = t;
    (void)snprintf(r->name, sizeof r->name, "%s-%d", endpoint ? "new" : "old",
                   (int)(t - w->tables));
    r->rows = tc_calloc(t->key_count, sizeof *r->rows);
    r->scan_order = tc_calloc(t->key_count, sizeof *r->scan_order);
    for (uint32_t key = 0; key < t->key_count; key++) {
        const uint32_t other = below(&w->endpoint_prng, key + 1);
        r->scan_order[key] = r->scan_order[other];
        r->scan_order[other] = key;
    }
    for (uint32_t position = 0; position < t->key_count; position++)
        r->rows[r->scan_order[position]].position = position;
}

static void init_table(struct world *w, struct table *t) {
    struct tc_prng *p = &w->operator_prng;
    t->key_type = below(p, KEY_TYPES);
    t->key_count = ONE_OF(p, 4, 12, 40, 40, 120, 400);
    t->item_bytes = ONE_OF(p, 200, 200, 4000, ITEM_BYTES_MAX);
    t->notes = tc_calloc(t->key_count, sizeof *t->notes);
    init_replica(w, t, 0);
    init_replica(w, t, 1);
    t->replicas[0].has_ttl = w->uses_ttl;
    const uint32_t filled = ONE_OF(p, 0, 500, 800, 800, 1000);
    for (uint32_t key = 0; key < t->key_count; key++)
        if (chance(p, filled))
            t->replicas[0].rows[key].item = application_new_item(w);
}

void world_init(struct world *w) {
    struct tc_prng *p = &w->operator_prng;
    *p = sim_stream(w->seed, "operator", 0);
    w->application_prng = sim_stream(w->seed, "application", 0);
    w->network_prng = sim_stream(w->seed, "network", 0);
    w->endpoint_prng = sim_stream(w->seed, "endpoints", 0);
    w->text_prng = sim_stream(w->seed, "text", 0);
    w->now_ms = 1479499700000;
    w->sequence = 950;
    w->version = 2;
    w->shuffles_shards = chance(p, 200);
    w->has_short_sequences = chance(p, 200);
    w->rejects_empty_shards = chance(p, 200);
    w->rollover = ONE_OF(p, 0, 1, 3);
    w->shard_life_ms = SHARD_LIFE_MS;
    w->reuses_versions = chance(p, 300);
    w->uses_ttl = chance(p, 400);
    w->checkpoint_interval_ms = ONE_OF(p, 50, 300, 1000, 5000);
    w->settings.connections = ONE_OF(p, 1, 2, 4, 16);
    w->settings.read_units = ONE_OF(p, 0, 0, 60, 1000);
    w->settings.late_write_ms = ONE_OF(p, 300, 2000, 6000);
    w->settings.settle_ms = ONE_OF(p, 500, 1000);
    /* The changes must leave the scans some of the read units. */
    w->write_chance = w->settings.read_units == 60 ? 30 : ONE_OF(p, 10, 60, 250);
    w->table_count = ONE_OF(p, 1, 1, 2, TABLES_MAX);
    for (struct table *t = w->tables; t < w->tables + w->table_count; t++)
        init_table(w, t);
}

void world_deinit(struct world *w) {
    command_kill(w);
    tc_buf_deinit(&w->command.file);
    network_free(w);
    for (struct table *t = w->tables; t < w->tables + w->table_count; t++) {
        for (struct replica *r = t->replicas; r < t->replicas + 2; r++) {
            streams_free(r);
            free(r->rows);
            free(r->scan_order);
        }
        free(t->notes);
    }
    tc_arena_deinit(&w->arena);
}

/* Each fault is absent from about half of the draws, so that no fault always hides another. */
struct faults world_draw_faults(struct world *w) {
    struct tc_prng *p = &w->operator_prng;
    struct faults f = {0};
    f.slow = ONE_OF(p, 0, 20, 200);
    f.slow_scan = ONE_OF(p, 0, 500);
    f.not_sent = ONE_OF(p, 0, 0, 30);
    f.throttled = ONE_OF(p, 0, 0, 10, 100);
    f.server_error = ONE_OF(p, 0, 0, 30);
    f.lost_response = ONE_OF(p, 0, 0, 30);
    f.late_write = ONE_OF(p, 0, 0, 20, 200);
    f.too_long = ONE_OF(p, 0, 100);
    f.unprocessed = ONE_OF(p, 0, 300);
    f.empty_page = ONE_OF(p, 0, 0, 100, 600);
    f.expired_iterator = ONE_OF(p, 0, 20);
    f.unknown_shard = ONE_OF(p, 0, 300);
    f.crash = ONE_OF(p, 0, 1, 4);
    f.stop = ONE_OF(p, 0, 0, 3);
    f.long_absence = ONE_OF(p, 0, 0, 0, 1);
    f.early_trim = w->rejects_empty_shards ? 0 : ONE_OF(p, 0, 0, 0, 0, 3);
    f.new_stream = ONE_OF(p, 0, 0, 0, 0, 1);
    f.invalid_item = ONE_OF(p, 0, 0, 0, 20);
    f.record_delay_ms = ONE_OF(p, 0, 200, 200, DELAY_MS_MAX);
    f.listing_delay_ms = ONE_OF(p, 0, 1000, DELAY_MS_MAX);
    return f;
}

static void advance(struct world *w, uint64_t ms) {
    w->now_ms += ms;
    network_tick(w);
    application_tick(w);
    for (struct table *t = w->tables; t < w->tables + w->table_count; t++) {
        streams_tick(w, &t->replicas[0]);
        streams_tick(w, &t->replicas[1]);
    }
    command_tick(w);
}

void world_tick(struct world *w) {
    advance(w, 1 + below(&w->operator_prng, 30));
}

/* A request takes a tick, so a command that gets only long ticks would really fall a day behind.
 * These short ones close no shards, which could add work faster than the command does it. */
static void let_command_catch_up(struct world *w) {
    const uint32_t rollover = w->rollover;
    w->rollover = 0;
    for (int i = 0; i < 200 && w->command.status.lag_ms > MINUTE_MS; i++)
        world_tick(w);
    w->rollover = rollover;
}

void world_pass_hours(struct world *w, uint64_t hours, bool command_runs) {
    const uint64_t end_ms = w->now_ms + hours * HOUR_MS;
    trace(w, "%u hours pass", (unsigned)hours);
    w->command.is_suspended = !command_runs;
    while (w->now_ms < end_ms) {
        advance(w, 5 * MINUTE_MS);
        if (command_runs)
            let_command_catch_up(w);
    }
    w->command.is_suspended = false;
}
