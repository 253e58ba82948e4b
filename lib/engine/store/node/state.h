/* State that the node submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_NODE_STATE_H
#define TC_ENGINE_STORE_NODE_STATE_H

#include "base/list.h"

#include <stddef.h>
#include <stdint.h>

struct replica_drain {
    uint64_t disk_stay_ns; /* earliest time for another leadership transfer caused by the disk */
};

/* See control.h. */
struct store_controls {
    struct tc_list waiting;
    size_t count;
};

struct store_upkeep {
    uint64_t next_ns;  /* time of the next upkeep */
    uint64_t lsn;      /* the log's last lsn at the previous upkeep */
    bool was_idle;     /* nothing was logged between the previous two */
    size_t release_at; /* index of the replica that releases its idle memory at release_ns */
    uint64_t release_ns;
    uint64_t reclaim_ns;       /* earliest time to reclaim log space again */
    uint64_t shrink_ns;        /* when the log next gives up the segments that it does not need */
    uint64_t prepare_ns;       /* earliest time to create a log segment */
    bool fetching;             /* the live entries of the oldest segment are being read */
    bool preparing;            /* a log segment is being created */
    struct store_rekey *rekey; /* NULL while no file is outdated; see rekey.h */
};

#endif
