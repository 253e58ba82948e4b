/* Choose the storage nodes into which a cluster is restored.
 *
 * A restore must never overwrite a disk that holds data, and must never run while the cluster is
 * running. This module is not thread-safe. */
#ifndef TC_CLI_RECOVERY_RESTORE_PLACE_H
#define TC_CLI_RECOVERY_RESTORE_PLACE_H

#include "cli/local/layout.h"
#include "restore/recovery/offline_node.h"

#include <stdio.h>

struct restore_place_options {
    const char *archive; /* NULL: the cluster's configured archive */
    const char *data;    /* directory of a local cluster */
    const char *port;
    const char *config; /* tercet.conf of a machine that `tercet init` set up */
    const char *root_key;
    bool is_parallel; /* use all storage nodes, which requires a local cluster */
    bool is_part;     /* other machines take part, which rules out a local cluster */
};

struct restore_node {
    char directory[LAYOUT_PATH_BYTES_MAX + 64];
    char name[65];
    char zone[33];
    char address[320];
    bool is_restored; /* an interrupted parallel restore has finished this node */
};

struct restore_place {
    char archive[LAYOUT_PATH_BYTES_MAX]; /* the restored cluster keeps using it */
    struct restore_node nodes[3 * LAYOUT_NODES_PER_ZONE_MAX];
    size_t node_count;
    char replaced_archive[LAYOUT_PATH_BYTES_MAX]; /* the setting that --archive changed, or "" */
    bool is_archive_private; /* the archive is in the cluster's directory, so no other cluster uses
                                it */
    char next[LAYOUT_PATH_BYTES_MAX * 2 + 256]; /* instructions for starting the cluster */
    char local[LAYOUT_PATH_BYTES_MAX]; /* the local cluster's directory; empty on a machine */
    struct crypto_root *root_key;      /* may be NULL; the caller frees it, even after a failure */
};

static inline void restore_place_add_local(struct restore_place *p, const struct layout *l,
                                           const struct layout_daemon *d) {
    struct restore_node *n = &p->nodes[p->node_count++];
    snprintf(n->directory, sizeof n->directory, "%s/%.31s", l->data, d->node);
    snprintf(n->name, sizeof n->name, "%.31s", d->node);
    snprintf(n->zone, sizeof n->zone, "%c", d->zone);
    snprintf(n->address, sizeof n->address, "127.0.0.1:%u", d->rpc_port);
}

/* The result borrows from `p`. */
static inline struct offline_node restore_place_node(const struct restore_place *p, size_t index,
                                                     const struct recovery_reporter *reporter) {
    const struct restore_node *n = &p->nodes[index];
    return (struct offline_node){.archive_url = p->archive,
                                 .directory = n->directory,
                                 .name = n->name,
                                 .zone = n->zone,
                                 .address = n->address,
                                 .reporter = reporter,
                                 .root_key = p->root_key};
}

/* Find the storage nodes to restore into. On failure, print an error and return false. If the
 * process runs as root, it switches to the user that owns the data directory. */
bool restore_place_find(const struct restore_place_options *o, struct restore_place *ret);
/* Make a local cluster start with the root key that has just restored it. */
bool restore_place_remember_key(const struct restore_place_options *o,
                                const struct restore_place *place);
/* Give a local cluster the account id of the cluster that was restored into it. */
bool restore_place_remember_account(const struct restore_place *place, const char *account_id);
/* After a failure, give a local cluster its previous archive back, unless the restore has begun. */
void restore_place_revert_archive(const struct restore_place *place);

#endif
