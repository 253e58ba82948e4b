#include "schema/backup.h"

#include <inttypes.h>
#include <stdio.h>

#define DAY_MS UINT64_C(86400000)

char *schema_record_id(uint64_t created_ms, uint32_t suffix, struct tc_arena *arena) {
    char id[32];
    (void)snprintf(id, sizeof id, "%014" PRIu64 "-%08" PRIx32, created_ms, suffix);
    return proto_arena_text(arena, tc_slice_str(id));
}

Tercet__Pb__BackupRecord *schema_backup(const Tercet__Pb__TableDescriptor *d, struct tc_slice name,
                                        uint64_t now_ms, struct tc_arena *arena) {
    Tercet__Pb__BackupRecord *r = proto_arena_new(arena, &tercet__pb__backup_record__descriptor);
    r->name = proto_arena_text(arena, name);
    r->at_ms = now_ms + SCHEMA_CLOCK_SKEW_MS;
    r->table = proto_arena_copy(arena, &d->base);
    r->table->status = TERCET__PB__TABLE_STATUS__TABLE_ACTIVE;
    r->table->archived = false;
    r->table->global = NULL;
    return r;
}

Tercet__Pb__BackupRecord *schema_system_backup(const Tercet__Pb__TableDescriptor *d,
                                               uint64_t now_ms, struct tc_arena *arena) {
    struct tc_buf name = {0};
    tc_buf_printf(&name, "%s$DeletedTableBackup", d->name);
    Tercet__Pb__BackupRecord *r = schema_backup(d, tc_buf_slice(&name), now_ms, arena);
    tc_buf_deinit(&name);
    r->system = true;
    r->expires_ms = now_ms + SCHEMA_SYSTEM_BACKUP_DAYS * DAY_MS;
    return r;
}

bool schema_backup_is_scheduled(const Tercet__Pb__BackupRecord *b) {
    return !b->system &&
           tc_slice_has_prefix(tc_slice_str(b->name), TC_SLICE_LIT(SCHEMA_SCHEDULED_PREFIX));
}

uint64_t schema_backup_created_ms(const Tercet__Pb__BackupRecord *b) {
    return b->at_ms - SCHEMA_CLOCK_SKEW_MS;
}

bool schema_backup_is_incomplete(const Tercet__Pb__BackupRecord *b) {
    return b->replan_ms == SCHEMA_BACKUP_NEVER_MS;
}

bool schema_backup_awaits_salvage(const Tercet__Pb__BackupRecord *b) {
    return schema_backup_is_incomplete(b) && b->plan[0] == 0 &&
           strstr(b->damage, SCHEMA_BACKUP_NO_PLAN_TEXT) == NULL;
}
