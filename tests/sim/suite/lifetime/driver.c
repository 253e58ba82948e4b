/* The course of one run: 400 days of actions and idle periods, then the final checks. */
#include "sim/suite/client/client.h"
#include "sim/suite/global/regions.h"
#include "sim/suite/lifetime/act_encryption.h"
#include "sim/suite/lifetime/act_triggers.h"
#include "sim/suite/lifetime/lifetime.h"
#include "sim/suite/lifetime/world.h"

#include <string.h>

enum {
    DAYS = 400,
    ACTIONS_MAX = 8, /* between two idle periods */
    /* The scrubber's first daily run marks a deleted backup's plan. The second may begin before
     * that day's restore point, so the third deletes the plan, and the fourth trims its log. */
    CLEANUP_ROUNDS = 4,
};

struct life life;

void suite_lifetime_log(struct suite_proc *p, enum daemon_log_level level, const char *text) {
    bool runs_jobs = strcmp(p->kind, "scrubber") == 0 || strcmp(p->kind, "backup") == 0;
    if (runs_jobs && level <= DAEMON_LOG_WARN)
        snprintf(life.warning, sizeof life.warning, "%s", text);
    if (runs_jobs && strstr(text, "restore failed, the new table"))
        snprintf(life.restore_failure, sizeof life.restore_failure, "%s", text);
    if (runs_jobs && level == DAEMON_LOG_INFO)
        life_note_stored_snapshot(p->region, text);
    /* No fault of this scenario damages data, except for one backup in a lost archive. */
    const bool is_expected = strstr(text, "table=scratch-") && strstr(text, "plan is missing");
    if (level == DAEMON_LOG_ERROR && strstr(text, "damage") && !is_expected)
        suite_fail(p->suite, "%s reports: %s", p->label, text);
}

/* Hours, days or months: each is longer than another retention period. */
static uint64_t draw_idle_ms(void) {
    switch (life_below(5)) {
    case 0:
        return tc_prng_between(&life.prng, LIFE_HOUR_MS / 4, 6 * LIFE_HOUR_MS);
    case 1:
        return tc_prng_between(&life.prng, LIFE_DAY_MS, 4 * LIFE_DAY_MS);
    case 2:
        return tc_prng_between(&life.prng, 4 * LIFE_DAY_MS, 36 * LIFE_DAY_MS);
    default:
        return tc_prng_between(&life.prng, 36 * LIFE_DAY_MS, 110 * LIFE_DAY_MS);
    }
}

static void run_actions(void) {
    for (uint32_t n = 1 + life_below(ACTIONS_MAX); n > 0 && life_ok(); n--) {
        life_triggers_step();
        life_actions_step();
    }
}

static void run_lifetime(void) {
    uint64_t end_ms = life_now_ms() + DAYS * LIFE_DAY_MS;
    for (uint32_t n = 1 + life_below(LIFE_TABLES_MAX - 1); n > 0; n--)
        life_act_create_table();
    life_run_level_2();
    run_actions();
    if (life_profile.all_indexes)
        life_act_widest_transaction();
    while (life_ok() && life_now_ms() < end_ms) {
        uint64_t idle_ms = draw_idle_ms(), now_ms = life_now_ms();
        if (now_ms + idle_ms > end_ms + LIFE_DAY_MS && now_ms < end_ms)
            idle_ms = end_ms + LIFE_DAY_MS - now_ms;
        life_idle(idle_ms);
        life_check_backup_list();
        if (idle_ms < LIFE_RETENTION_DAYS * LIFE_DAY_MS) /* the last writes may be restorable */
            life_act_restore_point();
        if (idle_ms < LIFE_DAY_MS)
            life_act_read_streams();
        run_actions();
    }
}

/* Retention counts from the restore point, and a simulated day can be too short for a new one. */
static void await_restore_point(void) {
    const uint64_t since_ns = life.suite->now_ns;
    while (life_restore_point_ms() + LIFE_HOUR_MS < life_now_ms() &&
           life_poll(since_ns, "the restore point does not advance")) {
    }
}

static void let_scrubber_clean_up(void) {
    for (int i = 0; i < CLEANUP_ROUNDS; i++) {
        if (i > 0)
            await_restore_point();
        if (i == CLEANUP_ROUNDS - 1)
            life_note_snapshots();
        life_idle(LIFE_DAY_MS + LIFE_HOUR_MS);
    }
    life_check_backup_list();
}

static void check_everything(void) {
    suite_trace(life.suite, "---- final checks");
    life_check_identities();
    life_check_triggers();
    life_act_read_streams();
    let_scrubber_clean_up();
    life_check_archive_is_trimmed();
    life_act_read_streams();
    for (size_t i = life.table_count; i-- > 0;) {
        life_check_table(life.tables[i]);
        if (life.tables[i]->pitr_since_ms)
            life_restore_points(life.tables[i]);
    }
    for (size_t i = life.backup_count; i-- > 0;)
        life_retire_backup(i);
}

static void delete_everything(void) {
    suite_trace(life.suite, "---- delete everything");
    while (life.table_count > 0 && life_ok())
        life_delete_table(life.tables[0]);
    life_idle(LIFE_DAY_MS + LIFE_HOUR_MS); /* this run may begin before the groups are deleted */
    life_idle(LIFE_DAY_MS + LIFE_HOUR_MS); /* the scrubber notices that the groups have ended */
    life_idle((LIFE_RETENTION_DAYS + 2) * LIFE_DAY_MS);
    let_scrubber_clean_up();
    life_check_archive_is_empty();
}

void life_init(struct suite *s) {
    static struct suite_clients counters;
    s->clients = &counters;
    life = (struct life){.suite = s, .prng = sim_stream(s->seed, "lifetime", 0)};
    life_profile_init();
    life.wrong_types = !life_one_in(4);
    s->swarm.storage_count = 3;
    s->swarm.canary = false;
    s->swarm.timed = true;
    s->net.delay_max_ns = tc_prng_between(&life.prng, 200, 3000) * 1000;
    s->net.window_ns = 0;
}

void suite_lifetime_run(struct suite *s) {
    life_init(s);
    s->swarm.replicators = s->seed % 5 != 2 ? 0 : s->seed % 3 == 0 ? 2 : 1;
    life_actions_choose();
    s->swarm.archive_gaps = life_one_in(2);
    life_encryption_init();
    life_profile_draw();
    s->swarm.streams = s->swarm.replicators > 0 || life_action_is_enabled(life_act_switch_stream);
    s->swarm.triggers = s->swarm.streams && s->seed % 11 < 3 ? 1 + (uint32_t)(s->seed % 2) : 0;
    suite_layout(s);
    if (s->swarm.replicators > 0)
        suite_layout(s);
    life_tool_init();
    life_faults_init();
    if (s->swarm.replicators > 0)
        regions_introduce();
    run_lifetime();
    life_finalize_upgrade(); /* snapshots of the longest keys need level 4 */
    life_encryption_finish();
    if (life_ok())
        check_everything();
    life_check_nothing_is_plain();
    if (life_ok())
        delete_everything();
}
