#include "engine/store/node/memory.h"

#include "base/probe.h"
#include "engine/btree/pool.h"
#include "engine/store/schedule/schedule.h"
#include "engine/vector/cache.h"

enum {
    CHECKPOINTS_PER_TICK = 16,
};

void store__memory_tick(struct store *s, uint64_t now_ns) {
    struct btree_pool_stats p = btree_pool_stats(s->trees);
    uint64_t loose = p.dirty_bytes - p.frozen_bytes, asked = 0;
    for (int n = 0; n < CHECKPOINTS_PER_TICK && loose > p.memory_bytes / 4 + asked; n++) {
        uint64_t bytes = 0;
        struct replica *r = btree_pool_next_checkpoint(s->trees, &bytes);
        if (r == NULL)
            return;
        TC_PROBE("store: a checkpoint for want of memory");
        asked += bytes;
        r->data.checkpoint.wanted = true;
        store__schedule_touch(r, now_ns);
    }
}

struct store_memory store_memory(const struct store *s) {
    struct btree_pool_stats p = btree_pool_stats(s->trees);
    struct wal_space log = wal_space(s->wal);
    return (struct store_memory){.budget_bytes = p.memory_bytes,
                                 .page_bytes = p.clean_bytes + p.dirty_bytes,
                                 .dirty_bytes = p.dirty_bytes,
                                 .log_bytes = log.cached_bytes,
                                 .vector_budget_bytes = s->serve.codes->budget_bytes,
                                 .vector_bytes = s->serve.codes->bytes,
                                 .open_trees = p.open_files};
}
