#include "engine/store/snapshot/compaction.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "core/cluster/format_levels.h"
#include "engine/btree/reads.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/group/group.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/schedule/turns.h"
#include "env/fs.h"

#include <stdlib.h>

enum {
    RUNS_FROM_BYTES = 4 << 20,
    RUNNING_MAX = 4,       /* per store; congested replicas may double it */
    BASE_REWRITES_MAX = 2, /* they take long, and must leave turns for the runs */
    STEP_PAGES_MAX = 256,
    RETRY_MS = 1000,
    BULK_ENTRY_BYTES = 64 << 10, /* a batch of jobs/runner/loader.c reaches one of these sizes */
    BULK_ENTRY_MUTATIONS = 100,
    BULK_PAUSE_MS = 10000, /* a bulk load may pause this long to read its source */
    DELETION_WAIT_MS = 120000,
    SMALL_REWRITE_BYTES = 1 << 20,
    RESERVED_SHARE = 100, /* this fraction of the disk is left to the log and to checkpoints */
};

struct compaction {
    struct store_job job;
    struct lsm_merge *merge;
    uint32_t step_pages;
    uint64_t step_ns; /* how long the last step took */
    bool is_rewrite;  /* rewrites have their own limits, so that they never hold up other merges */
};

static uint64_t runs_from_bytes(const struct store *s) {
    return s->options.runs_from_bytes ? s->options.runs_from_bytes : RUNS_FROM_BYTES;
}

static bool is_congested(const struct replica *r) {
    return lsm_run_count(r->tree) >= LSM_RUNS_CONGESTED;
}

/* A request to delete the replica may never be repeated, so it must stop neither its writes nor a
 * key change. */
static bool yields_to_deletion(const struct replica *r) {
    const uint64_t until_ns = r->data.delete_asked_ns + (uint64_t)DELETION_WAIT_MS * STORE_MS_NS;
    return r->data.delete_pending && !is_congested(r) && store__now_ns(r->store) < until_ns;
}

static bool is_wanted(const struct replica *r) {
    return r->state == REPLICA_OK && !r->store->runtime.failed && r->group.seal == NULL &&
           !yields_to_deletion(r);
}

static bool is_large_rewrite(const struct compaction *c) {
    return c->is_rewrite && lsm_merge_bytes(c->merge) > SMALL_REWRITE_BYTES;
}

static void retry_later(struct replica *r) {
    r->snapshot.compaction_ns = store__now_ns(r->store) + (uint64_t)RETRY_MS * STORE_MS_NS;
}

/* ---- steps */

static void run_step(struct store_job *j) {
    struct compaction *c = TC_CONTAINER(j, struct compaction, job);
    const uint64_t began_ns = store__now_ns(j->r->store);
    lsm_merge_step(c->merge, c->step_pages);
    c->step_ns = store__now_ns(j->r->store) - began_ns;
}

bool store_job_is_compaction(const struct store_job *j) {
    return j->run == run_step || store_job_is_close(j);
}

static tc_err end_compaction(struct replica *r, struct compaction *c) {
    struct store_compactions *all = &r->store->snapshot.compactions;
    if (c->is_rewrite) {
        r->snapshot.rewriting = false;
        all->has_large_rewrite &= !is_large_rewrite(c);
    } else {
        all->running--;
        all->base_rewrites -= lsm_merge_rewrites_base(c->merge);
    }
    all->reserved_bytes -= lsm_merge_bytes(c->merge);
    tc_err err = lsm_merge_end(r->tree, c->merge);
    free(c);
    return err;
}

static void step_done(struct store *s, struct store_job *j) {
    struct compaction *c = TC_CONTAINER(j, struct compaction, job);
    struct replica *r = j->r;
    if (j->cancelled) {
        (void)end_compaction(r, c);
        return;
    }
    store__job_charge(r, c->step_ns);
    if (lsm_merge_continue(r->tree, c->merge, /* abandon= */ !is_wanted(r))) {
        if (is_large_rewrite(c) && !is_congested(r))
            store__job_add_slow(s, r, j);
        else
            store__job_add_in_turn(r, j);
        return;
    }
    tc_err err = end_compaction(r, c);
    if (err == TC_OK) {
        s->counters.compactions++;
        store__group_continue(r);
        store__compaction_maybe(r, store__now_ns(s));
    } else if (err == TC_EIO) {
        store__fail_write(s, "the result of a compaction could not be written");
    } else if (err == TC_ECORRUPT || err == TC_EKEY) {
        store__replica_read_failed(r, err, "a compaction found damage");
    } else if (err == TC_ECLOSED) {
        TC_PROBE("store: a compaction is abandoned");
    } else {
        s->counters.compactions_postponed++;
        retry_later(r);
    }
}

/* ---- starting */

static bool begins_with_put(const struct entry_write *w) {
    struct entry_iter it = entry_iter(w);
    struct entry_mutation first;
    return entry_next(&it, &first) && first.op == ENTRY_PUT;
}

void store__compaction_note_write(struct replica *r, const struct entry_write *w) {
    if ((w->mutation_count >= BULK_ENTRY_MUTATIONS && begins_with_put(w)) ||
        (w->mutations.len >= BULK_ENTRY_BYTES && w->mutation_count > 1))
        r->snapshot.loading_until_ns =
            store__now_ns(r->store) + (uint64_t)BULK_PAUSE_MS * STORE_MS_NS;
}

static uint64_t room_bytes(const struct replica *r) {
    const struct store *s = r->store;
    struct tc_fs_space space = {0};
    if (tc_fs_space(s->env.fs, s->dir, &space) != TC_OK || space.total_bytes == 0)
        return UINT64_MAX; /* unknown; a full disk then ends the compaction */
    uint64_t taken = s->snapshot.compactions.reserved_bytes;
    if (!is_congested(r))
        taken += min_u64(space.total_bytes / RESERVED_SHARE, s->options.disk.ample_bytes);
    return space.free_bytes > taken ? space.free_bytes - taken : 0;
}

static tc_err begin_merge(struct replica *r, struct lsm_merge **ret_merge) {
    struct store *s = r->store;
    struct lsm_merge_limits limits = {
        .runs_only = s->snapshot.compactions.base_rewrites >= BASE_REWRITES_MAX,
        .is_loading = store__now_ns(s) < r->snapshot.loading_until_ns};
    /* Without room nothing starts, but the result tells whether to ask the file system. */
    if (lsm_merge_begin(r->tree, &limits, ret_merge) == TC_EEND)
        return TC_EEND;
    limits.room_bytes = room_bytes(r);
    struct btree_waiter w = {.share = r->desc->partition->table_id, .prefetch = true};
    struct btree_waiter *outer = btree_pool_set_waiter(s->trees, &w);
    tc_err err = lsm_merge_begin(r->tree, &limits, ret_merge);
    (void)btree_pool_set_waiter(s->trees, outer);
    return err;
}

static void start_compaction(struct replica *r, struct lsm_merge *merge, bool is_rewrite) {
    struct store *s = r->store;
    struct store_compactions *all = &s->snapshot.compactions;
    struct compaction *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL);
    c->job.run = run_step;
    c->job.done = step_done;
    c->merge = merge;
    c->step_pages = (uint32_t)min_u64(runs_from_bytes(s) / BTREE_PAGE_BYTES + 1, STEP_PAGES_MAX);
    c->is_rewrite = is_rewrite;
    if (is_rewrite) {
        r->snapshot.rewriting = true;
        all->has_large_rewrite |= is_large_rewrite(c);
    } else {
        all->running++;
        all->base_rewrites += lsm_merge_rewrites_base(merge);
    }
    all->reserved_bytes += lsm_merge_bytes(merge);
    store__job_add(s, r, &c->job);
}

/* The format level can rise, and encryption can be enabled, while the tree is open. */
static void update_tree_options(struct replica *r) {
    struct store *s = r->store;
    const struct btree_keys keys = store__tree_keys(s);
    lsm_set_keys(r->tree, &keys);
    if (store__directory_level(s) >= FORMAT_LEVEL_SORTED_RUNS || TC_MUTANT("runs-before-finalize"))
        lsm_allow_runs(r->tree, runs_from_bytes(s));
}

void store__compaction_maybe(struct replica *r, uint64_t now_ns) {
    struct store *s = r->store;
    if (r->state != REPLICA_OK)
        return;
    update_tree_options(r);
    if (lsm_run_count(r->tree) == 0 || !is_wanted(r) || now_ns < r->snapshot.compaction_ns ||
        s->snapshot.compactions.running >= (is_congested(r) ? 2u : 1u) * RUNNING_MAX)
        return;
    struct lsm_merge *merge = NULL;
    tc_err err = begin_merge(r, &merge);
    if (err == TC_OK) {
        start_compaction(r, merge, /* is_rewrite= */ false);
    } else if (err == TC_EFULL) {
        TC_PROBE("store: a compaction waits for disk space");
        s->counters.compactions_postponed++;
        retry_later(r);
    } else if (err == TC_EPENDING) {
        store__schedule_touch(r, now_ns);
    } else {
        store__replica_note_read(r, err);
    }
}

tc_err store__compaction_rewrite(struct replica *r) {
    struct store *s = r->store;
    if (!is_wanted(r) || store__now_ns(s) < r->snapshot.compaction_ns)
        return TC_ECLOSED;
    update_tree_options(r);
    const uint64_t bytes_max =
        s->snapshot.compactions.has_large_rewrite ? SMALL_REWRITE_BYTES : UINT64_MAX;
    struct lsm_merge *merge = NULL;
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_LOAD);
    tc_err err = lsm_rewrite_begin(r->tree, min_u64(room_bytes(r), bytes_max), &merge);
    (void)store__task_end(&attempt);
    if (err == TC_OK)
        start_compaction(r, merge, /* is_rewrite= */ true);
    if (err == TC_EFULL && !s->snapshot.compactions.has_large_rewrite)
        s->counters.compactions_postponed++;
    store__replica_note_read(r, err);
    return err;
}

/* ---- figures */

struct store_run_counts store_run_counts(const struct store *s) {
    struct store_run_counts counts = {0};
    for (size_t i = 0; i < s->replica_count; i++) {
        const struct replica *r = s->replicas[i];
        if (r->tree == NULL)
            continue;
        counts.runs += lsm_run_count(r->tree);
        counts.congested += is_congested(r);
        counts.file_bytes += lsm_stats(r->tree).file_bytes;
    }
    return counts;
}
