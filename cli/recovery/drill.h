/* `tercet restore --drill`: copy an archive to a scratch directory, restore the copy, scrub the
 * result, and delete it all (docs/operating/restore-drill.md). The source is only read. */
#ifndef TC_CLI_RECOVERY_DRILL_H
#define TC_CLI_RECOVERY_DRILL_H

#include "restore/recovery/restore_cluster.h"
#include "restore_place.h"

struct drill_options {
    const struct restore_place_options *source;
    const char *scratch; /* may be NULL */
    uint16_t port;       /* the first port of the scratch cluster; 0: any free ports */
    /* Run a real restore and print its summary. Returns NULL if it fails. */
    const struct cluster_restore *(*restore)(const struct restore_place *place);
};

/* Return the exit status. The process must have no other threads or children. */
int drill_run(const struct drill_options *o);

#endif
