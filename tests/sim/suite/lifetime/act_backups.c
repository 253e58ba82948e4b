/* Actions on backups, and the check of ListBackups. */
#include "base/assert.h"
#include "sim/suite/lifetime/world.h"

#include <inttypes.h>

enum {
    USER_BACKUPS_MAX = 6,  /* each is restored at the end, which takes time */
    TRANSACTIONS_MAX = 60, /* while a backup is taken */
};

void life_add_backup(const struct life_backup *b) {
    TC_ASSERT(life.backup_count < LIFE_BACKUPS_MAX);
    life.backups[life.backup_count++] = *b;
}

static void forget_backup(size_t i) {
    life.backups[i] = life.backups[--life.backup_count];
}

/* Return true if b is a system backup that expires before now + margin_ms. */
static bool expires_within(const struct life_backup *b, int64_t margin_ms) {
    uint64_t expires_ms = b->span.from_ms + LIFE_RETENTION_DAYS * LIFE_DAY_MS;
    return b->system && (int64_t)expires_ms < (int64_t)life_now_ms() + margin_ms;
}

static struct tc_slice list_backups(struct life_call *c) {
    life_call_start(c, "ListBackups", "{'BackupType':'ALL'}");
    (void)life_call_require(c, NULL);
    return life_call_get(c, "BackupSummaries");
}

/* A retried CreateBackup may have made several with this name; this is the first. */
static struct tc_slice find_summary(struct tc_slice list, const struct life_backup *b) {
    struct tc_slice summary;
    for (size_t i = 0; (summary = suite_json_at(list, i)).len > 0; i++)
        if (suite_json_is(summary, "BackupName", b->name))
            break;
    return summary;
}

/* Wait until the backup is AVAILABLE, and return its ARN, which points into c. */
static struct tc_slice await_backup(const struct life_backup *b, struct life_call *c) {
    uint64_t since_ns = life.suite->now_ns;
    struct tc_slice summary;
    do {
        summary = find_summary(list_backups(c), b);
        if (summary.len == 0)
            suite_fail(life.suite, "backup %s is not listed", b->name);
    } while (
        !suite_json_is(summary, "BackupStatus", "AVAILABLE") &&
        life_poll(since_ns, "backup %s is not AVAILABLE: %.*s", b->name, TC_SLICE_ARGS(summary)));
    return suite_json_get(summary, "BackupArn");
}

void life_await_backups(void) {
    struct life_call c = {0};
    const uint64_t since_ns = life.suite->now_ns;
    do {
        (void)list_backups(&c);
    } while (life_call_contains(&c, "CREATING") && life_poll(since_ns, "a backup stays CREATING"));
    life_call_deinit(&c);
}

/* The first listed backup that the model does not have; empty if there is none. */
static struct tc_slice find_unexpected(struct tc_slice list) {
    struct tc_slice summary;
    for (size_t i = 0; (summary = suite_json_at(list, i)).len > 0; i++) {
        size_t k = 0;
        while (k < life.backup_count && !suite_json_is(summary, "BackupName", life.backups[k].name))
            k++;
        if (k == life.backup_count)
            break;
    }
    return summary;
}

void life_check_backup_list(void) {
    struct life_call c = {0};
    struct tc_slice extra;
    uint64_t since_ns = life.suite->now_ns;
    for (size_t i = life.backup_count; i-- > 0;)
        if (expires_within(&life.backups[i], -(int64_t)LIFE_DAY_MS))
            forget_backup(i);
    while ((extra = find_unexpected(list_backups(&c))).len > 0 &&
           life_poll(since_ns, "a deleted or expired backup is still listed: %.*s",
                     TC_SLICE_ARGS(extra))) {
    }
    for (size_t i = 0; i < life.backup_count; i++)
        if (!expires_within(&life.backups[i], LIFE_HOUR_MS) &&
            find_summary(life_call_get(&c, "BackupSummaries"), &life.backups[i]).len == 0)
            suite_fail(life.suite, "backup %s is no longer listed", life.backups[i].name);
    life_call_deinit(&c);
}

static void restore_backup(const struct life_backup *b) {
    struct life_call c = {0};
    char name[LIFE_NAME_BYTES], origin[LIFE_WHY_BYTES];
    if (expires_within(b, LIFE_HOUR_MS))
        return;
    struct tc_slice arn = await_backup(b, &c);
    life_new_table_name(name, "restored");
    snprintf(origin, sizeof origin, "from %s of %s, %" PRIu64 " days old", b->name, b->table->name,
             (life_now_ms() - b->span.from_ms) / LIFE_DAY_MS);
    life_call_start(&c, "RestoreTableFromBackup", "{'BackupArn':'%.*s','TargetTableName':'%s'}",
                    TC_SLICE_ARGS(arn), name);
    (void)life_call_require(&c, "InUse|AlreadyExists");
    life_job_accepted();
    life_check_copy(name, origin, b->table, b->span, b->indexes);
    life_call_deinit(&c);
}

bool life_restore_succeeds(const char *table, const char *reason) {
    const uint64_t since_ns = life.suite->now_ns;
    struct life_call c = {0};
    while (life_call(&c, "DescribeTable", "{'TableName':'%s'}", table) &&
           !life_call_contains(&c, "\"ACTIVE\"") &&
           life_poll(since_ns, "the restore of %s does not end", table)) {
    }
    const bool succeeds = c.ok;
    if (!life_call_contains(&c, "ResourceNotFound"))
        (void)life_call_require(&c, /* already= */ NULL);
    if (!succeeds && !(strstr(life.restore_failure, table) && strstr(life.restore_failure, reason)))
        suite_fail(life.suite, "the restore of %s fails without saying \"%s\": %s", table, reason,
                   life.restore_failure);
    life_call_deinit(&c);
    return succeeds;
}

void life_retire_backup(size_t i) {
    const struct life_backup *b = &life.backups[i];
    struct life_call c = {0};
    restore_backup(b);
    if (b->system)
        return;
    while (life_ok() && find_summary(list_backups(&c), b).len > 0) {
        struct tc_slice arn = await_backup(b, &c);
        if (!life_call(&c, "DeleteBackup", "{'BackupArn':'%.*s'}", TC_SLICE_ARGS(arn)) &&
            !life_call_contains(&c, "Backup is being changed"))
            (void)life_call_require(&c, "BackupNotFound");
    }
    forget_backup(i);
    life_call_deinit(&c);
}

void life_act_create_backup(void) {
    struct life_table *t = life_any_table();
    struct life_backup b = {.table = t, .indexes = t->indexes};
    struct life_call c = {0};
    bool busy = life_one_in(2);
    if (life.backup_count >= USER_BACKUPS_MAX)
        return;
    life_new_table_name(b.name, "backup");
    life_call_start(&c, "CreateBackup", "{'TableName':'%s','BackupName':'%s'}", t->name, b.name);
    for (int n = 0; busy && !c.done && n < TRANSACTIONS_MAX; n++)
        (void)life_transact(t, -1);
    (void)life_call_require(&c, NULL);
    b.span = c.span;
    life_add_backup(&b);
    if (life_one_in(2))
        (void)await_backup(&b, &c);
    life_call_deinit(&c);
    if (life_one_in(5)) /* the last backup of a table that is no longer used */
        life_retire_table(t);
}

void life_act_delete_backup(void) {
    if (life.backup_count > 0)
        life_retire_backup(life_below(life.backup_count));
}

void life_act_restore_backup(void) {
    if (life.backup_count > 0)
        restore_backup(&life.backups[life_below(life.backup_count)]);
}
