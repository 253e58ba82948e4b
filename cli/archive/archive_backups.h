/* The part of `tercet archive` that lists backups and recovery windows, and shows when each was
 * last verified by a test restore.
 */
#ifndef TC_CLI_ARCHIVE_ARCHIVE_BACKUPS_H
#define TC_CLI_ARCHIVE_ARCHIVE_BACKUPS_H

#include "cluster/admin/records.h"

/* A backup, or the recovery window of a table. The strings are borrowed from the arena of the
 * `struct records` that they were read from. */
struct restorable {
    uint64_t table_id;
    const char *table;
    const char *backup; /* NULL: the recovery window */
    const char *backup_id;
    const char *state;
    const char *damage; /* empty: none */
    uint64_t verified_ms;
};

struct restorables {
    struct restorable *at;
    size_t count;
};

/* Errors: those of catalog_read. The list lives as long as the records. */
TC_MUST_USE tc_err restorables_read(struct records *records, struct restorables *ret_list);
/* Print the list as a table. Prints nothing if the list is empty. */
void restorables_print(const struct restorables *list);
/* Add the members "backups" and "recovery_window" of one table to the open JSON object. */
void restorables_print_json(const struct restorables *list, uint64_t table_id);
/* Delete a backup of any type by its ARN or id. Returns the exit status. */
int restorables_delete_backup(struct records *records, const char *arn);
/* Make an incomplete backup (schema/backup.h) available, and wait until it has a restore plan.
 * Returns the exit status. */
int restorables_accept_backup(struct records *records, const char *arn);

/* Format a time in UTC, rounded up to a whole second. Returns "-" if `ms` is 0. */
const char *archive_time_text(uint64_t ms, char text[32]);

#endif
