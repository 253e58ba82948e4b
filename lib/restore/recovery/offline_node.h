/* The data directory of a stopped storage node, and the archive from which groups are restored into
 * it. Calls block. On failure they report the error and return false. Only one thread may use the
 * struct. */
#ifndef TC_RESTORE_RECOVERY_OFFLINE_NODE_H
#define TC_RESTORE_RECOVERY_OFFLINE_NODE_H

#include "daemon/archive/archive.h"
#include "env/posix/posix.h"
#include "restore/recovery/reporter.h"

/* The caller zeroes the struct and sets the first seven fields, which are borrowed. */
struct offline_node {
    const char *archive_url;
    const char *directory;
    const char *name;
    const char *zone;
    const char *address; /* where other storage nodes will reach this one */
    const struct recovery_reporter *reporter;
    const struct crypto_root *root_key; /* may be NULL */
    bool salvages_tails;                /* archive_tails.salvages */

    struct posix_fs fs;
    struct posix_clock clock;
    struct daemon_archive access;
    struct objstore *archive;
    struct archive_tails *tails; /* the log entries that are in the archive's bundles */
    struct store *store;
};

/* Open the archive and its key ring, and complete an interrupted update of a copy. Call this before
 * the other functions. S3 credentials come from the URL, or from TERCET_S3_KEY_ID and
 * TERCET_S3_SECRET. is_shared is passed on as objstore_url_env.shared. */
bool offline_node_open_archive(struct offline_node *n, bool is_shared);
/* The same, but leave a copy as it is, so that nothing is written. */
bool offline_node_read_archive(struct offline_node *n, bool is_shared);
/* Lock the directory until this process exits. Failures are logged to standard error, with the same
 * messages as when a daemon fails to lock its directory. */
bool offline_node_lock(const struct offline_node *n);
/* Open the store, which is encrypted if the archive is. */
bool offline_node_open_store(struct offline_node *n);
void offline_node_close_store(struct offline_node *n);
void offline_node_close(struct offline_node *n);

/* Return 64 random bits. `user` is ignored. */
uint64_t offline_node_random(void *user);

#endif
