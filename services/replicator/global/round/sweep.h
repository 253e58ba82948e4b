/* Sends one command to every group of a table, in key order. Groups may split and merge meanwhile.
 */
#ifndef TC_REPLICATOR_GLOBAL_ROUND_SWEEP_H
#define TC_REPLICATOR_GLOBAL_ROUND_SWEEP_H

#include "core/global/group.h"
#include "replicator/global/task.h"

/* A summary of all responses. */
struct global_sweep {
    uint64_t lowest_epoch, highest_epoch;
    enum global_phase lowest_phase, highest_phase;
    uint64_t highest_floor_ns;
    uint64_t lowest_time_ns; /* of the groups' positions, right after the command */
    bool incomplete;         /* this flag and the next ones hold for at least one group */
    bool suspect;
    bool has_horizon;
    bool unfinished;
    bool needs_floor;
};

enum global_durability {
    GLOBAL_APPLIED,
    GLOBAL_ARCHIVED, /* also wait for the archive, unless a group is suspect or unfinished */
};

TC_MUST_USE tc_err global__sweep(struct global_task *t, uint64_t table_id,
                                 const struct global_command *command,
                                 enum global_durability durability, struct global_sweep *ret_sweep);
/* Wait until the archive has the system records as they are now. */
TC_MUST_USE tc_err global__archive_records(struct global_task *t);

#endif
