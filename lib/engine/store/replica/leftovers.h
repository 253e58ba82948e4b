/* Deletes the tree files of a group that has left the store, and retries if that fails.
 *
 * Such files may be plain or use any key, so a key change does not end while one is left. A start
 * finds them again (lifecycle/recover.c), so nothing is stored.
 */
#ifndef TC_ENGINE_STORE_REPLICA_LEFTOVERS_H
#define TC_ENGINE_STORE_REPLICA_LEFTOVERS_H

#include "engine/store/store_private.h"

/* If `name` starts with the name of a tree's base, return the rest of it, and otherwise NULL. */
const char *store__leftovers_parse_name(const char *name, uint64_t *ret_group_id);
/* The tree must be closed. With `has_stray_files`, the directory is searched for its files. */
void store__leftovers_delete(struct store *s, uint64_t group_id, bool has_stray_files);
/* Retry the failed deletions. `builds_trees` returns whether a replica has tree files under the
 * ids of other groups. */
void store__leftovers_tick(struct store *s, uint64_t now_ns,
                           bool (*builds_trees)(const struct replica *r));
/* Count the trees whose deletion has yet to succeed. A group that has returned is not counted,
 * because only node/strays.h can tell its old files from those of its new replica. */
uint64_t store__leftovers_count(const struct store *s);

#endif
