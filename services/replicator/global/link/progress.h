/* What a peer has acknowledged, for every key: the form of a checkpoint that is kept in memory.
 * An empty end of a range is unbounded. The functions do no I/O. */
#ifndef TC_REPLICATOR_GLOBAL_LINK_PROGRESS_H
#define TC_REPLICATOR_GLOBAL_LINK_PROGRESS_H

#include "proto/arena.h"
#include "proto/region.pb-c.h"

struct link_level {
    uint64_t time_ns; /* the watermark; 0: none */
    bool filled;
};

struct link_range {
    struct tc_buf start;
    struct link_level level;
};

/* The ranges ascend from the empty key, and neighbors have different levels. */
struct link_progress {
    struct link_range *ranges;
    size_t count, cap;
};

static inline bool link_end_is_before(struct tc_slice a, struct tc_slice b) {
    return a.len > 0 && (b.len == 0 || tc_slice_cmp(a, b) < 0);
}

static inline struct tc_slice link_first_end(struct tc_slice a, struct tc_slice b) {
    return link_end_is_before(a, b) ? a : b;
}

void link_progress_init(struct link_progress *p);
void link_progress_deinit(struct link_progress *p);
/* Raise the keys in [start, end) to at least this level. */
void link_progress_raise(struct link_progress *p, struct tc_slice start, struct tc_slice end,
                         struct link_level level);
/* Return the key's level. *ret_end is where that level ends, and is valid until the next change. */
struct link_level link_progress_at(const struct link_progress *p, struct tc_slice key,
                                   struct tc_slice *ret_end);
/* Return the level that all keys in [start, end) have reached. */
struct link_level link_progress_lowest(const struct link_progress *p, struct tc_slice start,
                                       struct tc_slice end);

/* Return true if the checkpoint is not NULL, is well formed, and belongs to the epoch. */
bool link_checkpoint_is_of(const Tercet__Pb__LinkCheckpoint *c, uint64_t epoch);
/* Raise the keys in [start, end) to the checkpoint, if it belongs to the epoch. */
void link_progress_load(struct link_progress *p, const Tercet__Pb__LinkCheckpoint *c,
                        uint64_t epoch, struct tc_slice start, struct tc_slice end);
Tercet__Pb__LinkCheckpoint *link_progress_save(const struct link_progress *p, uint64_t epoch,
                                               struct tc_arena *arena);

#endif
