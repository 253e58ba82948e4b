/* restore: groups that no disk has any more come back from the archive. Works on the folder of a
 * storage node that does not run, and asks no daemon. */
#ifndef TC_CLI_RECOVERY_RECOVER_INTO_H
#define TC_CLI_RECOVERY_RECOVER_INTO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    RESTORE_GROUPS_MAX = 64,
};

struct restore_target {
    const char *node; /* --into */
    const char *data; /* the local cluster's folder, or all of the others: */
    const char *archive;
    const char *folder; /* of the node's data: empty, or not there yet */
    const char *zone;
    const char *address;
    uint64_t group_ids[RESTORE_GROUPS_MAX]; /* --group: these alone, beside what the folder holds */
    size_t group_id_count;
};

bool restore_option(struct restore_target *to, int argc, char **argv, int *i);
/* The exit status. */
int restore_run(const struct restore_target *to);

#endif
