/* One task's copy of a replica's two records. The task changes it, and saves it conditionally.
 * TC_ESTALE means that somebody else has changed a record, and that the task must start again. */
#ifndef TC_REPLICATOR_GLOBAL_REPLICA_H
#define TC_REPLICATOR_GLOBAL_REPLICA_H

#include "replicator/global/member/view.h"
#include "replicator/global/task.h"

struct global_replica {
    struct global_task *task;
    const char *name;
    Tercet__Pb__TableDescriptor *descriptor; /* NULL if there is no such table */
    Tercet__Pb__GlobalState *state;          /* valid; NULL unless the table is global */
    Tercet__Pb__GlobalProgress *progress;    /* never NULL; belongs to the current epoch */
    struct system_record table_record, progress_record;
    uint64_t former_id; /* the stored progress belongs to this earlier global table; 0: no */

    /* set by global__replica_sync */
    struct global_view view;
    bool applied; /* the table has the configuration's settings */
};

TC_MUST_USE tc_err global__replica_load(struct global_task *t, const char *name,
                                        struct global_replica *ret_replica);
/* Write the table's record if it has changed, and then schedule a round that tells the members. */
TC_MUST_USE tc_err global__replica_save(struct global_replica *r);
TC_MUST_USE tc_err global__replica_save_progress(struct global_replica *r);

/* Read every other member's status, adopt what is new, and save the table's record. */
TC_MUST_USE tc_err global__replica_sync(struct global_replica *r, bool wake);
/* Save the table's record with this configuration and its settings. */
TC_MUST_USE tc_err global__replica_configure(struct global_replica *r,
                                             Tercet__Pb__GlobalConfig *config);
/* Leave the global table, and let autoadmin delete the items. */
TC_MUST_USE tc_err global__replica_delete(struct global_replica *r);

/* Return a request about this global table, without an operation. */
Tercet__Pb__RegionRequest global__replica_request(const struct global_replica *r);
void global__replica_log(const struct global_replica *r, const char *text);

#endif
