/* The archive's copy (docs/operating/off-site-copy.md), and the loss of the archive
 * (docs/runbooks/archive-down.md). */
#include "base/probe.h"
#include "objstore/walk.h"
#include "sim/suite/lifetime/object_store.h"
#include "sim/suite/lifetime/world.h"

#define ORIGINAL_DIRECTORY "original"
#define RESET_OPTION       "--reset-lost-archive=true"

enum {
    ARN_BYTES = 400,
};

/* ---- changing the disk directly */

struct transfer {
    struct objstore *from;
    struct objstore *to; /* NULL: the objects are discarded */
};

static tc_err move_object(void *user, const char *key, uint64_t size_bytes) {
    const struct transfer *t = user;
    struct tc_buf object = {0};
    (void)size_bytes;
    tc_err err = t->to ? objstore_get(t->from, key, &object) : TC_OK;
    if (err == TC_OK && t->to)
        err = objstore_put(t->to, key, tc_buf_slice(&object));
    tc_buf_deinit(&object);
    return err == TC_OK ? objstore_remove(t->from, key) : err;
}

/* Move all objects to another directory, or discard them if that is NULL. */
static void move_objects(const char *from, const char *to) {
    struct sim_fs *disk = suite_here()->archive_fs;
    struct transfer t = {0};
    TC_IGNORE(tc_fs_mkdir(sim_fs_fs(disk), to ? to : from)); /* it may exist */
    tc_err err = objstore_dir_new(sim_fs_fs(disk), from, &t.from);
    if (err == TC_OK && to)
        err = objstore_dir_new(sim_fs_fs(disk), to, &t.to);
    if (err == TC_OK)
        err = objstore_walk(t.from, "", move_object, &t);
    if (err != TC_OK)
        suite_fail(life.suite, "cannot move the objects of %s: %s", from, tc_err_text(err));
    (void)sim_fs_take_busy_ns(disk);
    objstore_free(t.from);
    objstore_free(t.to);
}

/* ---- the copy */

static bool says(const struct tc_buf *output, const char *text) {
    return output->len > 0 && memmem(output->data, output->len, text, strlen(text)) != NULL;
}

static bool run_copy(struct tc_buf *ret_output) {
    static const char *const options[] = {"", " --prune", " --prune", " --verify"};
    struct sim_fs *disk = suite_here()->archive_fs;
    TC_IGNORE(tc_fs_mkdir(sim_fs_fs(disk), LIFE_COPY_DIRECTORY)); /* it may exist */
    return life_tool(ret_output,
                     "archive copy dir:archive dir:" LIFE_COPY_DIRECTORY " --root-key=sim%s",
                     options[life_below(4)]) == 0;
}

/* The guide prescribes a new copy after a restore, and after encryption was enabled. */
void life_copy_archive(void) {
    struct tc_buf out = {0};
    bool is_done = run_copy(&out);
    if (says(&out, "start a new one")) {
        life_discard_copy();
        is_done = run_copy(&out);
    }
    if (!is_done)
        suite_fail(life.suite, "tercet archive copy fails: %.*s",
                   TC_SLICE_ARGS(tc_buf_slice(&out)));
    tc_buf_deinit(&out);
}

/* The number of writes before the interruption is spread evenly over its orders of magnitude. */
bool life_try_copy_archive(void) {
    struct tc_buf out = {0};
    life_interrupt_copy_after(life_below(8U << life_below(8)));
    const bool is_done = run_copy(&out);
    if (!is_done)
        TC_PROBE("lifetime: a copy of the archive is interrupted");
    life_interrupt_copy_after(UINT32_MAX);
    tc_buf_deinit(&out);
    return is_done;
}

void life_discard_copy(void) {
    move_objects(LIFE_COPY_DIRECTORY, /* to= */ NULL);
}

void life_act_copy_archive(void) {
    (void)life_try_copy_archive();
    life_heal();
    life_await_healing();
    life_await_archive();
    life_copy_archive();
}

void life_switch_to_copy(bool keeps_original) {
    static const char *const users[] = {"archiver", "scrubber", "backup", "streams"};
    TC_PROBE("lifetime: the cluster is restored from a copy of the archive");
    for (size_t i = 0; i < sizeof users / sizeof *users; i++)
        life_stop_kind(users[i]);
    move_objects("archive", keeps_original ? ORIGINAL_DIRECTORY : NULL);
    move_objects(LIFE_COPY_DIRECTORY, "archive");
}

void life_restore_first_copy(void) {
    struct tc_buf out = {0};
    if (life_tool(&out, "restore") == 0) {
        move_objects(ORIGINAL_DIRECTORY, /* to= */ NULL);
        life_start_restored_cluster();
    } else if (says(&out, "there is no cluster in")) {
        TC_PROBE("lifetime: a restore rejects an unfinished first copy");
        move_objects("archive", /* to= */ NULL);
        move_objects(ORIGINAL_DIRECTORY, "archive");
        life_restore_cluster(0);
    } else {
        suite_fail(life.suite, "tercet restore does not say what a copy lacks: %.*s",
                   TC_SLICE_ARGS(tc_buf_slice(&out)));
    }
    tc_buf_deinit(&out);
}

/* ---- the loss of the archive */

static void restart_archivers(bool resets) {
    struct suite *s = life.suite;
    life_stop_kind("archiver");
    for (struct suite_proc *p = s->procs; p < s->procs + s->proc_count; p++) {
        if (!suite_proc_is_local(p, "archiver"))
            continue;
        if (resets) {
            suite_proc_arg(p, RESET_OPTION);
        } else {
            p->args.len -= sizeof RESET_OPTION;
            p->arg_count--;
        }
        life_start(p);
    }
}

static void scrub_until_clean(void) {
    struct tc_buf out = {0};
    const uint64_t since_ns = life.suite->now_ns;
    while (life_tool(&out, "scrub %s --scrubber %s", life_tool_cluster(), life_tool_scrubber()) !=
               0 &&
           life_poll(since_ns, "tercet scrub fails in a new archive: %.*s",
                     TC_SLICE_ARGS(tc_buf_slice(&out))))
        life_sleep_ms(1000);
    tc_buf_deinit(&out);
}

static void await_operations(void) {
    struct tc_buf out = {0};
    const uint64_t since_ns = life.suite->now_ns;
    while (
        (life_tool(&out, "operations --json %s", life_tool_cluster()) != 0 || says(&out, "step")) &&
        life_poll(since_ns, "a split or merge does not finish in a new archive"))
        life_sleep_ms(1000);
    tc_buf_deinit(&out);
}

static bool is_verified(const char *arn) {
    struct life_call c = {0};
    (void)life_call(&c, "DescribeBackup", "{'BackupArn':'%s'}", arn);
    const bool has_time = life_call_contains(&c, "TercetLastVerifiedDateTime");
    life_call_deinit(&c);
    return has_time;
}

/* Back up a table outside the model, and delete the table. */
static void make_backup_to_lose(char ret_arn[ARN_BYTES]) {
    struct life_call c = {0};
    char table[LIFE_NAME_BYTES];
    life_create_scratch_table(table);
    life_call_start(&c, "PutItem", "{'TableName':'%s','Item':{'k':{'N':'1'}}}", table);
    (void)life_call_require(&c, /* already= */ NULL);
    life_call_start(&c, "CreateBackup", "{'TableName':'%s','BackupName':'lost'}", table);
    (void)life_call_require(&c, /* already= */ NULL);
    snprintf(ret_arn, ARN_BYTES, "%.*s",
             TC_SLICE_ARGS(life_call_get(&c, "BackupDetails.BackupArn")));
    const uint64_t since_ns = life.suite->now_ns;
    while (!is_verified(ret_arn) && life_poll(since_ns, "a new backup is not verified"))
        life_sleep_ms(500);
    (void)life_drop_table(table);
    life_call_deinit(&c);
}

static void delete_lost_backups(void) {
    struct life_call c = {0};
    struct tc_slice summary;
    const uint64_t since_ns = life.suite->now_ns;
    do { /* a retried CreateBackup may have made several */
        life_call_start(&c, "ListBackups", "{}");
        (void)life_call_require(&c, /* already= */ NULL);
        summary = suite_json_at(life_call_get(&c, "BackupSummaries"), 0);
        if (summary.len > 0)
            (void)life_call(&c, "DeleteBackup", "{'BackupArn':'%.*s'}",
                            TC_SLICE_ARGS(suite_json_get(summary, "BackupArn")));
    } while (summary.len > 0 && life_poll(since_ns, "a lost backup cannot be deleted"));
    life_call_deinit(&c);
}

static void require_failed_restore(const char *arn) {
    struct life_call c = {0};
    char copy[LIFE_NAME_BYTES];
    life_new_name(copy, "scratch");
    (void)life_call(&c, "RestoreTableFromBackup", "{'BackupArn':'%s','TargetTableName':'%s'}", arn,
                    copy);
    if (!life_call_contains(&c, "damaged") && life_call_require(&c, "InUse|AlreadyExists") &&
        life_restore_succeeds(copy, "plan is missing"))
        suite_fail(life.suite, "a backup is restored although its archive is lost");
    life_call_deinit(&c);
}

/* The model has no lost backups or stream records, so its tables must have neither. */
void life_act_lose_archive(void) {
    bool had_pitr[LIFE_TABLES_MAX] = {0};
    char arn[ARN_BYTES];
    if (life.suite->swarm.streams)
        return;
    life_heal();
    life_finalize_upgrade(); /* snapshots of the longest keys need level 4 */
    for (size_t i = life.backup_count; i-- > 0;)
        life_retire_backup(i);
    if (life.backup_count > 0)
        return;
    for (size_t i = 0; i < life.table_count; i++)
        if ((had_pitr[i] = life.tables[i]->pitr_since_ms != 0))
            life_switch_pitr(life.tables[i], false);
    life_await_healing();
    make_backup_to_lose(arn);
    TC_PROBE("lifetime: the archive is lost");
    life_stop_kind("archiver");
    move_objects("archive", /* to= */ NULL);
    life_act_write();
    life_sleep_ms(life_below(3000));
    restart_archivers(/* resets= */ true);
    require_failed_restore(arn);
    delete_lost_backups();
    scrub_until_clean();
    await_operations();
    restart_archivers(/* resets= */ false);
    for (size_t i = 0; i < life.table_count; i++)
        if (had_pitr[i])
            life_switch_pitr(life.tables[i], true);
    life_act_create_backup();
}
