/* The course of one seed, as an operator who uses cli/migrate would drive it.
 *
 * Most seeds migrate, cut over, reverse and cut back. Every fifth one only verifies two tables. */
#include "base/probe.h"
#include "sim/migrate/world.h"

enum {
    ATTEMPT_MS = 20000, /* for a step that faults may prevent */
};

/* ---- conditions */

static bool is_repaired(const struct world *w) {
    return w->command.status.is_verified && w->command.status.pending == 0;
}

static bool counts_invalid_items(const struct world *w) {
    uint64_t count = 0;
    for (size_t i = 0; i < w->table_count; i++)
        for (uint32_t key = 0; key < w->tables[i].key_count; key++)
            count += w->tables[i].replicas[w->home].rows[key].item.is_invalid;
    return is_current(w) && w->command.status.rejected == count;
}

/* ---- verifications */

static void freeze_some_keys(struct world *w) {
    for (struct table *t = w->tables; t < w->tables + w->table_count; t++)
        for (uint32_t i = below(&w->operator_prng, 4); i > 0; i--)
            t->notes[below(&w->operator_prng, t->key_count)].is_frozen = true;
}

/* Change, delete or add the target's item of each frozen key. */
static void plant_differences(struct world *w) {
    struct tc_prng *p = &w->operator_prng;
    for (struct table *t = w->tables; t < w->tables + w->table_count; t++)
        for (uint32_t key = 0; key < t->key_count; key++) {
            struct item item = t->replicas[w->home].rows[key].item;
            if (!t->notes[key].is_frozen || item.expires_s)
                continue;
            enum migrate_finding_kind kind = MIGRATE_CHANGED;
            if (item.version == 0) {
                kind = MIGRATE_EXTRA;
                item.version = 1;
            } else if (chance(p, 300)) {
                kind = MIGRATE_MISSING;
                item = (struct item){0};
            } else {
                item.variant = 1 + below(p, VARIANTS - 1);
            }
            tables_store(w, &t->replicas[!w->home], key, item, false);
            t->notes[key].expected = 1u << kind;
            t->notes[key].is_unlogged = true;
        }
    check_begin_findings(w);
}

/* These faults delay a record by less than the settling time, and do not end the command. */
static struct faults draw_mild_faults(struct world *w) {
    struct faults f = world_draw_faults(w);
    f.crash = f.stop = f.long_absence = f.early_trim = f.new_stream = f.invalid_item = 0;
    f.empty_page = f.throttled = 0;
    f.late_write /= 10;
    f.listing_delay_ms = f.record_delay_ms = w->settings.settle_ms / 2;
    return f;
}

static void verify_while_following(struct world *w) {
    freeze_some_keys(w);
    (void)follow_until(w, NULL, DELAY_MS_MAX + 11000); /* every shard is listed again */
    require(w, follow_until(w, is_current, PROGRESS_MS), "the target does not become current");
    command_stop(w);
    plant_differences(w);
    for (size_t i = 0; i < w->table_count; i++)
        migrate_table_set_pass(&command_state(w)->tables[i], MIGRATE_VERIFY_SOURCE);
    w->faults = draw_mild_faults(w);
    require(w, follow_until(w, is_verified, PROGRESS_MS), "a verification does not end");
    check_end_findings(w);
    w->faults = (struct faults){0};
}

static void verify_alone(struct world *w) {
    struct tc_prng *p = &w->operator_prng;
    for (struct table *t = w->tables; t < w->tables + w->table_count; t++) {
        t->replicas[0].has_ttl = chance(p, 500);
        t->replicas[1].has_ttl = chance(p, 500);
        for (uint32_t key = 0; key < t->key_count; key++)
            t->replicas[1].rows[key].item = t->replicas[0].rows[key].item;
    }
    idle(w, below(p, 10000));
    freeze_some_keys(w);
    plant_differences(w);
    create_state(w, MIGRATE_VERIFY_SOURCE);
    w->first_mirrored_version = w->version + 1;
    w->writers = chance(p, 600) ? WRITERS_MIRRORED : WRITERS_PAUSED;
    w->faults = draw_mild_faults(w);
    const bool repairs = chance(p, 500);
    command_start(w, (struct migrate_config){.scans = true, .repairs = repairs});
    require(w, run_until(w, is_repaired, PROGRESS_MS), "a verification does not end");
    command_stop(w);
    check_end_findings(w);
    w->write_chance = 0;
    idle(w, w->settings.late_write_ms + w->settings.settle_ms);
    if (repairs)
        check_tables_are_equal(w, "after a repair");
}

/* ---- a migration */

static void correct_invalid_items(struct world *w) {
    w->writers = WRITERS_PAUSED;
    require(w, follow_until(w, counts_invalid_items, PROGRESS_MS),
            "the rejected items are not counted");
    for (struct table *t = w->tables; t < w->tables + w->table_count; t++)
        for (uint32_t key = 0; key < t->key_count; key++)
            if (t->replicas[w->home].rows[key].item.is_invalid) {
                TC_PROBE("a rejected item is corrected");
                tables_store(w, &t->replicas[w->home], key, application_new_item(w), false);
            }
    w->writers = WRITERS_RUNNING;
    require(w, follow_until(w, counts_invalid_items, PROGRESS_MS),
            "a corrected item stays rejected");
}

static void move_application(struct world *w) {
    struct tc_prng *p = &w->operator_prng;
    for (int attempt = 0; attempt < 2; attempt++) {
        w->faults = world_draw_faults(w);
        (void)follow_until(w, NULL, below(p, 15000));
        if (chance(p, 800))
            (void)follow_until(w, is_verified, ATTEMPT_MS);
        if (chance(p, 700) && cut_over(w, ATTEMPT_MS)) {
            TC_PROBE("a cutover succeeds during faults");
            return;
        }
    }
    w->faults = (struct faults){0};
    (void)follow_until(w, NULL, DELAY_MS_MAX + 11000); /* every loss becomes known */
    require(w, follow_until(w, is_verified, PROGRESS_MS), "the tables are not verified");
    correct_invalid_items(w);
    if (chance(p, 500))
        verify_while_following(w);
    require(w, cut_over(w, PROGRESS_MS), "the cutover does not succeed");
}

static void migrate_and_return(struct world *w) {
    struct tc_prng *p = &w->operator_prng;
    const bool copies = chance(p, 850);
    w->writers = WRITERS_RUNNING;
    w->has_old_streams = chance(p, 200);
    if (w->has_old_streams) {
        for (struct table *t = w->tables; t < w->tables + w->table_count; t++)
            streams_enable(w, &t->replicas[0]);
        world_pass_hours(w, 1 + below(p, 40), false);
        w->may_have_gap = true;
    }
    for (struct table *t = w->tables; t < w->tables + w->table_count; t++) {
        for (uint32_t key = 0; key < t->key_count; key++) {
            t->replicas[0].rows[key].shard = NULL; /* the scan covers the earlier changes */
            t->notes[key].is_unlogged = false;
            if (!copies && chance(p, 700))
                t->replicas[1].rows[key].item =
                    chance(p, 900) ? t->replicas[0].rows[key].item : application_new_item(w);
        }
        if (!copies)
            note_differences(t);
    }
    create_state(w, copies ? MIGRATE_COPY : MIGRATE_VERIFY_SOURCE);
    attach(w, copying);
    move_application(w);
    if (chance(p, 500))
        move_application(w);
}

void run_random(struct world *w) {
    if (w->seed % 5 == 0)
        verify_alone(w);
    else
        migrate_and_return(w);
}
