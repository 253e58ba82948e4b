/* Restore a whole cluster from its archive, to one point in time, into the empty directories of one
 * or more storage nodes (docs/runbooks/lost-everything.md). Each of them runs one part of the
 * restore. Every group gets one replica, from which the running cluster rebuilds the others.
 *
 * The archived history is unchanged until all groups have been restored. Then it is rewound to the
 * restore point, and finally each directory is released to its storage node. If a restore is
 * interrupted, the next run resumes it.
 *
 * Calls block. On failure they report the error and return false. Only one thread may use the
 * struct.
 */
#ifndef TC_RESTORE_RECOVERY_RESTORE_CLUSTER_H
#define TC_RESTORE_RECOVERY_RESTORE_CLUSTER_H

#include "base/arena.h"
#include "engine/system/system.h"
#include "restore/recovery/offline_node.h"
#include "restore/recovery/restore_groups.h"
#include "restore/recovery/restore_proof.h"
#include "restore/recovery/restore_state.h"

/* The caller zeroes the struct and sets the fields up to `user`. */
struct cluster_restore {
    struct offline_node node;
    uint64_t part, part_count; /* both from 1; only part 1 uses the fields below */
    uint64_t until_ms;         /* the requested restore point; 0: the latest one */
    bool allows_partial;       /* continue although some groups are lost or incomplete */
    bool is_archive_private;   /* no other cluster can be writing to the archive */
    bool is_drill;             /* the result is thrown away, so it needs no undo, lock or advice */
    /* Append the first segment of a group's new timeline (restore_timeline.h) to the group's
     * archive. On failure, describe the error in `why`. */
    tc_err (*archive_segment)(void *user, struct tc_slice object, struct tc_buf *why);
    /* Called whenever the archive has this restore's session, so that the other parts cannot find
     * that of an earlier one. May be NULL. */
    void (*on_session)(void *user);
    /* Return false to stop waiting for the other parts. May be NULL. */
    bool (*may_wait)(void *user);
    void *user;

    /* Results. `state` also holds the restore point, the verdict and the totals. */
    struct restore_state state;
    size_t lost_groups;
    struct tc_buf incomplete; /* the names of the tables of those groups, separated by commas */
    bool lacks_secrets;       /* the root key does not open those of access keys and triggers */

    /* private */
    struct restore_groups groups;
    struct tc_map due;       /* the ids of the groups that are being loaded */
    uint64_t due_count;      /* the size of state.groups once they are loaded */
    uint64_t retry_ms;       /* if not 0, the restore starts again with this restore point */
    uint64_t newest_ms;      /* newest archived write of the group that is being restored */
    uint64_t sealed_ms;      /* start of a split or merge that spans the restore point, or 0 */
    struct tc_buf reset_ids; /* ids (uint64_t) of the internal tables that cannot be restored */

    struct system_record identity_head; /* see restore_identities.h; version 0: none */
    struct tc_arena arena;              /* owns its data */
};

/* Restore all groups and rewind the archive. */
bool cluster_restore_run(struct cluster_restore *j);
/* Release the directory for the storage node. The restore cannot be run again after this. */
bool cluster_restore_finish(struct cluster_restore *j);
/* Instead of restoring, bring back a history that an earlier restore discarded. */
bool cluster_restore_undo(struct cluster_restore *j, uint64_t undo_id);
/* Return the number of restored tables, not counting internal ones. */
size_t cluster_restore_table_count(const struct cluster_restore *j);
void cluster_restore_deinit(struct cluster_restore *j);

#endif
