/* Builds backup records. The functions are pure, and their results belong to the arena. */
#ifndef TC_SCHEMA_BACKUP_H
#define TC_SCHEMA_BACKUP_H

#include "proto/arena.h"
#include "proto/recovery.pb-c.h"

enum {
    SCHEMA_CLOCK_SKEW_MS = 100, /* how far ahead the timestamp of an acknowledged write may be */
    SCHEMA_SYSTEM_BACKUP_DAYS = 35,
};

/* The replan_ms of a backup that may lack acknowledged writes. It is never checked again. */
#define SCHEMA_BACKUP_NEVER_MS UINT64_MAX
/* Follows the `damage` of such a backup if its restore plan could not be created. */
#define SCHEMA_BACKUP_NO_PLAN_TEXT "; its other writes cannot be restored either"
/* The `damage` of a recovery window whose test has failed only because of a gap. */
#define SCHEMA_WINDOW_GAP_TEXT                                                                     \
    "the archive has a gap at the tested time, but the latest time can be restored; see "          \
    "docs/runbooks/archive-down.md"

/* Begins the name of a scheduled backup. CreateBackup accepts no name with a dollar sign. */
#define SCHEMA_SCHEDULED_PREFIX "scheduled$"

/* Return the id of a backup, export or import: "<created_ms>-<8 hex digits>". The suffix 0 is
 * reserved for system backups. If an id is in use, try the next millisecond. */
char *schema_record_id(uint64_t created_ms, uint32_t suffix, struct tc_arena *arena);
/* Return the record for a backup of the table's current state, without counts. A backup of a
 * replica describes a regional table. */
Tercet__Pb__BackupRecord *schema_backup(const Tercet__Pb__TableDescriptor *d, struct tc_slice name,
                                        uint64_t now_ms, struct tc_arena *arena);
/* The same for the system backup of a table with point-in-time recovery. Store it before the table
 * becomes DELETING, or autoadmin may drop the unarchived log. */
Tercet__Pb__BackupRecord *schema_system_backup(const Tercet__Pb__TableDescriptor *d,
                                               uint64_t now_ms, struct tc_arena *arena);
/* Return true if a schedule created the backup. Its id then has the start of its period in place of
 * its creation time. */
bool schema_backup_is_scheduled(const Tercet__Pb__BackupRecord *b);
/* Return the now_ms from which the record was built. */
uint64_t schema_backup_created_ms(const Tercet__Pb__BackupRecord *b);
/* Return true if the backup has failed because it may lack acknowledged writes. It then stays
 * CREATING, with the reason in `damage`, until an operator deletes or accepts it. */
bool schema_backup_is_incomplete(const Tercet__Pb__BackupRecord *b);
/* Return true if the backup is incomplete and has yet to get the restore plan that preserves its
 * surviving writes. */
bool schema_backup_awaits_salvage(const Tercet__Pb__BackupRecord *b);

#endif
