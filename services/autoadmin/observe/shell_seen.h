/* Detects whether the cluster has changed since the last full view that needed no action. The check
 * fetches a digest of each node's state and makes four small reads, regardless of the number of
 * groups. Building a full view, in contrast, costs more as groups are added. Blocking and
 * single-threaded. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_SEEN_H
#define TC_SERVICES_AUTOADMIN_SHELL_SEEN_H

#include "shell_observe.h"

enum {
    SHELL_SEEN_MS = 60000, /* maximum time between full views */
};

struct shell_seen {
    bool valid;
    uint64_t at_ns;
    uint64_t digests[PLAN_NODES_MAX]; /* NodeInfoReply.digest */
    bool full[PLAN_NODES_MAX];
    uint64_t steering; /* hash of node marks, move requests, dropped tables and the directory */
};

/* Remember a view for later comparison. Unless every node responded in this view,
 * shell_seen_unchanged will return false. */
void shell_seen_remember(struct shell_seen *seen, const struct shell_view *v,
                         const struct catalog *c, const struct shell_limits *limits,
                         uint64_t now_ns);
/* Return a hash of the names and versions of the table records. The hash changes whenever a table
 * record is written.
 */
uint64_t shell_seen_hash_tables(const struct shell_view *v);
/* Returns false if anything has changed or is unreachable, or if the remembered view is too old. */
bool shell_seen_unchanged(const struct shell_seen *seen, struct catalog *c,
                          const struct shell_limits *limits, uint64_t now_ns);

#endif
