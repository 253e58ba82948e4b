#include "replicator/global/link/checkpoint.h"

#include "base/minmax.h"
#include "base/mutant.h"
#include "replicator/global/link/progress.h"

enum {
    CHECKPOINT_BYTES_MAX = 64 * 1024,
    RANGE_OVERHEAD_BYTES = 20,
    SHARE_BOUND_BYTES = 8, /* replicators divide a link at hashes */
    FINEST_SHIFT = 20,     /* about one millisecond */
};

/* Return how many of the first ranges fit in a record. */
static size_t count_fitting(const Tercet__Pb__LinkCheckpoint *c) {
    size_t bytes = RANGE_OVERHEAD_BYTES;
    for (size_t i = 1; i < c->n_ranges; i++) {
        bytes += c->ranges[i]->start.len + RANGE_OVERHEAD_BYTES;
        if (bytes > CHECKPOINT_BYTES_MAX)
            return i;
    }
    return c->n_ranges;
}

static void join(Tercet__Pb__LinkRange *left, const Tercet__Pb__LinkRange *right) {
    left->time_ns = min_u64(left->time_ns, right->time_ns);
    left->filled = left->filled && right->filled;
}

/* Only boundaries of more than kept_bytes are removed. */
static void join_similar(Tercet__Pb__LinkCheckpoint *c, unsigned shift, size_t kept_bytes) {
    size_t kept = 1;
    for (size_t i = 1; i < c->n_ranges; i++) {
        Tercet__Pb__LinkRange *left = c->ranges[kept - 1], *right = c->ranges[i];
        if (right->start.len > kept_bytes && left->filled == right->filled &&
            (left->time_ns == 0) == (right->time_ns == 0) &&
            left->time_ns >> shift == right->time_ns >> shift)
            join(left, right);
        else
            c->ranges[kept++] = right;
    }
    c->n_ranges = kept;
}

/* The most similar neighbors are joined first. If the ranges of two replicators were always joined,
 * each would keep the other's watermark from rising. Long boundaries never separate replicators,
 * and a few of them fill the record, so they go before all others. */
static void shrink_to_fit(Tercet__Pb__LinkCheckpoint *c) {
    for (unsigned shift = FINEST_SHIFT; shift < 64 && count_fitting(c) < c->n_ranges; shift++)
        join_similar(c, shift, SHARE_BOUND_BYTES);
    for (unsigned shift = FINEST_SHIFT; shift < 64 && count_fitting(c) < c->n_ranges; shift++)
        join_similar(c, shift, 0);
    const size_t fitting = count_fitting(c);
    while (c->n_ranges > fitting)
        join(c->ranges[fitting - 1], c->ranges[--c->n_ranges]);
}

static uint64_t epoch_of(const Tercet__Pb__LinkCheckpoint *c) {
    return c != NULL && link_checkpoint_is_of(c, c->epoch) ? c->epoch : 0;
}

Tercet__Pb__LinkCheckpoint *global_checkpoint_merge(const Tercet__Pb__LinkCheckpoint *a,
                                                    const Tercet__Pb__LinkCheckpoint *b,
                                                    struct tc_arena *arena) {
    const uint64_t epoch = max_u64(epoch_of(a), epoch_of(b));
    struct link_progress progress;
    link_progress_init(&progress);
    link_progress_load(&progress, a, epoch, TC_SLICE_EMPTY, TC_SLICE_EMPTY);
    link_progress_load(&progress, b, epoch, TC_SLICE_EMPTY, TC_SLICE_EMPTY);
    Tercet__Pb__LinkCheckpoint *merged = link_progress_save(&progress, epoch, arena);
    link_progress_deinit(&progress);
    shrink_to_fit(merged);
    return merged;
}

uint64_t global_checkpoint_watermark_ns(const Tercet__Pb__LinkCheckpoint *c, uint64_t epoch) {
    if (!link_checkpoint_is_of(c, epoch))
        return 0;
    uint64_t time_ns = c->ranges[0]->time_ns;
    for (size_t i = 1; i < c->n_ranges; i++)
        time_ns = TC_MUTANT("global-watermark-of-fastest-range")
                      ? max_u64(time_ns, c->ranges[i]->time_ns)
                      : min_u64(time_ns, c->ranges[i]->time_ns);
    return time_ns;
}

bool global_checkpoint_is_filled(const Tercet__Pb__LinkCheckpoint *c, uint64_t epoch) {
    if (!link_checkpoint_is_of(c, epoch))
        return false;
    for (size_t i = 0; i < c->n_ranges; i++)
        if (!c->ranges[i]->filled)
            return false;
    return true;
}
