/* Disks that are temporarily full, and disks that stay slow until their store asks to be drained
 * (core/disk). */
#ifndef TC_SIM_STORE_DISK_H
#define TC_SIM_STORE_DISK_H

#include "base/prng.h"

struct world;
struct world_node;
struct world_op;
struct store_disk;

struct world_disks {
    struct tc_prng prng;
    uint64_t next_ns;       /* time of the next fault */
    uint64_t full_count;    /* disks that filled up */
    uint64_t drained_count; /* stores that asked to be drained because of a slow disk */
};

/* The state of one node's disk. */
struct world_disk {
    uint64_t full_until_ns; /* 0: the disk has free space */
    bool filled;            /* was full since the process started, so writes may have failed */
    bool refused;           /* the store rejected writes at the last poll */
    uint64_t slow_until_ns; /* until then, log writes are slow enough for the store to notice */
    bool drains;            /* the store asked to be drained at the last poll */
};

/* Poll every store, and occasionally fill a disk or slow one down. */
void world_disk_next(struct world *w);
/* Give all disks free space and normal speed for the rest of the run. */
void world_disk_calm(struct world *w);
/* Fail the run unless every store accepts writes and replicas again, except stores whose disks
 * failed. */
void world_disk_settle(struct world *w);
/* Call when the node's process ends. A full disk stays full across the restart. */
void world_disk_stopped(struct world_node *n);
/* Return delay_ns for a log batch, increased if the node's disk is in a long slow period. */
uint64_t world_disk_slowed(const struct world_node *n, uint64_t delay_ns);
/* Call before n receives a request, to record whether its store is rejecting writes. */
void world_disk_note_request(struct world_node *n, uint64_t token);
/* Call with the response. Fails the run if a store that was rejecting writes performed one. */
void world_disk_check_response(struct world_node *n, uint64_t token, bool done);
/* Call when n has accepted a new replica. Fails the run if `is`, the earlier disk state, forbade
 * that. */
void world_disk_check_new_replica(struct world_node *n, const struct store_disk *is);
/* What the control plane sees: whether the store asks to be drained, and whether it accepts
 * replicas. */
bool world_disk_drains(const struct world_node *n);
bool world_disk_takes_replicas(const struct world_node *n);

#endif
