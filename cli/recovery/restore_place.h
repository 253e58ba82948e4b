/* restore_place: into which storage node's folder a whole cluster is restored, and why not.
 *
 * Nothing may be restored over a disk that holds data, nor beside a cluster that lives. Threads:
 * one.
 */
#ifndef TC_CLI_RECOVERY_RESTORE_PLACE_H
#define TC_CLI_RECOVERY_RESTORE_PLACE_H

#include "cli/local/layout.h"

#include <stdbool.h>

struct restore_place_options {
    const char *archive; /* NULL: the one that the cluster is configured with */
    const char *data;    /* of a local cluster */
    const char *port;
    const char *config; /* of a machine of a cluster that `tercet init` made */
};

struct restore_place {
    char archive[LAYOUT_PATH_BYTES_MAX]; /* the cluster goes on in it */
    char folder[LAYOUT_PATH_BYTES_MAX + 64];
    char node[65];
    char zone[33];
    char address[320];
    bool is_alone; /* the archive lies in the cluster's own folder: nobody else writes to it */
    char next[LAYOUT_PATH_BYTES_MAX * 2 + 256]; /* what to do afterwards */
};

/* False: why not was told. As root it goes on as the user to whom the data belongs. */
bool restore_place_find(const struct restore_place_options *o, struct restore_place *ret);

#endif
