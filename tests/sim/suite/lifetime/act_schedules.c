/* Runs a backup schedule for a few periods, under transactions and faults. The daemons also update
 * the archive's copy meanwhile, from which a later action may restore the cluster. */
#include "sim/suite/lifetime/act_schedules.h"

#include "base/probe.h"
#include "schema/backup.h"
#include "sim/suite/lifetime/object_store.h"
#include "sim/suite/lifetime/world.h"

#include <stdlib.h>

#define BACKUP_NAME "scheduled$4s"

enum {
    PERIOD_MS = 4000,
    KEEP = 2,
};

struct listed_series {
    size_t count, available;
    uint64_t oldest_ms;
};

static uint64_t creation_ms(struct tc_slice summary) {
    char text[32];
    const struct tc_slice seconds = suite_json_get(summary, "BackupCreationDateTime");
    snprintf(text, sizeof text, "%.*s", TC_SLICE_ARGS(seconds));
    return (uint64_t)(strtod(text, NULL) * 1000 + 0.5);
}

static struct listed_series list_series(void) {
    struct life_call c = {0};
    struct listed_series series = {0};
    struct tc_slice summary;
    uint64_t period = 0;
    life_call_start(&c, "ListBackups", "{}");
    (void)life_call_require(&c, NULL);
    const struct tc_slice list = life_call_get(&c, "BackupSummaries");
    for (size_t i = 0; (summary = suite_json_at(list, i)).len > 0; i++) {
        if (!suite_json_is(summary, "BackupName", BACKUP_NAME))
            continue;
        if (creation_ms(summary) / PERIOD_MS <= period)
            suite_fail(life.suite, "a period has two backups: %.*s", TC_SLICE_ARGS(summary));
        period = creation_ms(summary) / PERIOD_MS;
        if (series.count++ == 0)
            series.oldest_ms = creation_ms(summary);
        series.available += suite_json_is(summary, "BackupStatus", "AVAILABLE");
    }
    life_call_deinit(&c);
    return series;
}

/* Restart the backup daemons with the schedule, or without it if `t` is NULL. Return false if there
 * are none. */
static bool configure_daemons(const struct life_table *t) {
    static size_t plain_len[SUITE_PROCS_MAX];
    struct suite *s = life.suite;
    bool has_daemon = false;
    for (struct suite_proc *p = s->procs; p < s->procs + s->proc_count; p++) {
        if (!suite_proc_is_local(p, "backup"))
            continue;
        has_daemon = true;
        life_stop(p);
        if (t) {
            TC_IGNORE(tc_fs_mkdir(sim_fs_fs(p->fs), LIFE_COPY_DIRECTORY)); /* it may exist */
            plain_len[p->id] = p->args.len;
            suite_proc_arg(p, "--backup-schedules=every 4s keep %d table %s", KEEP, t->name);
            suite_proc_arg(p, "--archive-copy=dir:" LIFE_COPY_DIRECTORY);
        } else {
            p->args.len = plain_len[p->id];
            p->arg_count -= 2;
        }
        life_start(p);
    }
    return has_daemon;
}

static void await_first_deletion(struct life_table *t) {
    const uint64_t since_ns = life.suite->now_ns;
    uint64_t first_ms = 0;
    struct listed_series series;
    do {
        (void)life_transact(t, -1);
        life_sleep_ms(life_below(1000));
        series = list_series();
        first_ms = first_ms ? first_ms : series.oldest_ms;
    } while (series.oldest_ms == first_ms &&
             life_poll(since_ns, "the schedule has %zu backups, and deletes none", series.count));
    if (series.available < KEEP)
        suite_fail(life.suite, "retention has left %zu available backups", series.available);
}

void life_act_schedule_backups(void) {
    struct life_table *t = life_any_table();
    if (!configure_daemons(t))
        return;
    TC_PROBE("lifetime: backups are scheduled");
    if (life_one_in(2))
        life_act_restart();
    if (life_one_in(3))
        life_act_outage();
    await_first_deletion(t);
    (void)configure_daemons(NULL);
    life_sleep_ms(PERIOD_MS); /* a write of a killed daemon may be in flight */
    const uint64_t at_ms = list_series().oldest_ms + SCHEMA_CLOCK_SKEW_MS;
    life_add_backup(
        &(struct life_backup){.name = BACKUP_NAME,
                              .table = t,
                              .indexes = t->indexes,
                              .span = {at_ms - LIFE_CLOCK_ERROR_MS, at_ms + LIFE_CLOCK_ERROR_MS}});
    life_retire_backup(life.backup_count - 1);
    life_check_backup_list();
}
