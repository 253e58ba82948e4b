/* The simulated compaction thread. Its steps take their own time, while the ordinary worker goes on
 * with checkpoints and other jobs. */
#ifndef TC_SIM_STORE_NODE_COMPACTION_H
#define TC_SIM_STORE_NODE_COMPACTION_H

#include "engine/store/store.h"

struct world_node;

enum {
    WORLD_COMPACTIONS_MAX = 16, /* a store runs up to 8 merges and 8 rewrites */
};

struct world_compaction {
    struct store_job *job; /* NULL: the slot is free */
    bool ran;
    uint64_t done_ns;
};

/* Take over the job if it is a compaction step. */
bool world_compaction_take(struct world_node *n, struct store_job *j);
/* Report the steps whose time has passed to the store, or all if the process is `ending`. */
void world_compaction_poll(struct world_node *n, bool ending);

#endif
