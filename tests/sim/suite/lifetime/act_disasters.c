/* Lost zones and disks, handled as the pages in docs/runbooks describe. */
#include "base/minmax.h"
#include "base/probe.h"
#include "sim/suite/lifetime/act_triggers.h"
#include "sim/suite/lifetime/object_store.h"
#include "sim/suite/lifetime/world.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    ARCHIVE_LAG_MS = 4000, /* with the options of layout.c, older writes survive a restore */
    QUIET_MS = 1000,
    MISTAKE_MS = 500, /* well within the trim window of layout.c */
};

static const char *const nodes[] = {"storage-a", "storage-b", "storage-c"};

struct suite_proc *life_storage_node(size_t i) {
    return suite_proc_find(life.suite, nodes[i % 3]);
}

bool life_is_healed(void) {
    struct tc_buf out = {0};
    bool healed = life_tool(&out, "heal %s", life_tool_cluster()) == 0;
    tc_buf_deinit(&out);
    return healed;
}

void life_await_healing(void) {
    uint64_t since_ns = life.suite->now_ns;
    while (!life_is_healed() && life_poll(since_ns, "groups do not get three replicas again"))
        life_sleep_ms(QUIET_MS);
}

void life_prepare_disaster(void) {
    life_heal();
    (void)life_streamed_table();
    life_await_healing();
    if (life.disturbed) /* the archive catches up, and locks of dead coordinators are resolved */
        life_sleep_ms(2 * ARCHIVE_LAG_MS);
}

static void lose_disk(struct suite_proc *p) {
    life_stop(p);
    sim_fs_wipe(p->fs);
    life.suite->fault_count++;
}

void life_check_tables(void) {
    for (size_t i = 0; i < life.table_count; i++)
        life_check_table(life.tables[i]);
    life_check_backup_list();
    life_check_identities();
}

/* Tables are created, changed and deleted while a zone's storage node is down, at times for days.
 */
void life_act_lose_zone(void) {
    static void (*const actions[])(void) = {life_act_create_table,  life_act_delete_table,
                                            life_act_change_index,  life_act_transact,
                                            life_act_create_backup, life_act_restore_backup};
    life_prepare_disaster();
    life_stop(life_storage_node(life_below(3)));
    for (uint32_t n = 2 + life_below(3); n > 0 && life_ok(); n--) {
        if (n == 1 && life_one_in(2) && !life.suite->swarm.streams) /* records would expire */
            life_skip(3 * LIFE_DAY_MS);
        actions[life_below(sizeof actions / sizeof *actions)]();
    }
    life_heal();
    life_await_healing();
    life_check_tables();
}

void life_lose_other_disks(size_t survivor) {
    lose_disk(life_storage_node(survivor + 1));
    lose_disk(life_storage_node(survivor + 2));
}

/* The command is not given the archive, so its transaction check fails and stays pending. */
static bool has_recovered(const struct tc_buf *out) {
    const struct tc_slice text = TC_SLICE_LIT("the archive is not accessible");
    return out->len > 0 && memmem(out->data, out->len, text.data, text.len) != NULL;
}

void life_recover_from(size_t survivor, const char *options) {
    struct tc_buf out = {0};
    char command[240], plan[20];
    snprintf(command, sizeof command, "recover --lost %s --lost %s %s%s",
             life_storage_node(survivor + 1)->name, life_storage_node(survivor + 2)->name, options,
             life_tool_cluster());
    life_sleep_ms(ARCHIVE_LAG_MS);
    uint64_t since_ns = life.suite->now_ns;
    do { /* the plan changes until the remaining node has given up its leaderships */
        life_sleep_ms(QUIET_MS);
        (void)life_tool(&out, "%s --json", command);
        snprintf(plan, sizeof plan, "0%.*s",
                 TC_SLICE_ARGS(suite_json_get(tc_buf_slice(&out), "plan")));
    } while (life_tool(&out, "%s --apply=%s", command, plan + 1) != 0 && !has_recovered(&out) &&
             life_poll(since_ns, "tercet recover fails: %.*s", TC_SLICE_ARGS(tc_buf_slice(&out))));
    tc_buf_deinit(&out);
}

/* The cluster is idle when the disks are lost, so the remaining one has every write. A backup that
 * is still CREATING then could become DAMAGED (docs/using/backups.md). */
void life_act_recover(void) {
    size_t survivor = life_below(3);
    life_prepare_disaster();
    life_await_backups();
    life_sleep_ms(QUIET_MS);
    uint64_t lost_ms = life_now_ms();
    life_lose_other_disks(survivor);
    life_recover_from(survivor, "");
    life_heal();
    life_await_healing();
    life_check_tables();
    life_streams_recovered(lost_ms);
}

static void roll_back(struct life_table *t, uint64_t since_ms) {
    struct life_content content;
    char why[LIFE_WHY_BYTES];
    if (!life_scan(t->name, -1, &content))
        return;
    const struct life_span span = {since_ms, life_now_ms()};
    if (!life_model_allows(t, span, &content, why))
        suite_fail(life.suite, "table %s is wrong after tercet restore: %s", t->name, why);
    else
        life_model_roll_back(t, span, &content);
}

/* The other region has every write, so the model stays. Times between the restore point and the end
 * of the fill show an older table or cannot be restored, so the recovery window starts again. */
static void await_fill(struct life_table *t) {
    (void)life_await_table(t->name, "filled after tercet restore");
    TC_PROBE("lifetime: a global table is filled after tercet restore");
    if (t->pitr_since_ms == 0)
        return;
    life_switch_pitr(t, false);
    life_switch_pitr(t, true);
}

void life_lose_all_disks(void) {
    for (size_t i = 0; i < 3; i++)
        lose_disk(life_storage_node(i));
    life_stop_kind("autoadmin");
    life_stop_kind("replicator");
}

void life_start_restored_cluster(void) {
    life_start(life_storage_node(0));
    life_start(suite_proc_find(life.suite, "autoadmin-a"));
}

void life_restore_cluster(uint64_t until_ms) {
    struct tc_buf out = {0};
    char until[48] = "";
    if (until_ms != 0)
        snprintf(until, sizeof until, " --until %" PRIu64 ".%03" PRIu64, until_ms / 1000,
                 until_ms % 1000);
    if (life_tool(&out, "restore%s", until) != 0)
        suite_fail(life.suite, "tercet restore fails: %.*s", TC_SLICE_ARGS(tc_buf_slice(&out)));
    life_start_restored_cluster();
    tc_buf_deinit(&out);
}

static void note_restore_point(void *user, const char *name) {
    *(uint64_t *)user = strtoull(name, NULL, 10);
}

uint64_t life_restore_point_ms(void) {
    uint64_t ms = 0;
    struct tc_fs *fs = sim_fs_fs(suite_here()->archive_fs);
    return tc_fs_list(fs, "archive/moments", note_restore_point, &ms) == TC_OK ? ms : 0;
}

/* Offers are limited to 64 KB here, so a burst of large entries leaves a backlog. */
static bool may_have_backlog(void) {
    return life_profile.long_keys || life_profile.all_indexes || life_profile.body_bytes_max > 0;
}

/* The wait continues only while the restore point advances through a backlog. */
void life_await_archive(void) {
    const uint64_t written_ms = life_now_ms(), since_ns = life.suite->now_ns;
    uint64_t before_ms;
    do {
        before_ms = life_restore_point_ms();
        life_sleep_ms(ARCHIVE_LAG_MS);
    } while (may_have_backlog() && life_restore_point_ms() > before_ms &&
             life_restore_point_ms() < written_ms &&
             life_poll(since_ns, "the archive stays behind"));
}

static void note_commit(void *user, const char *name) {
    *(bool *)user |= strcmp(name, "committed") == 0;
}

/* The latest restore point of an interrupted copy may be staged, where life_restore_point_ms does
 * not find it. */
static bool has_staged_point(void) {
    bool found = false;
    struct tc_fs *fs = sim_fs_fs(suite_here()->archive_fs);
    return tc_fs_list(fs, "archive/copy", note_commit, &found) == TC_OK && found;
}

/* Restore to too early a time, and take that back before any node starts. */
static void restore_by_mistake(void) {
    struct tc_buf out = {0};
    const uint64_t point_ms = life_restore_point_ms(), until_ms = point_ms - MISTAKE_MS;
    int code =
        life_tool(&out, "restore --until %" PRIu64 ".%03" PRIu64, until_ms / 1000, until_ms % 1000);
    sim_fs_wipe(life_storage_node(0)->fs);
    if (code == 0)
        code = life_tool(&out, "restore --undo %" PRIu64, point_ms);
    if (code != 0 || life_restore_point_ms() != point_ms)
        suite_fail(life.suite, "a restore is not undone: %.*s", TC_SLICE_ARGS(tc_buf_slice(&out)));
    tc_buf_deinit(&out);
}

/* Only the storage nodes, replicators and autoadmin are stopped; the archiver and all others keep
 * running, unless the archive is lost too. */
void life_act_restore_cluster(void) {
    life_prepare_disaster();
    const uint64_t written_ms = life_now_ms();
    const bool uses_copy = life_action_is_enabled(life_act_copy_archive);
    const bool is_first_copy = uses_copy && life_one_in(3);
    bool may_be_rejected = false;
    life_await_archive();
    if (is_first_copy)
        life_discard_copy();
    else if (uses_copy)
        life_copy_archive();
    for (uint32_t n = life_below(4); n > 0; n--) {
        life_act_write();
        life_act_transact();
        life_sleep_ms(life_below(QUIET_MS));
    }
    for (size_t i = 0; i < life.table_count; i++)
        if (life.tables[i]->is_global)
            life_check_table(life.tables[i]);
    uint64_t safe_ms = life_now_ms() - ARCHIVE_LAG_MS;
    if (may_have_backlog()) /* from the writes after the wait */
        safe_ms = min_u64(safe_ms, max_u64(written_ms, life_restore_point_ms()));
    if (uses_copy) {
        may_be_rejected = !life_try_copy_archive() && is_first_copy;
        life_switch_to_copy(/* keeps_original= */ may_be_rejected);
        safe_ms = written_ms;
    }
    life_lose_all_disks();
    life_sleep_ms(QUIET_MS);
    life_skip(LIFE_HOUR_MS / 4);
    if (life_one_in(3) && !may_be_rejected && !has_staged_point())
        restore_by_mistake();
    if (may_be_rejected)
        life_restore_first_copy();
    else
        life_restore_cluster(0);
    for (size_t i = 0; i < life.table_count; i++)
        if (!life.tables[i]->is_global)
            roll_back(life.tables[i], safe_ms);
    life_heal();
    life_await_healing();
    for (size_t i = 0; i < life.table_count; i++)
        if (life.tables[i]->is_global)
            await_fill(life.tables[i]);
    life_check_tables();
    life_triggers_restored(safe_ms);
    life_streams_restored(safe_ms);
}
