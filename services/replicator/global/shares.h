/* Opens and closes this instance's shares of a table's links, and stores their checkpoints. */
#ifndef TC_REPLICATOR_GLOBAL_SHARES_H
#define TC_REPLICATOR_GLOBAL_SHARES_H

#include "replicator/global/task.h"

/* Make the open links match the record of the global table. Only global_maintain may call this and
 * the next function. */
TC_MUST_USE tc_err global__update_shares(struct global_task *t, struct global_table *table,
                                         const Tercet__Pb__TableDescriptor *d);
TC_MUST_USE tc_err global__save_checkpoints(struct global_task *t, struct global_table *table);

struct global_stored_checkpoint {
    struct system_record record;
    const Tercet__Pb__LinkCheckpoint *checkpoint; /* NULL if it is missing or damaged */
};

TC_MUST_USE tc_err global__read_checkpoint(struct global_task *t, uint64_t global_id,
                                           uint32_t member,
                                           struct global_stored_checkpoint *ret_stored);
TC_MUST_USE tc_err global__delete_checkpoints(struct global_task *t, uint64_t global_id);

#endif
