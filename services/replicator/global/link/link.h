/* A link sends a key range of one table to one peer, in one epoch
 * (docs/internals/protocols/global.md#links). It is driven by callbacks and never blocks. */
#ifndef TC_REPLICATOR_GLOBAL_LINK_LINK_H
#define TC_REPLICATOR_GLOBAL_LINK_LINK_H

#include "replicator/global/env.h"

/* The links of one daemon, which share its memory and its timer. */
struct global_links;
struct global_link;

/* Everything is copied. */
struct global_link_plan {
    const char *table;
    const char *region;
    uint64_t table_id;
    uint64_t global_id;
    uint64_t epoch;
    uint32_t self;
    bool fills; /* this region is the peer's donor */
    uint64_t cut_ns;
    struct tc_slice start, end; /* an empty end is unbounded */
    /* Called when the link finishes its first exchange and fill, or first sees a suspect group. */
    void (*notify)(void *arg);
    void *arg;
};

struct global_links *global_links_new(const struct global_env *env, uint64_t memory_bytes);
/* All links are closed, and no call is in flight. */
void global_links_free(struct global_links *links);
/* Return the monotonic time for the next call, or UINT64_MAX. */
uint64_t global_links_tick(struct global_links *links);

/* Continue after the checkpoint, which is ignored if it is NULL or belongs to another epoch. */
struct global_link *global_link_open(struct global_links *links,
                                     const struct global_link_plan *plan,
                                     const Tercet__Pb__LinkCheckpoint *checkpoint);
/* Stop sending and notifying. The link frees itself after its last callback. */
void global_link_close(struct global_link *link);
/* Return what the peer has acknowledged. Keys outside the link's range have no progress. */
Tercet__Pb__LinkCheckpoint *global_link_checkpoint(const struct global_link *link,
                                                   struct tc_arena *arena);
Tercet__Pb__LinkHealth *global_link_health(const struct global_link *link, struct tc_arena *arena);
/* Return true if the link has a fill that has not advanced for a minute. */
bool global_link_fill_is_stalled(const struct global_link *link);

#endif
