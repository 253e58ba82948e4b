/* The cutover, in the steps of cli/migrate/cutover.c. */
#include "sim/migrate/world.h"

#include <stdio.h>

enum {
    QUIET_MS = 2000,
};

static bool is_caught_up_or_blocked(const struct world *w) {
    const struct migrate_status *s = &w->command.status;
    return !s->is_verified || (s->is_located && s->wait_ms == 0 && s->lag_ms < 2000);
}

static bool is_drained(const struct world *w) {
    return w->command.status.is_drained;
}

static bool is_complete(const struct world *w) {
    return w->command.status.is_verified && w->command.status.rejected == 0;
}

static void stop_writers_slowly(struct world *w) {
    w->writers = WRITERS_RUNNING;
    idle(w, below(&w->operator_prng, 500));
    w->writers = WRITERS_PAUSED;
}

static bool drain(struct world *w, bool closes, uint64_t patience_ms) {
    struct migrate *m = w->command.migration;
    const uint64_t quiet_ms = closes ? below(&w->operator_prng, 500) : QUIET_MS;
    migrate_drain(m, quiet_ms, w->now_ms);
    if (!closes)
        stop_writers_slowly(w);
    if (!run_until(w, is_drained, patience_ms) || !is_complete(w))
        return false;
    if (w->now_ms < w->command.changed_ms + quiet_ms)
        fail(w, "the drain ends although the streams have not been quiet");
    if (!closes)
        return true;
    stop_writers_slowly(w);
    migrate_drain_closed(m, w->now_ms);
    for (struct table *t = w->tables; t < w->tables + w->table_count; t++)
        streams_disable(w, &t->replicas[w->home]);
    return run_until(w, is_drained, patience_ms) && is_complete(w);
}

/* A quiet drain proves nothing, so it is used only if no record can be delayed for that long. */
static bool can_trust_quiet(const struct world *w) {
    return w->faults.empty_page == 0 && w->faults.early_trim == 0 &&
           w->faults.record_delay_ms < QUIET_MS && w->faults.listing_delay_ms < QUIET_MS &&
           w->now_ms > w->delayed_until_ms;
}

static void watch_for_strays(struct world *w) {
    struct table *t = &w->tables[below(&w->operator_prng, w->table_count)];
    const uint32_t key = below(&w->operator_prng, t->key_count);
    const bool has_stray = chance(&w->operator_prng, 500);
    w->faults = (struct faults){0};
    check_begin_findings(w);
    command_start(w, (struct migrate_config){.watches = true});
    if (has_stray) {
        tables_store(w, &t->replicas[w->home], key, (struct item){.version = ++w->version}, false);
        t->notes[key].expected = 1u << MIGRATE_STRAY;
    }
    const uint64_t until_ms = w->now_ms + DELAY_MS_MAX;
    while (step(w) && w->command.status.covered_ms < until_ms)
        require(w, w->now_ms < until_ms + MINUTE_MS, "the watch does not end");
    command_stop(w);
    check_end_findings(w);
    if (has_stray) /* the operator applies it to the new side */
        tables_store(w, &t->replicas[!w->home], key, t->replicas[w->home].rows[key].item, false);
}

static void switch_sides(struct world *w, bool has_closed) {
    check_tables_are_equal(w, has_closed ? "after a proven drain" : "after a quiet drain");
    w->is_switching = true;
    command_stop(w);
    struct migrate_state *s = command_state(w);
    s->phase = MIGRATE_SWITCHING;
    s->switched_ms = w->now_ms;
    for (struct table *t = w->tables; t < w->tables + w->table_count; t++) {
        struct replica *target = &t->replicas[!w->home];
        streams_enable(w, target);
        (void)snprintf(s->tables[t - w->tables].sides[MIGRATE_TARGET].stream_arn, TRIGGER_ARN_BYTES,
                       "%s", streams_enabled(target)->arn);
        target->has_ttl = w->uses_ttl;
    }
    command_save(w);
    if (!has_closed)
        watch_for_strays(w);
    idle(w, w->settings.late_write_ms);
    check_tables_are_equal(w, "some time after the switch");
    migrate_state_exchange(command_state(w));
    command_save(w);
    w->home = !w->home;
    w->is_switching = false;
    w->may_have_gap |= w->has_old_streams;
    for (struct table *t = w->tables; t < w->tables + w->table_count; t++)
        note_differences(t);
}

bool cut_over(struct world *w, uint64_t patience_ms) {
    command_stop(w);
    if (chance(&w->operator_prng, w->faults.long_absence * 300))
        pass_hours(w);
    attach(w, (struct migrate_config){.follows = true});
    bool ok = run_until(w, is_caught_up_or_blocked, patience_ms) && is_complete(w);
    w->writers = WRITERS_PAUSED;
    const bool closes = chance(&w->operator_prng, 600) || !can_trust_quiet(w);
    ok = ok && drain(w, closes, patience_ms);
    if (ok)
        switch_sides(w, closes);
    else
        command_stop(w);
    w->writers = WRITERS_RUNNING;
    return ok;
}
