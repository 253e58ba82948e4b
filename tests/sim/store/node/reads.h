/* The simulated reader threads of a node. Each read takes a time drawn from the seed, so reads
 * overtake each other, as well as writes, checkpoints and changes of leadership. The same threads
 * save small files. */
#ifndef TC_SIM_STORE_NODE_READS_H
#define TC_SIM_STORE_NODE_READS_H

#include "engine/store/store.h"

struct world_node;

enum {
    WORLD_READERS_MAX = 32,
};

struct world_read {
    struct store_job *job;
    uint64_t end_ns;
    bool ran; /* it saw the disk when it began, instead of when it ends */
};

struct world_reads {
    struct world_read out[WORLD_READERS_MAX + STORE_LOG_READERS + STORE_SAVERS];
    size_t count;
    bool resuming; /* an EVENT_RESUME is scheduled */
};

/* Start the store's reads and saves, and schedule another round if it has paused work. */
void world_reads_take(struct world_node *n);
/* Complete the reads whose time has come. */
void world_reads_done(struct world_node *n);
/* Call when the process ends. */
void world_reads_end(struct world_node *n);

#endif
