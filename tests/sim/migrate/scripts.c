/* Scenarios that provoke what random faults rarely do. Each ends with a cutover, so the usual
 * checks apply. */
#include "sim/migrate/world.h"

/* Nothing happens in this world unless the script does it. */
static struct replica *calm(struct world *w) {
    w->rollover = w->write_chance = 0;
    w->shard_life_ms = UINT64_MAX;
    w->settings.read_units = 0;
    w->uses_ttl = w->shuffles_shards = w->rejects_empty_shards = w->may_have_gap = false;
    for (size_t i = 0; i < w->table_count; i++)
        w->tables[i].replicas[0].has_ttl = false;
    return &w->tables[0].replicas[0];
}

static void begin(struct world *w) {
    create_state(w, MIGRATE_COPY);
    attach(w, copying);
}

static void copy_and_verify(struct world *w) {
    begin(w);
    require(w, follow_until(w, is_current, PROGRESS_MS), "the target does not become current");
}

static void change(struct world *w, struct replica *r) {
    tables_store(w, r, 0, (struct item){.version = ++w->version}, false);
}

/* The first cutover may be refused, but it must not succeed with tables that differ. */
static void finish(struct world *w) {
    w->faults = (struct faults){0};
    if (cut_over(w, PROGRESS_MS))
        return;
    require(w, follow_until(w, is_current, PROGRESS_MS), "the tables are not verified");
    require(w, cut_over(w, PROGRESS_MS), "the cutover does not succeed");
}

/* The beginning of an old stream is trimmed, which is no gap. */
static void old_stream(struct world *w) {
    struct replica *source = calm(w);
    w->shard_life_ms = SHARD_LIFE_MS;
    streams_enable(w, source);
    change(w, source);
    world_pass_hours(w, 30, false);
    copy_and_verify(w);
    finish(w);
}

/* A shard without a position is read from its trim horizon, which reports no loss. */
static void long_absence(struct world *w) {
    struct replica *source = calm(w);
    w->rejects_empty_shards = w->may_have_gap = true;
    copy_and_verify(w);
    command_stop(w);
    change(w, source);
    world_pass_hours(w, 25, false);
    finish(w);
}

static void lost_first_record(struct world *w) {
    struct replica *source = calm(w);
    copy_and_verify(w);
    command_stop(w);
    change(w, source);
    idle(w, 1000);
    streams_trim_early(w, source);
    finish(w);
}

/* Every known shard has been read to its end, and their children come and go unseen. */
static void unseen_shard(struct world *w) {
    struct replica *source = calm(w);
    copy_and_verify(w);
    w->faults.listing_delay_ms = HOUR_MS;
    streams_roll_over(w, source);
    w->faults.listing_delay_ms = 0;
    (void)follow_until(w, NULL, 1000);
    command_stop(w);
    change(w, source);
    streams_roll_over(w, source);
    world_pass_hours(w, 1, false);
    streams_trim_early(w, source);
    finish(w);
}

/* Shards appear between the pages of a listing, and a parent's id may precede the page's start. */
static void late_parent(struct world *w) {
    struct replica *source = calm(w);
    w->shuffles_shards = true;
    copy_and_verify(w);
    for (int i = 0; i < 100; i++) {
        streams_roll_over(w, source);
        (void)follow_until(w, NULL, 50);
    }
    finish(w);
}

/* The cutover begins when some shards have ended, and only a part of their children is listed. */
static void late_child(struct world *w) {
    struct replica *source = calm(w);
    copy_and_verify(w);
    w->faults.listing_delay_ms = 1500;
    streams_roll_over(w, source);
    w->faults.listing_delay_ms = 0;
    for (uint32_t key = 0; key < w->tables[0].key_count; key++)
        tables_store(w, source, key, (struct item){.version = ++w->version}, false);
    (void)follow_until(w, NULL, 600);
    finish(w);
}

/* Idle shards end more often than the quiet period, as they do in a large table. */
static void idle_rollover(struct world *w) {
    (void)calm(w);
    copy_and_verify(w);
    w->shard_life_ms = 1500;
    require(w, cut_over(w, MINUTE_MS), "the drain does not end");
}

/* A verification meets a change whose record is in a new shard. That shard is listed late,
 * or requests to list or to read it fail. */
static void unread_child(struct world *w) {
    struct replica *source = calm(w);
    w->ends_open_shards = chance(&w->operator_prng, 300);
    copy_and_verify(w);
    command_stop(w);
    migrate_table_set_pass(&command_state(w)->tables[0], MIGRATE_VERIFY_SOURCE);
    check_begin_findings(w);
    w->throttled_operation = "Scan";
    (void)follow_until(w, NULL, 1000);
    const char *const obstacles[] = {NULL, "DescribeStream", "GetShardIterator"};
    const char *obstacle = obstacles[w->seed % 3];
    w->faults.listing_delay_ms = obstacle ? 0 : 2900;
    streams_roll_over(w, source);
    change(w, source);
    w->faults.listing_delay_ms = 0;
    w->throttled_operation = "GetRecords"; /* the parent's end may be read after the doubt */
    (void)follow_until(w, NULL, below(&w->operator_prng, 3000));
    w->throttled_operation = obstacle;
    (void)follow_until(w, NULL, MINUTE_MS);
    w->throttled_operation = NULL;
    require(w, follow_until(w, is_current, PROGRESS_MS), "the target does not become current");
    check_end_findings(w);
    finish(w);
}

static bool scans_target(const struct world *w) {
    return w->command.state.tables[0].pass == MIGRATE_VERIFY_TARGET;
}

static void gap_in_last_pass(struct world *w) {
    struct replica *source = calm(w);
    begin(w);
    require(w, follow_until(w, scans_target, PROGRESS_MS), "the last pass does not begin");
    command_stop(w);
    streams_disable(w, source);
    change(w, source);
    finish(w);
}

/* An old item waits to be written during the whole verification that follows a gap. */
static void gap_during_write(struct world *w) {
    struct replica *source = calm(w);
    w->shard_life_ms = SHARD_LIFE_MS;
    copy_and_verify(w);
    w->throttled_operation = "BatchWriteItem";
    w->may_have_gap = true;
    change(w, source);
    (void)follow_until(w, NULL, 1000);
    change(w, source);
    world_pass_hours(w, 25, false);
    (void)follow_until(w, NULL, 1000);
    require(w, follow_until(w, is_verified, PROGRESS_MS), "the tables are not verified");
    w->throttled_operation = NULL;
    require(w, follow_until(w, is_current, PROGRESS_MS), "the target does not become current");
    finish(w);
}

/* A late write lands while the response to the next write of its key is on its way. */
static void late_and_slow(struct world *w) {
    (void)calm(w);
    w->settings.late_write_ms = 2000;
    w->settings.connections = 16;
    w->checkpoint_interval_ms = 50;
    copy_and_verify(w);
    w->writers = WRITERS_RUNNING;
    w->write_chance = 100;
    w->faults = (struct faults){.slow = 200, .late_write = 400};
    (void)follow_until(w, NULL, MINUTE_MS);
    finish(w);
}

/* A write of a killed run lands after a gap, and the source has returned to the target's item. */
static void late_after_gap(struct world *w) {
    struct replica *source = calm(w);
    w->settings.late_write_ms = 30000;
    copy_and_verify(w);
    const struct item original = source->rows[0].item;
    w->faults.late_write = 1000;
    change(w, source);
    (void)follow_until(w, NULL, 500);
    command_kill(w);
    w->faults.late_write = 0;
    streams_disable(w, source);
    tables_store(w, source, 0, original, false);
    require(w, follow_until(w, is_current, PROGRESS_MS), "the target does not become current");
    finish(w);
}

static const struct {
    const char *name;
    script *run;
} scripts[] = {
    {"old-stream", old_stream},
    {"long-absence", long_absence},
    {"lost-first-record", lost_first_record},
    {"unseen-shard", unseen_shard},
    {"late-parent", late_parent},
    {"late-child", late_child},
    {"idle-rollover", idle_rollover},
    {"unread-child", unread_child},
    {"gap-in-last-pass", gap_in_last_pass},
    {"gap-during-write", gap_during_write},
    {"late-and-slow", late_and_slow},
    {"late-after-gap", late_after_gap},
};

script *scripts_find(const char *name) {
    for (size_t i = 0; i < sizeof scripts / sizeof *scripts; i++)
        if (strcmp(name, scripts[i].name) == 0)
            return scripts[i].run;
    return NULL;
}
