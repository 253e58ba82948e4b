#include "sim/store/world.h"

#include "base/assert.h"

bool world_compaction_take(struct world_node *n, struct store_job *j) {
    struct world *w = n->w;
    if (!store_job_is_compaction(j) || store_job_is_close(j))
        return false;
    if (w->swarm.format_level < 3)
        world_fail(w, "node %u has sorted runs before format level 3", n->id);
    size_t slot = 0;
    while (slot < WORLD_COMPACTIONS_MAX && n->compactions[slot].job)
        slot++;
    TC_ASSERT(slot < WORLD_COMPACTIONS_MAX);
    struct world_compaction *c = &n->compactions[slot];
    c->job = j;
    c->done_ns = w->now_ns + tc_prng_between(&n->streams.jobs, 0, w->swarm.compaction_max_ns);
    c->ran = tc_prng_chance(&n->streams.jobs, 1, 2);
    if (c->ran)
        store_job_run(j);
    return true;
}

void world_compaction_poll(struct world_node *n, bool ending) {
    for (struct world_compaction *c = n->compactions; c < n->compactions + WORLD_COMPACTIONS_MAX;
         c++) {
        struct store_job *j = c->job;
        if (j == NULL || (!ending && !n->w->calm && n->w->now_ns < c->done_ns))
            continue;
        if (!c->ran)
            store_job_run(j);
        c->job = NULL;
        store_job_done(n->store, j);
    }
}
