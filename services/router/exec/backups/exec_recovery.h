/* Point-in-time recovery, backups and restores. The router only reads and writes their records, and
 * the backup daemon (services/backup) does the work.
 *
 * Functions without an `op` argument are pure, like those in exec_settings.h.
 */
#ifndef TC_ROUTER_EXEC_RECOVERY_H
#define TC_ROUTER_EXEC_RECOVERY_H

#include "router/exec/tables/exec_table.h"

#include "router/api/backups/api_types_recovery.h"
#include "schema/backup.h"

enum {
    EXEC_ARCHIVE_LAG_MS = 5000, /* maximum lag of the archive behind writes */
};

/* The range of times to which a table can be restored. earliest_ms is rounded up to a whole second,
 * because clients truncate fractions. */
struct exec_window {
    uint64_t earliest_ms, latest_ms;
};
struct exec_window exec__restore_window(const Tercet__Pb__TableDescriptor *d, uint64_t now_ms);
/* Return the delay after which every new write has a timestamp later than at_ms. A backup or export
 * of the current state delays its response by this long, so that it does not include the client's
 * next write. */
uint64_t exec__delay_past_ns(const struct exec *exec, uint64_t at_ms);
/* Convert a decimal number of seconds to milliseconds, clamped to the range from 0 to INT64_MAX. */
uint64_t exec__time_ms(struct tc_slice seconds);
/* Turn recovery on or off. */
void exec__set_recovery(const struct exec_settings *c,
                        const struct api_recovery_specification *requested,
                        Tercet__Pb__TableDescriptor *d);

/* exec_recovery.c: read a table's record and pass it to the callback `then`, which must free the
 * record. If the table does not exist, or is being created or deleted, respond with an error that
 * quotes `named`, which is the name or ARN that the client sent. */
void exec__source_read(struct exec_op *op, struct tc_slice name, struct tc_slice named,
                       void (*then)(struct exec_op *op, Tercet__Pb__TableDescriptor *d));
/* For exec_change.apply: return API_OK unless the table is being created or deleted. */
enum api_error exec__require_table(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                   struct tc_slice named);

/* Return API_OK if point-in-time recovery is enabled, which restores and exports require. */
enum api_error exec__require_recovery(struct exec_op *op, const Tercet__Pb__TableDescriptor *d);

/* exec_restore_table.c: fill in `d`, the record of a restored table. Call exec__begin_table first.
 * `from` is the source table's current record, or the record stored in the backup. The indexes and
 * keys are moved from `from` to `d`. Streams, TTL, recovery, tags, table class and deletion
 * protection are not restored. */
enum api_error exec__restore_table(const struct exec_settings *c, const struct api_restore *in,
                                   Tercet__Pb__TableDescriptor *from,
                                   Tercet__Pb__TableDescriptor *d);
/* exec_restore_index.c: restore the indexes. The billing mode of d must already be set. */
enum api_error exec__restore_indexes(const struct exec_settings *c, const struct api_restore *in,
                                     Tercet__Pb__TableDescriptor *from,
                                     Tercet__Pb__TableDescriptor *d);
/* Set the source from which tercet-backup loads the table's initial data. `record` is the id of a
 * backup or import, or empty. `from` is the table being restored, or NULL. */
void exec__set_source(const struct exec_settings *c, Tercet__Pb__SourceKind kind,
                      struct tc_slice record, const Tercet__Pb__TableDescriptor *from,
                      uint64_t at_ms, Tercet__Pb__TableDescriptor *d);

/* exec_backup_create.c: record a backup of the table's current state and call `then`, or respond
 * with an error. */
struct exec_backup {
    struct tc_slice name; /* unless `system` is set */
    bool system;          /* a system backup, made when a table is deleted */
    void (*then)(struct exec_op *op, const Tercet__Pb__BackupRecord *r, struct tc_slice id);
};
void exec__backup_create(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                         const struct exec_backup *backup);
/* exec_backup.c: unpack the backup that a lookup found; the caller frees it. If there is none,
 * respond with BackupNotFoundException and return NULL. */
Tercet__Pb__BackupRecord *exec__backup_found(struct exec_op *op, const struct api_arn *arn,
                                             const struct system_record *found);
/* Continue DeleteBackup or RestoreTableFromBackup, respectively. The caller has checked that the
 * backup is not in use. */
void exec__delete_found(struct exec_op *op, const struct api_arn *arn,
                        const struct system_record *found);
void exec__restore_found(struct exec_op *op, const struct api_arn *arn,
                         const struct system_record *found);

#endif
