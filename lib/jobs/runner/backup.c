/* The lifecycle of a backup. It becomes available when the archive has every write up to its
 * restore point, and then gets a restore plan. A system backup eventually expires.
 *
 * A backup that has lost writes gets a plan too, because an operator may accept it much later.
 * Backups from releases without restore plans are migrated by the same step that plans a new one.
 */
#include "schema/backup.h"
#include "base/minmax.h"
#include "jobs/runner/jobs_private.h"
#include "restore/plan/plan.h"
#include "schema/recovery.h"

enum {
    RECORDS_BYTES_MAX = 256 << 20,
    /* Routers reject an expired backup, but their clocks may be behind this one. */
    EXPIRY_GRACE_MS = 60000,
    RETRY_AFTER_MS = 60000,
    REPLAN_AFTER_MS = 86400000, /* planning reads the whole table */
    WRITE_TRIES_MAX = 5,
};

static bool has_expired(const Tercet__Pb__BackupRecord *b, uint64_t now_ms) {
    return b->expires_ms != 0 && now_ms >= b->expires_ms + EXPIRY_GRACE_MS;
}

enum job_need jobs__backup_needs(const Tercet__Pb__BackupRecord *b, uint64_t now_ms) {
    if (b->table == NULL)
        return JOB_NEED_NONE;
    if (has_expired(b, now_ms) || schema_backup_awaits_salvage(b))
        return JOB_NEED_LONG;
    if (now_ms < b->replan_ms)
        return JOB_NEED_NONE;
    if (b->state == TERCET__PB__BACKUP_STATE__BACKUP_CREATING)
        return JOB_NEED_QUICK;
    return b->plan[0] == 0 || b->damage[0] ? JOB_NEED_LONG : JOB_NEED_NONE;
}

/* ---- the record */

static tc_err read_record(struct jobs *j, struct job_record *r, Tercet__Pb__BackupRecord **ret) {
    struct tc_arena arena;
    struct system_record found;
    tc_arena_init(&arena, RECORDS_BYTES_MAX);
    tc_err err = catalog_get(&j->catalog, SYSTEM_KIND_BACKUP, r->name, &arena, &found);
    if (err == TC_OK && found.version == 0)
        err = TC_ENOTFOUND;
    if (err == TC_OK) {
        r->version = found.version;
        *ret = tercet__pb__backup_record__unpack(NULL, found.data.len, found.data.data);
        err = *ret ? TC_OK : TC_ECORRUPT;
    }
    tc_arena_deinit(&arena);
    return err;
}

tc_err jobs__open_source(struct jobs *j, const Tercet__Pb__TableSource *s,
                         struct restore_history **ret_history, struct tc_buf *ret_why) {
    struct job_record r = {.kind = SYSTEM_KIND_BACKUP, .name = tc_slice_str(s->record)};
    Tercet__Pb__BackupRecord *b = NULL;
    if (s->kind != TERCET__PB__SOURCE_KIND__SOURCE_BACKUP)
        return restore_history_open(&j->env, &j->nodes, s->at_ms, ret_history, ret_why);
    tc_err err = read_record(j, &r, &b);
    if (err == TC_ENOTFOUND)
        tc_buf_append_str(ret_why, "the backup has been deleted");
    TC_TRY(err);
    err = restore_history_open_backup(&j->env, &j->nodes, b, ret_history, ret_why);
    tercet__pb__backup_record__free_unpacked(b, NULL);
    return err;
}

/* The result of a step, to be written to the backup's record. */
struct step_result {
    char *damage;    /* empty: none */
    char *plan;      /* NULL: no new plan */
    bool incomplete; /* the damage is that acknowledged writes may be missing */
    uint64_t at_ms;  /* a new restore point; 0: none */
    struct restore_history_totals totals;
};

static tc_err write_result(struct jobs *j, struct job_record *r,
                           const Tercet__Pb__BackupRecord *before, const struct step_result *f) {
    Tercet__Pb__BackupRecord b = *before;
    b.damage = f->damage;
    b.at_ms = f->at_ms ? f->at_ms : b.at_ms;
    bool creating = b.state == TERCET__PB__BACKUP_STATE__BACKUP_CREATING;
    b.replan_ms =
        f->damage[0] ? jobs__now_ms(j) + (creating ? RETRY_AFTER_MS : REPLAN_AFTER_MS) : 0;
    if (f->incomplete)
        b.replan_ms = SCHEMA_BACKUP_NEVER_MS;
    if (f->damage[0] == 0)
        b.state = TERCET__PB__BACKUP_STATE__BACKUP_AVAILABLE;
    if (f->plan) {
        b.plan = f->plan;
        b.items = f->totals.items;
        b.checksum = f->totals.checksum;
        b.checked_ms = 0; /* the scrubber tests a new plan soon */
    }
    return jobs__write(j, r, &b.base);
}

/* Retry if the scrubber has recorded a test restore during a long step. If the plan has changed
 * instead, another worker finished first, and this result is dropped. */
static tc_err record_result(struct jobs *j, struct job_record *r, const Tercet__Pb__BackupRecord *b,
                            const struct step_result *f) {
    tc_err err = write_result(j, r, b, f);
    bool same = f->plan || f->damage[0];
    for (int tries = 1; err == TC_ESTALE && same && tries < WRITE_TRIES_MAX; tries++) {
        Tercet__Pb__BackupRecord *newer = NULL;
        if (read_record(j, r, &newer) != TC_OK)
            break;
        same = newer->state == b->state && strcmp(newer->plan, b->plan) == 0 &&
               schema_backup_is_incomplete(newer) == schema_backup_is_incomplete(b);
        if (same)
            err = write_result(j, r, newer, f);
        tercet__pb__backup_record__free_unpacked(newer, NULL);
    }
    return err;
}

/* ---- steps */

static tc_err keep_lease(void *user, struct tc_slice key, struct tc_slice item) {
    (void)key;
    (void)item;
    return jobs__may_continue(user) ? TC_OK : TC_ECLOSED;
}

static tc_err make_plan(struct jobs *j, const struct job_record *r,
                        const Tercet__Pb__BackupRecord *b, struct step_result *f,
                        struct tc_buf *why) {
    Tercet__Pb__RestorePlan *plan = NULL;
    TC_TRY(restore_history_plan_backup(&j->env, &j->nodes, b, keep_lease, j, &plan, why));
    f->totals = (struct restore_history_totals){.items = plan->items, .checksum = plan->checksum};
    tc_err err = restore_plan_store(j->store, r->name, plan, f->plan);
    if (err != TC_OK)
        tc_buf_printf(why, "failed to store the restore plan: %s",
                      objstore_error_text(j->store, err));
    restore_plan_free(plan);
    return err == TC_OK || !restore_history_is_damage(err) ? err : TC_EUNAVAILABLE;
}

/* A system backup is the only copy of its table, so it waits for the snapshot after a gap. */
static tc_err skip_gap(struct jobs *j, const Tercet__Pb__BackupRecord *b, struct step_result *f,
                       struct tc_buf *why) {
    const uint64_t later_ms = max_u64(jobs__now_ms(j) + SCHEMA_CLOCK_SKEW_MS, b->at_ms);
    const tc_err err =
        restore_history_skip_gap(&j->env, &j->nodes, b, later_ms, &f->incomplete, why);
    if (err == TC_OK)
        f->at_ms = later_ms;
    else
        f->incomplete = restore_history_is_damage(err);
    return err;
}

static tc_err run_step(struct jobs *j, const struct job_record *r,
                       const Tercet__Pb__BackupRecord *b, struct step_result *f,
                       struct tc_buf *why) {
    if (j->store == NULL) {
        tc_buf_append_str(why, "no --archive is configured");
        return TC_EUNSUPPORTED;
    }
    if (b->state == TERCET__PB__BACKUP_STATE__BACKUP_AVAILABLE || schema_backup_is_incomplete(b))
        return make_plan(j, r, b, f, why);
    f->plan = NULL;
    TC_TRY(restore_history_wait_backup(&j->env, &j->nodes, b, &f->incomplete, why));
    return f->incomplete && b->system ? skip_gap(j, b, f, why) : TC_OK;
}

static void advance_backup(struct jobs *j, struct job_record *r,
                           const Tercet__Pb__BackupRecord *b) {
    char plan[OBJSTORE_KEY_BYTES_MAX + 1] = "", none[] = "";
    struct step_result f = {.damage = none, .plan = plan};
    struct tc_buf why = {0};
    tc_err err = run_step(j, r, b, &f, &why);
    if (why.len == 0)
        tc_buf_append_str(&why, tc_err_text(err));
    tc_buf_append_u8(&why, 0);
    if (restore_history_is_damage(err) || f.incomplete)
        f = (struct step_result){
            .damage = (char *)why.data, .incomplete = f.incomplete, .at_ms = f.at_ms};
    if (err != TC_OK && f.damage[0] == 0) {
        if (err != TC_ECLOSED)
            DAEMON_WARN(j->config.log,
                        "backup step will be retried: step=%s table=%s backup=\"%s\" why=\"%s\"",
                        f.plan ? "plan" : "archive", b->table->name, b->name,
                        (const char *)why.data);
    } else if (record_result(j, r, b, &f) == TC_OK && f.damage[0]) {
        DAEMON_ERROR(j->config.log, "backup is damaged: table=%s backup=\"%s\" why=\"%s\"",
                     b->table->name, b->name, f.damage);
    }
    tc_buf_deinit(&why);
}

/* Plan an incomplete backup, which stays failed whatever the result is. */
static void salvage_backup(struct jobs *j, struct job_record *r,
                           const Tercet__Pb__BackupRecord *b) {
    char plan[OBJSTORE_KEY_BYTES_MAX + 1] = "";
    struct step_result f = {.damage = b->damage, .plan = plan, .incomplete = true};
    struct tc_buf why = {0}, damage = {0};
    const tc_err err = run_step(j, r, b, &f, &why);
    if (restore_history_is_damage(err)) {
        tc_buf_printf(&damage, "%s" SCHEMA_BACKUP_NO_PLAN_TEXT, b->damage);
        tc_buf_append_u8(&damage, 0);
        f = (struct step_result){.damage = (char *)damage.data, .incomplete = true};
    }
    if (err == TC_OK || restore_history_is_damage(err))
        TC_IGNORE(record_result(j, r, b, &f)); /* on failure, the step is retried */
    if (err != TC_OK && err != TC_ECLOSED)
        DAEMON_WARN(j->config.log,
                    "cannot plan a failed backup: table=%s backup=\"%s\" why=\"%.*s\"",
                    b->table->name, b->name,
                    TC_SLICE_ARGS(why.len ? tc_buf_slice(&why) : tc_slice_str(tc_err_text(err))));
    tc_buf_deinit(&why);
    tc_buf_deinit(&damage);
}

bool jobs__delete_unused_backup(struct jobs *j, const struct job_record *r) {
    struct tc_arena arena = {0};
    struct catalog_records tables = {0};
    struct catalog_tables intact = {0}; /* a damaged record may hide a restore */
    bool keep = catalog_read(&j->catalog, SYSTEM_KIND_TABLE, &arena, &tables) != TC_OK ||
                catalog_decode_tables(&tables, &arena, &intact) != TC_OK;
    if (intact.damaged)
        DAEMON_WARN(j->config.log,
                    "backups do not expire while a table record is damaged: table=%s",
                    intact.damaged);
    for (size_t i = 0; i < tables.count && !keep; i++)
        keep = schema_is_restoring_from(tables.at[i].data, r->name);
    tc_arena_deinit(&arena);
    return !keep && jobs__delete(j, r) == TC_OK;
}

static void expire_backup(struct jobs *j, const struct job_record *r,
                          const Tercet__Pb__BackupRecord *b) {
    if (jobs__delete_unused_backup(j, r))
        DAEMON_INFO(j->config.log, "system backup expired: table=%s", b->table->name);
}

void jobs__backup(struct jobs *j, struct job_record *r, Tercet__Pb__BackupRecord *b) {
    if (has_expired(b, jobs__now_ms(j)))
        expire_backup(j, r, b);
    else if (schema_backup_is_incomplete(b))
        salvage_backup(j, r, b);
    else
        advance_backup(j, r, b);
}
