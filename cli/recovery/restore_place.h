/* Choose the storage node into which a cluster is restored.
 *
 * A restore must never overwrite a disk that holds data, and must never run while the cluster is
 * running. This module is not thread-safe. */
#ifndef TC_CLI_RECOVERY_RESTORE_PLACE_H
#define TC_CLI_RECOVERY_RESTORE_PLACE_H

#include "cli/local/layout.h"
#include "crypto/root.h"

#include <stdbool.h>

struct restore_place_options {
    const char *archive; /* NULL: the cluster's configured archive */
    const char *data;    /* directory of a local cluster */
    const char *port;
    const char *config; /* tercet.conf of a machine that `tercet init` set up */
    const char *root_key;
};

struct restore_place {
    char archive[LAYOUT_PATH_BYTES_MAX]; /* the restored cluster keeps using it */
    char directory[LAYOUT_PATH_BYTES_MAX + 64];
    char node[65];
    char zone[33];
    char address[320];
    bool is_archive_private; /* the archive is in the cluster's directory, so no other cluster uses
                                it */
    char next[LAYOUT_PATH_BYTES_MAX * 2 + 256]; /* instructions for starting the cluster */
    char local[LAYOUT_PATH_BYTES_MAX]; /* the local cluster's directory; empty on a machine */
    struct crypto_root *root_key;      /* may be NULL; the caller frees it, even after a failure */
};

/* Find the storage node to restore into. On failure, print an error and return false. If the
 * process runs as root, it switches to the user that owns the data directory. */
bool restore_place_find(const struct restore_place_options *o, struct restore_place *ret);
/* Make a local cluster start with the root key that has just restored it. */
bool restore_place_remember_key(const struct restore_place_options *o,
                                const struct restore_place *place);

#endif
