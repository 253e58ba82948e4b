/* `tercet recover --into`: restore groups that have lost all their replicas. The groups are read
 * from the archive and written to the data directory of a stopped storage node. No daemon is
 * contacted. */
#ifndef TC_CLI_RECOVERY_RECOVER_INTO_H
#define TC_CLI_RECOVERY_RECOVER_INTO_H

#include "cli/common/command.h"
#include "restore/recovery/reporter.h"

struct recover_into_options {
    const char *node;
    const char *data; /* directory of a local cluster; used unless the next four are all set */
    const char *archive;
    const char *directory;
    const char *zone;
    const char *address;
    const char *root_key;
    uint64_t group_ids[COMMAND_LIST_MAX]; /* if any are given, only these are restored */
    size_t group_id_count;
};

/* Returns the exit status. */
int recover_into(const struct recover_into_options *options,
                 const struct recovery_reporter *reporter);

#endif
