/* The backups of all tables, with the result of their last test restore. Damaged ones are urgent.
 */
#include "console/views/list.h"
#include "console/views/record_list.h"
#include "proto/recovery.pb-c.h"

#include <stdlib.h>

static bool is_creating(const Tercet__Pb__BackupRecord *b) {
    return b->state == TERCET__PB__BACKUP_STATE__BACKUP_CREATING;
}

static void add_backup(struct record_list *list, const char *id, const void *message) {
    const Tercet__Pb__BackupRecord *b = message;
    if (b->table == NULL || (b->expires_ms != 0 && b->expires_ms <= list->now_ms))
        return;
    if (!record_list_selects(list, b->table->name) && !record_list_selects(list, b->name))
        return;
    list->changing |= is_creating(b) && b->damage[0] == 0; /* a failed backup stays CREATING */
    record_list_add(list, (struct record_row){b->damage[0] != 0, b->at_ms, id, b});
}

static tc_err emit_backup(struct record_list *list, const struct record_row *row) {
    const Tercet__Pb__BackupRecord *b = row->value;
    (void)list;
    emit_text("id", row->name);
    emit_text("name", b->name);
    emit_text("table", b->table->name);
    emit_uint("createdMs", strtoull(row->name, NULL, 10)); /* see schema_record_id */
    emit_uint("expiresMs", b->expires_ms);
    emit_uint("bytes", b->bytes);
    emit_bool("creating", is_creating(b));
    emit_bool("system", b->system);
    emit_text("problem", b->problem);
    emit_uint("verifiedMs", b->verified_ms);
    emit_text("damage", b->damage);
    return TC_OK;
}

tc_err view_backups(struct view *v) {
    struct record_list list = record_list_begin(v);
    TC_TRY(record_list_visit(&list, SYSTEM_KIND_BACKUP, &tercet__pb__backup_record__descriptor,
                             add_backup));
    return record_list_emit(&list, emit_backup);
}
