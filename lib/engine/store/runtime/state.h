/* State that the runtime submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_RUNTIME_STATE_H
#define TC_ENGINE_STORE_RUNTIME_STATE_H

#include "base/map.h"
#include "engine/store/store.h"

/* The part of the log that is being written and synced. */
struct store_batch {
    struct wal_batch *wal; /* NULL if no batch is in flight */
};

struct store_runtime {
    bool failed; /* the store must not be used any more */
    bool failed_for_key;
    struct store_batch *batch;
    uint64_t durable_lsn;
    uint64_t taken_lsn;       /* highest LSN of all batches handed to the shell */
    uint64_t queue_max_bytes; /* requests are rejected when this much is queued for the log */
    uint64_t proposed_bytes;  /* proposed but not yet queued for the log */

    struct tc_list effects_ready;
    struct tc_list effects_held; /* waiting for the log to become durable */
    struct tc_map links;         /* store UUID -> struct store_link */

    struct tc_list jobs;      /* waiting for the worker */
    struct tc_list slow_jobs; /* one is moved to `jobs` per upkeep interval */
    size_t job_count;         /* length of `jobs` */
    size_t closing_count;     /* deleted files that jobs hold open */

    struct tc_list saves; /* see save.h */
    struct tc_list low_priority_saves;
    struct tc_list running_saves;
    size_t saves_running;

    struct tc_buf leftover_ids; /* of groups whose tree files could not be deleted */
    uint64_t leftover_ns;       /* when that is retried */

    struct tc_list calls; /* outstanding control calls */
    size_t call_count;
    uint64_t next_call;

    struct disk disk;
    bool disk_failed;      /* a write has failed since the store was opened */
    uint64_t disk_tick_ns; /* time of the next disk check */
    uint64_t starved_ns;   /* value of env.starved_ns at starved_at_ns */
    uint64_t starved_at_ns;
};

#endif
