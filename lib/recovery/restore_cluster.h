/* Restore a whole cluster from its archive, to one point in time, into the empty directory of one
 * storage node (docs/runbooks/lost-everything.md). Once that node is running, the other nodes
 * rebuild their replicas from it.
 *
 * Until all groups have been restored, the restore writes only to that directory. Then the archive
 * is rewound to the restore point, and finally the directory is released to the storage node. If a
 * restore is interrupted, the next run resumes it.
 *
 * Calls block. On failure they report the error and return false. Only one thread may use the
 * struct.
 */
#ifndef TC_RECOVERY_RESTORE_CLUSTER_H
#define TC_RECOVERY_RESTORE_CLUSTER_H

#include "base/arena.h"
#include "engine/system/system.h"
#include "recovery/offline_node.h"
#include "recovery/restore_groups.h"
#include "recovery/restore_state.h"

/* The caller zeroes the struct and sets the fields up to `user`. */
struct cluster_restore {
    struct offline_node node;
    uint64_t until_ms;       /* the requested restore point; 0: the latest one */
    bool allows_partial;     /* continue although some groups are lost or incomplete */
    bool is_archive_private; /* no other cluster can be writing to the archive */
    /* Append the first segment of a group's new timeline (restore_timeline.h) to the group's
     * archive. On failure, describe the error in `why`. */
    tc_err (*archive_segment)(void *user, struct tc_slice object, struct tc_buf *why);
    void *user;

    /* Results. `state` also holds the restore point and the totals. */
    struct restore_state state;
    size_t short_groups; /* restored, but their logs end before the restore point */
    size_t lost_groups;
    struct tc_buf incomplete; /* the names of the tables of those groups, separated by commas */
    bool is_estimate;         /* the archive is not known to be complete up to the restore point */

    /* private */
    struct restore_groups groups;
    uint64_t group_count;    /* 0 until the system tables have been read */
    uint64_t newest_ms;      /* newest archived write of the group that is being restored */
    uint64_t sealed_ms;      /* start of a split or merge that spans the restore point, or 0 */
    struct tc_buf reset_ids; /* ids (uint64_t) of the internal tables that cannot be restored */
    bool system_is_due;      /* the system group is restored last, when reset_ids is known */

    struct system_record identity_head; /* see restore_identities.h; version 0: none */
    struct tc_arena arena;              /* owns its data */
};

/* Restore all groups and rewind the archive. */
bool cluster_restore_run(struct cluster_restore *j);
/* Release the directory for the storage node. The restore cannot be run again after this. */
bool cluster_restore_finish(struct cluster_restore *j);
/* Return the number of restored tables, not counting internal ones. */
size_t cluster_restore_table_count(const struct cluster_restore *j);
void cluster_restore_deinit(struct cluster_restore *j);

#endif
