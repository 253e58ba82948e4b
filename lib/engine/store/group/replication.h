/* The replication row and the version rows of a global table's group (core/global).
 *
 * The applied replication row is read from the B-tree once and then cached. A pending row is kept
 * only in the overlay, so it disappears with a rejected proposal or at the end of the term.
 *
 * The row names the generation of the group's configuration, which only a recovery or a restore
 * changes. A group with another generation is suspect. It proposes no entry with a time until it
 * has logged that, so its applied time is still that of the last entry before the recovery, and no
 * merge can hide the difference. */
#ifndef TC_ENGINE_STORE_GROUP_REPLICATION_H
#define TC_ENGINE_STORE_GROUP_REPLICATION_H

#include "core/global/rules.h"
#include "engine/store/store_private.h"

/* ---- the cache */

static inline bool store__replication_is_loaded(const struct replica *r) {
    return r->group.replication.loaded || r->data.aux.count == 0;
}
/* Return true if the group certainly has no row, applied or pending. This is all that the requests
 * of a regional table evaluate. */
static inline bool store__replication_is_absent(const struct replica *r) {
    const struct replica_replication *c = &r->group.replication;
    return __builtin_expect(c->loaded && (c->row.epoch | c->proposed_index) == 0, 1);
}
/* Read the applied row unless it is cached. This invalidates the results of earlier reads.
 *   Errors   those of store__read_applied; TC_EUNAVAILABLE (this release cannot decode the row) */
TC_MUST_USE tc_err store__replication_load(struct replica *r);
/* Cache a value of the row that was just applied. */
void store__replication_set(struct replica *r, struct tc_slice value);
/* Drop the cached row, because the B-tree is being replaced. */
void store__replication_forget(struct replica *r);

/* ---- the replication row */

/* Return the row as of the applied index, or including pending entries. Both show a recovery before
 * it is logged, and require store__replication_is_loaded. */
struct global_group store__replication_applied(const struct replica *r);
struct global_group store__replication_newest(const struct replica *r);
/* Return the index of the newest pending entry that writes the row, or 0. */
uint64_t store__replication_pending_index(const struct replica *r);
uint64_t store__replication_generation(const struct replica *r);
/* Return true if the leader has yet to log a recovery, or cannot rule that out. */
bool store__replication_holds_log(const struct replica *r);

/* ---- version rows */

/* Read an item's version. If ret_index is NULL, read the applied state; otherwise read like
 * store__read_latest. Call it before reading the item itself. An invalid row marks the replica as
 * damaged.
 *   Errors   those of store__read_applied */
TC_MUST_USE tc_err store__replication_read_version(struct replica *r, struct tc_slice item_key,
                                                   struct global_version *ret_version,
                                                   uint64_t *ret_index);
/* Build the mutation that stores a version, in the store's scratch arena. The version zero deletes
 * the row. In an entry, it follows the mutations of the item and its derived rows.
 *   Errors   TC_ENOMEM */
TC_MUST_USE tc_err store__replication_put_version(struct replica *r, struct tc_slice item_key,
                                                  struct global_version version,
                                                  struct entry_mutation *ret_mutation);

/* The version row of one local write. */
struct store_versioning {
    struct global_version stored;
    struct entry_mutation mutation;
    size_t count; /* of mutations: 0 in a regional group, otherwise 1 */
};
/* Load the replication row, and read the stored version into the zeroed `v` if the write needs it.
 * Call it before reading the item. */
TC_MUST_USE tc_err store__versioning_read(struct replica *r, struct tc_slice item_key,
                                          struct store_versioning *v);
/* Set the mutation for a write that replaces old_item at the time entry_ns. Errors: TC_ENOMEM */
TC_MUST_USE tc_err store__versioning_decide(struct replica *r, const struct entry_mutation *write,
                                            struct tc_slice old_item, uint64_t entry_ns,
                                            struct store_versioning *v);

#endif
