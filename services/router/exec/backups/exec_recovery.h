/* Point-in-time recovery, backups and what tables are restored from: what requests make of their
 * records. The backup daemon (services/backup) does the work that a record asks for.
 *
 * Pure, like exec_settings.h, where no op is an argument.
 */
#ifndef TC_ROUTER_EXEC_RECOVERY_H
#define TC_ROUTER_EXEC_RECOVERY_H

#include "router/exec/tables/exec_table.h"

#include "proto/recovery.pb-c.h"
#include "router/api/backups/api_types_recovery.h"

enum {
    EXEC_ARCHIVE_BEHIND_MS = 5000, /* at most; what was written later may not be there yet */
    EXEC_CLOCKS_APART_MS = 100, /* what is answered by now may bear a time that is so far ahead */
    EXEC_SYSTEM_BACKUP_DAYS = 35,
};

/* The moments that a table can be restored to, from a whole second on: clients cut fractions off.
 */
struct exec_window {
    uint64_t earliest_ms, latest_ms;
};
struct exec_window exec__window(const Tercet__Pb__TableDescriptor *d, uint64_t now_ms);
/* How long until no write that begins from then on bears a time up to at_ms. Whoever asks for the
 * table as it is now gets the answer then: what he changes next must not be in it. */
uint64_t exec__after_ns(const struct exec *exec, uint64_t at_ms);
/* Milliseconds of a number of seconds; what lies before 1970 is 0, what is too far ahead the last
 * moment there is. */
uint64_t exec__time_ms(struct tc_slice seconds);
/* Turn recovery on or off. */
void exec__set_recovery(const struct exec_settings *c,
                        const struct api_recovery_specification *asked,
                        Tercet__Pb__TableDescriptor *d);

/* exec_recovery.c: read the record of a table that is there, which `then` frees; or answer that it
 * is not found, by the words `named` of the client. One that is being created or deleted is not
 * there. */
void exec__source_read(struct exec_op *op, struct tc_slice name, struct tc_slice named,
                       void (*then)(struct exec_op *op, Tercet__Pb__TableDescriptor *d));
/* For exec_change.apply: API_OK if it is there. */
enum api_error exec__refuse_absent(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                   struct tc_slice named);

/* Restores and exports need recovery to be on. */
enum api_error exec__refuse_without_recovery(struct exec_op *op,
                                             const Tercet__Pb__TableDescriptor *d);

/* exec_restore_table.c: the record of a table that is restored from `from`, as it is now or was
 * when the backup was taken; indexes and keys move out of `from`. Streams, expiry, recovery, tags,
 * class and deletion protection stay behind. d is a record that was begun (exec__begin_table). */
enum api_error exec__restore_table(const struct exec_settings *c, const struct api_restore *in,
                                   Tercet__Pb__TableDescriptor *from,
                                   Tercet__Pb__TableDescriptor *d);
/* exec_restore_index.c: its indexes, after its billing mode was set. */
enum api_error exec__restore_indexes(const struct exec_settings *c, const struct api_restore *in,
                                     Tercet__Pb__TableDescriptor *from,
                                     Tercet__Pb__TableDescriptor *d);
/* What its first items are to be; tercet-backup fills them in. record: name of a backup's or an
 * import's, or empty; from: the table that is restored, or NULL. */
void exec__set_source(const struct exec_settings *c, Tercet__Pb__SourceKind kind,
                      struct tc_slice record, const Tercet__Pb__TableDescriptor *from,
                      uint64_t at_ms, Tercet__Pb__TableDescriptor *d);

/* exec_backup_take.c: put a backup of d on record, as the table stands now, and go on with `then`;
 * or answer that it cannot be. d stays until then, and so does the record for `then`. */
struct exec_backup {
    struct tc_slice name;
    bool system; /* of a table that is being deleted */
    void (*then)(struct exec_op *op, const Tercet__Pb__BackupRecord *r, struct tc_slice id);
};
void exec__backup_take(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                       const struct exec_backup *backup);
/* exec_backup.c: the backup that was looked for, to be freed; or NULL, answered that there is none.
 */
Tercet__Pb__BackupRecord *exec__backup_found(struct exec_op *op, const struct api_arn *arn,
                                             const struct system_record *found);
/* What is done with one that no table is being restored from. */
void exec__delete_found(struct exec_op *op, const struct api_arn *arn,
                        const struct system_record *found);
void exec__restore_found(struct exec_op *op, const struct api_arn *arn,
                         const struct system_record *found);

#endif
