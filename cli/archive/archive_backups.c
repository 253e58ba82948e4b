#include "archive_backups.h"

#include "cli/common/connect.h"
#include "cluster/emit/emit.h"
#include "env/posix/millis.h"
#include "proto/bytes.h"
#include "proto/recovery.pb-c.h"
#include "schema/backup.h"
#include "schema/recovery.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

enum {
    PLAN_POLL_MS = 1000,
    ATTEMPTS_MAX = 10,
    CHANGED = -1, /* instead of an exit status: a daemon has changed the record meanwhile */
    RECORD_BYTES_MAX = 16 << 20,
};

const char *archive_time_text(uint64_t ms, char text[32]) {
    time_t seconds = (time_t)((ms + 999) / 1000);
    struct tm tm;
    if (ms == 0 || gmtime_r(&seconds, &tm) == NULL)
        return "-";
    strftime(text, 32, "%Y-%m-%d %H:%M:%S UTC", &tm);
    return text;
}

/* ---- reading */

static const char *copy_to_arena(struct records *records, struct tc_slice text) {
    char *copy = tc_arena_calloc(&records->arena, text.len + 1, 1);
    if (copy && text.len > 0)
        memcpy(copy, text.data, text.len);
    return copy ? copy : "?";
}

static const char *backup_state(const Tercet__Pb__BackupRecord *b) {
    if (b->damage[0])
        return "DAMAGED";
    if (b->state == TERCET__PB__BACKUP_STATE__BACKUP_CREATING)
        return "creating";
    if (b->plan[0] == 0)
        return "planning";
    return b->verified_ms ? "verified" : "untested";
}

static void add_backup(struct records *records, const struct system_record *r,
                       struct restorables *list) {
    Tercet__Pb__BackupRecord *b =
        tercet__pb__backup_record__unpack(NULL, r->data.len, r->data.data);
    if (b == NULL)
        return;
    if (b->table)
        list->at[list->count++] =
            (struct restorable){.table_id = b->table->table_id,
                                .table = copy_to_arena(records, tc_slice_str(b->table->name)),
                                .backup = copy_to_arena(records, tc_slice_str(b->name)),
                                .backup_id = copy_to_arena(records, r->name),
                                .state = backup_state(b),
                                .damage = copy_to_arena(records, tc_slice_str(b->damage)),
                                .verified_ms = b->verified_ms};
    tercet__pb__backup_record__free_unpacked(b, NULL);
}

static void add_check(struct records *records, const struct system_record *r,
                      struct restorables *list) {
    Tercet__Pb__WindowCheck *c = tercet__pb__window_check__unpack(NULL, r->data.len, r->data.data);
    if (c == NULL)
        return;
    for (struct restorable *w = list->at; w < list->at + list->count; w++) {
        if (w->table_id != c->table_id)
            continue;
        w->state = c->damage[0] ? "DAMAGED" : "verified";
        w->damage = copy_to_arena(records, tc_slice_str(c->damage));
        w->verified_ms = c->verified_ms;
    }
    tercet__pb__window_check__free_unpacked(c, NULL);
}

static void add_window(struct records *records, const struct system_record *r,
                       struct restorables *list) {
    Tercet__Pb__TableDescriptor *d;
    if (catalog_decode_table(r, &records->arena, &d) != TC_OK || d->recovery)
        list->at[list->count++] = (struct restorable){.table_id = d ? d->table_id : 0,
                                                      .table = copy_to_arena(records, r->name),
                                                      .state = d ? "untested" : "DAMAGED",
                                                      .damage = d ? "" : "invalid table record"};
}

tc_err restorables_read(struct records *records, struct restorables *ret_list) {
    struct catalog_records backups = {0}, checks = {0};
    *ret_list = (struct restorables){0};
    if (!records->open)
        return TC_EUNAVAILABLE;
    TC_TRY(catalog_read(&records->catalog, SYSTEM_KIND_BACKUP, &records->arena, &backups));
    TC_TRY(catalog_read(&records->catalog, SYSTEM_KIND_WINDOW, &records->arena, &checks));
    ret_list->at = tc_arena_calloc(&records->arena, backups.count + records->tables.count + 1,
                                   sizeof *ret_list->at);
    if (ret_list->at == NULL)
        return TC_ENOMEM;
    for (size_t i = 0; i < records->tables.count; i++)
        add_window(records, &records->tables.at[i], ret_list);
    for (size_t i = 0; i < checks.count; i++)
        add_check(records, &checks.at[i], ret_list);
    for (size_t i = 0; i < backups.count; i++)
        add_backup(records, &backups.at[i], ret_list);
    return TC_OK;
}

/* ---- printing */

void restorables_print(const struct restorables *list) {
    char time[32];
    if (list->count > 0)
        printf("\n%-32s %-32s %-24s %-9s %s\n", "TABLE", "BACKUP", "ID", "STATE", "LAST VERIFIED");
    for (size_t i = 0; i < list->count; i++) {
        const struct restorable *r = &list->at[i];
        printf("%-32s %-32s %-24s %-9s %s\n", r->table, r->backup ? r->backup : "(recovery window)",
               r->backup ? r->backup_id : "-", r->state, archive_time_text(r->verified_ms, time));
        if (r->damage[0])
            printf("    %s\n", r->damage);
    }
}

static void print_json_result(const struct restorable *r) {
    emit_text("state", r->state);
    emit_uint("verified_ms", r->verified_ms);
    emit_text("damage", r->damage);
}

void restorables_print_json(const struct restorables *list, uint64_t table_id) {
    const struct restorable *window = NULL;
    emit_array("backups");
    for (size_t i = 0; i < list->count; i++) {
        const struct restorable *r = &list->at[i];
        if (r->table_id != table_id)
            continue;
        if (r->backup == NULL) {
            window = r;
            continue;
        }
        emit_object(NULL);
        emit_text("name", r->backup);
        emit_text("id", r->backup_id);
        print_json_result(r);
        emit_end();
    }
    emit_end();
    if (window == NULL) {
        emit_null("recovery_window");
        return;
    }
    emit_object("recovery_window");
    print_json_result(window);
    emit_end();
}

/* ---- deleting and accepting */

static bool is_being_restored(const struct records *records, const char *id) {
    for (size_t i = 0; i < records->tables.count; i++)
        if (schema_is_restoring_from(records->tables.at[i].data, tc_slice_str(id)))
            return true;
    return false;
}

/* Read the record of the backup with this ARN or id. Returns the id, or NULL after reporting an
 * error. */
static const char *find_backup(struct records *records, const char *arn,
                               struct system_record *ret_record) {
    const char *slash = strrchr(arn, '/'), *id = slash ? slash + 1 : arn;
    tc_err err = catalog_get(&records->catalog, SYSTEM_KIND_BACKUP, tc_slice_str(id),
                             &records->arena, ret_record);
    if (err != TC_OK)
        fprintf(stderr, "tercet: failed to read backup %s: %s; try again\n", id, tc_err_text(err));
    else if (ret_record->version == 0)
        fprintf(stderr,
                "tercet: there is no backup with the id %s; `tercet archive` lists the ids\n", id);
    return err == TC_OK && ret_record->version != 0 ? id : NULL;
}

int restorables_delete_backup(struct records *records, const char *arn) {
    struct system_record found = {0};
    const char *id = find_backup(records, arn, &found);
    if (id == NULL)
        return 1;
    if (is_being_restored(records, id)) {
        fprintf(stderr,
                "tercet: a table is being restored from backup %s, or has a damaged record; see "
                "`tercet tables`\n",
                id);
        return 1;
    }
    tc_err err = catalog_delete(&records->catalog, SYSTEM_KIND_BACKUP, found.name, found.version);
    if (err != TC_OK)
        fprintf(stderr, "tercet: failed to delete backup %s: %s; try again\n", id,
                tc_err_text(err));
    else
        printf("Deleted backup %s.\n", id);
    return err == TC_OK ? 0 : 1;
}

static tc_err write_available(struct records *records, struct system_record record,
                              const Tercet__Pb__BackupRecord *before) {
    Tercet__Pb__BackupRecord b = *before;
    struct tc_buf data = {0};
    char none[] = "";
    b.state = TERCET__PB__BACKUP_STATE__BACKUP_AVAILABLE;
    b.damage = none;
    b.replan_ms = 0;
    b.checked_ms = 0; /* the scrubber tests it soon */
    proto_append(&data, &b.base);
    record.data = tc_buf_slice(&data);
    record.version++;
    tc_err err = catalog_write(&records->catalog, &record, record.version - 1);
    tc_buf_deinit(&data);
    return err;
}

/* Returns TC_EPENDING while the backup has neither a plan nor damage. Other errors are printed. */
static tc_err check_plan(struct records *records, const char *id) {
    struct tc_arena arena;
    struct system_record found = {0};
    Tercet__Pb__BackupRecord *b = NULL;
    tc_arena_init(&arena, RECORD_BYTES_MAX);
    tc_err err =
        catalog_get(&records->catalog, SYSTEM_KIND_BACKUP, tc_slice_str(id), &arena, &found);
    if (err == TC_OK && found.version != 0)
        b = tercet__pb__backup_record__unpack(NULL, found.data.len, found.data.data);
    if (b == NULL) {
        fprintf(stderr,
                "tercet: backup %s was accepted, but its record cannot be read; `tercet archive` "
                "shows its state\n",
                id);
        err = TC_EUNAVAILABLE;
    } else if (b->damage[0]) {
        fprintf(stderr, "tercet: backup %s cannot be restored: %s; see %s\n", id, b->damage,
                connect_page("docs/runbooks/damaged-backup.md").text);
        err = TC_ECORRUPT;
    } else if (b->plan[0] == 0) {
        err = TC_EPENDING;
    }
    tercet__pb__backup_record__free_unpacked(b, NULL);
    tc_arena_deinit(&arena);
    return err;
}

/* Only a restore plan shows that the archive has everything that the backup needs. */
static tc_err await_plan(struct records *records, const char *id) {
    tc_err err = check_plan(records, id);
    if (err == TC_EPENDING)
        fprintf(
            stderr,
            "Waiting for tercet-backup to read the backup. It continues if you press Ctrl-C.\n");
    while (err == TC_EPENDING) {
        posix_sleep_ms(PLAN_POLL_MS);
        err = check_plan(records, id);
    }
    return err;
}

static int accept_backup(struct records *records, const char *arn) {
    struct system_record found = {0};
    const char *id = find_backup(records, arn, &found);
    if (id == NULL)
        return 1;
    Tercet__Pb__BackupRecord *b =
        tercet__pb__backup_record__unpack(NULL, found.data.len, found.data.data);
    const bool incomplete = b && schema_backup_is_incomplete(b);
    const bool has_plan = b && b->plan[0];
    tc_err err = incomplete ? write_available(records, found, b) : TC_EINVAL;
    tercet__pb__backup_record__free_unpacked(b, NULL);
    if (err == TC_ESTALE)
        return CHANGED;
    if (!incomplete)
        fprintf(stderr,
                "tercet: backup %s has not failed because of lost writes; `tercet archive` shows "
                "its state\n",
                id);
    else if (err != TC_OK)
        fprintf(stderr, "tercet: failed to accept backup %s: %s; try again\n", id,
                tc_err_text(err));
    else if (!has_plan)
        err = await_plan(records, id);
    if (err == TC_OK)
        printf("Backup %s is available. It may lack the last writes before its creation.\n", id);
    return err == TC_OK ? 0 : 1;
}

int restorables_accept_backup(struct records *records, const char *arn) {
    for (int i = 0; i < ATTEMPTS_MAX; i++) {
        const int status = accept_backup(records, arn);
        if (status != CHANGED)
            return status;
    }
    fprintf(stderr, "tercet: the record of backup %s keeps changing; try again\n", arn);
    return 1;
}
