#include "engine/store/node/upkeep.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "base/period.h"
#include "engine/store/archive/gap.h"
#include "engine/store/global/row.h"
#include "engine/store/global/sweep.h"
#include "engine/store/group/group.h"
#include "engine/store/group/log.h"
#include "engine/store/group/log_fetch.h"
#include "engine/store/heal/heal.h"
#include "engine/store/index/expire.h"
#include "engine/store/index/outbox.h"
#include "engine/store/node/memory.h"
#include "engine/store/node/node.h"
#include "engine/store/node/rekey.h"
#include "engine/store/replica/dedup.h"
#include "engine/store/replica/leftovers.h"
#include "engine/store/request/admit.h"
#include "engine/store/runtime/disk.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/snapshot/checkpoint.h"
#include "engine/store/snapshot/rewrite.h"
#include "engine/store/snapshot/snapshot.h"
#include "engine/store/stream/period.h"
#include "engine/store/txn/txn.h"
#include "engine/wal/fetch.h"
#include "engine/wal/rekey.h"

#include <stdlib.h>

enum {
    TRIM_ENTRIES_MIN = 256, /* each trim writes a log record */
    COPY_FORWARD_BYTES = 4 << 20,
    RECLAIM_EVERY_MS = 200,
    PREPARE_AGAIN_MS = 1000, /* retry delay after creating a segment failed */
    SAMPLES_MAX = 32,
    OLDEST_GROUPS_MAX = 16,
};

/* ---- trimming */

/* Return the highest index that can be trimmed: it is checkpointed and archived, no follower or
 * snapshot needs it, and its request can no longer be retried. */
static uint64_t trim_target(const struct replica *r) {
    uint64_t at = paxos_trim_max(r->paxos);
    if (!r->status.log_only)
        at = min_u64(at, r->data.checkpoint.durable);
    if (store__log_is_fetching(r, STORE_FETCH_IDS) || store__log_is_fetching(r, STORE_FETCH_APPLY))
        at = min_u64(at, r->group.ids_loaded);
    uint64_t oldest = store_dedup_oldest_index(&r->data.dedup);
    at = min_u64(at, oldest > 0 ? oldest - 1 : 0);
    return min_u64(at, store__snapshot_log_floor(r));
}

/* Return true if the store or the group is about to reject writes because of the log's size. */
static bool must_trim(const struct replica *r) {
    return store__admit_log_is_full(r->store, /* more_segments= */ 1) ||
           r->status.last.index - r->status.base.index > PAXOS_LOG_COUNT_MAX * 3 / 4;
}

/* A short trim is worth its record if it helps to free a segment. A child of a split or merge that
 * has no B-tree yet needs its whole log to build one. */
static bool is_worth_trimming(const struct replica *r, uint64_t target) {
    const struct store *s = r->store;
    if (r->status.log_only && !r->desc->learner)
        return must_trim(r);
    return target >= r->status.base.index + TRIM_ENTRIES_MIN || wal_space(s->wal).pressure ||
           (store__schedule_has_spare_time(s) &&
            wal_trim_clears_oldest(s->wal, r->group_id, target));
}

static void trim_log(struct replica *r) {
    uint64_t target = trim_target(r);
    if (r->group.log.trim.index || target <= r->status.base.index || !is_worth_trimming(r, target))
        return;
    struct paxos_event ev = {.type = PAXOS_EV_TRIM, .index = target};
    (void)store__group_step(r, &ev);
}

/* Without an archive the applied log counts as archived. */
static void assume_archived(struct replica *r) {
    uint64_t known = min_u64(r->group.reported, r->status.commit);
    bool archive = r->store->options.archive_required && !TC_MUTANT("trim-on-local-checkpoint");
    if (archive || known <= r->status.archived)
        return;
    struct paxos_event ev = {.type = PAXOS_EV_ARCHIVED, .index = known};
    (void)store__group_step(r, &ev);
}

void store__upkeep_replica(struct replica *r, uint64_t now_ns) {
    if (r->paxos == NULL)
        return;
    store_dedup_expire(&r->data.dedup, now_ns);
    store__checkpoint_maybe(r, now_ns);
    store__checkpoint_report(r);
    assume_archived(r);
    store__gap_tick(r, now_ns);
    store__log_trimmed(r);
    trim_log(r);
    store__heal_tick(r, now_ns);
    store__period_tick(r);
    store__global_row_tick(r);
    store__sweep_tick(r, now_ns);
    store__expire_tick(r, now_ns);
    store__outbox_upkeep(r);
    store__txn_tick(r, now_ns);
}

/* ---- segments */

struct prepare_job {
    struct store_job job;
    struct wal_prepare *prepare;
};

static void prepare_run(struct store_job *j) {
    wal_prepare_run(TC_CONTAINER(j, struct prepare_job, job)->prepare);
}

static void prepare_done(struct store *s, struct store_job *j) {
    struct prepare_job *p = TC_CONTAINER(j, struct prepare_job, job);
    if (j->cancelled)
        wal_prepare_run(p->prepare); /* the log requires the work to be completed */
    tc_err err = wal_prepare_done(s->wal, p->prepare);
    s->upkeep.preparing = false;
    if (err == TC_EIO && !j->cancelled)
        store__fail_write(s, "a log segment could not be created or deleted");
    if (err != TC_OK)
        s->upkeep.prepare_ns = store__now_ns(s) + (uint64_t)PREPARE_AGAIN_MS * STORE_MS_NS;
    free(p);
}

static void prepare_segment(struct store *s) {
    bool due = !s->upkeep.preparing && store__now_ns(s) >= s->upkeep.prepare_ns;
    struct wal_prepare *prepare = due ? wal_prepare_take(s->wal) : NULL;
    if (prepare == NULL)
        return;
    struct prepare_job *p = calloc(1, sizeof *p);
    TC_ASSERT(p != NULL);
    p->job.run = prepare_run;
    p->job.done = prepare_done;
    p->prepare = prepare;
    s->upkeep.preparing = true;
    store__job_add(s, NULL, &p->job);
}

/* Estimate the size of one group's retained log from a sample of its entries. */
static uint64_t live_bytes(const struct replica *r) {
    if (r->paxos == NULL)
        return 0;
    uint64_t count = r->status.last.index - r->status.base.index, bytes = 0, samples = 0;
    for (uint64_t i = 0; i < SAMPLES_MAX && i < count; i++) {
        uint64_t at = r->status.base.index + 1 + count * i / SAMPLES_MAX;
        const struct paxos_entry *e = paxos_entry_at(r->paxos, at);
        bytes += WAL_HEADER_BYTES + (e ? e->body_len : 0);
        samples++;
    }
    return samples ? bytes / samples * count : 0;
}

/* Copying entries forward frees one segment by writing to another. That helps only if most of
 * the log is garbage, and not if it is full of unarchived entries. */
static bool mostly_dead(const struct store *s) {
    uint64_t live = 0;
    for (size_t i = 0; i < s->replica_count; i++)
        live += live_bytes(s->replicas[i]);
    return live < wal_space(s->wal).used_bytes / 2;
}

static void handle_copy_result(struct store *s, tc_err err) {
    for (size_t i = 0; err == TC_ECORRUPT && i < s->replica_count; i++)
        store__log_find_unreadable(s->replicas[i]);
    if (err == TC_EIO)
        store__fail(s, "live log entries could not be copied out of the oldest segment");
    if (err == TC_EKEY)
        store__fail_key(s, STORE_LOG_KEY_TEXT);
}

/* Client writes are rejected while the log's queue is full, and a key change is not urgent. Its
 * copies therefore start only on a short queue, and fill at most half of it. */
static bool may_copy_for_key(const struct store *s) {
    return wal_rekey_needs_copy(s->wal) &&
           store__log_bytes_coming(s) < s->runtime.queue_max_bytes / 4;
}

static uint64_t copy_bytes(const struct store *s) {
    return wal_space(s->wal).pressure ? COPY_FORWARD_BYTES
                                      : min_u64(COPY_FORWARD_BYTES, s->runtime.queue_max_bytes / 2);
}

struct copy_job {
    struct store_job job;
    struct wal_fetch *entries;
};

static void fetch_oldest(struct store_job *j) {
    wal_fetch_run(TC_CONTAINER(j, struct copy_job, job)->entries);
}

static void copy_fetched(struct store *s, struct store_job *j) {
    struct copy_job *c = TC_CONTAINER(j, struct copy_job, job);
    s->upkeep.fetching = false;
    bool is_needed = wal_space(s->wal).pressure || may_copy_for_key(s);
    if (!j->cancelled && !s->runtime.failed && is_needed) {
        wal_fetch_done(s->wal, c->entries);
        handle_copy_result(s, wal_copy_fetched(s->wal, c->entries, copy_bytes(s)));
    }
    wal_fetch_free(c->entries);
    free(c);
}

static void copy_forward(struct store *s) {
    if (wal_oldest_has_only_states(s->wal)) {
        handle_copy_result(s, wal_copy_forward(s->wal, COPY_FORWARD_BYTES));
        return;
    }
    if (s->upkeep.fetching)
        return;
    struct copy_job *c = malloc(sizeof *c);
    TC_ASSERT(c != NULL);
    *c = (struct copy_job){.job = {.run = fetch_oldest, .done = copy_fetched},
                           .entries = wal_fetch_oldest(s->wal, copy_bytes(s))};
    s->upkeep.fetching = true;
    store__job_add(s, NULL, &c->job);
}

/* Leave at most a quarter of the log without a checkpoint, so that the rest can become garbage. */
static void checkpoint_busy_groups(struct store *s, uint64_t now_ns) {
    const uint64_t quarter_bytes = wal_space(s->wal).used_bytes / 4;
    for (size_t i = 0; i < s->replica_count; i++) {
        struct replica *r = s->replicas[i];
        if (r->data.checkpoint.log_bytes > quarter_bytes / s->replica_count) {
            r->data.checkpoint.wanted = true;
            store__schedule_touch(r, now_ns);
        }
    }
}

/* When the log is filling up, request checkpoints from the groups in its oldest segment, and
 * copy their live entries forward. */
static void relieve_pressure(struct store *s, uint64_t now_ns) {
    uint64_t group_ids[OLDEST_GROUPS_MAX];
    size_t count = wal_oldest_groups(s->wal, group_ids, OLDEST_GROUPS_MAX);
    for (size_t i = 0; i < count; i++) {
        struct replica *r = store__find(s, group_ids[i]);
        if (r == NULL)
            continue;
        if (r->state == REPLICA_LOST)
            store__log_release_lost(r);
        r->data.checkpoint.wanted = true;
        store__schedule_touch(r, now_ns);
    }
    if (mostly_dead(s))
        copy_forward(s);
    else if (store__admit_log_is_full(s, /* more_segments= */ 1))
        checkpoint_busy_groups(s, now_ns);
}

/* The damaged state records of a lost replica cannot be copied, so they are replaced. */
static void empty_outdated_segment(struct store *s) {
    uint64_t group_ids[OLDEST_GROUPS_MAX];
    size_t count = wal_oldest_groups(s->wal, group_ids, OLDEST_GROUPS_MAX);
    for (size_t i = 0; i < count; i++) {
        struct replica *r = store__find(s, group_ids[i]);
        if (r && r->state == REPLICA_LOST)
            store__log_release_lost(r);
    }
    copy_forward(s);
}

/* State records are rarely replaced. Unless they are moved, the log grows to its limit before it
 * reuses a segment. Its size then rises and falls with the checkpoints, so a segment that stays
 * free for one checkpoint interval is not needed. */
static void reclaim_log_space(struct store *s, uint64_t now_ns) {
    if (now_ns < s->upkeep.reclaim_ns)
        return;
    s->upkeep.reclaim_ns = now_ns + (uint64_t)RECLAIM_EVERY_MS * STORE_MS_NS;
    if (wal_space(s->wal).pressure)
        relieve_pressure(s, now_ns);
    else if (may_copy_for_key(s))
        empty_outdated_segment(s);
    else if (wal_oldest_has_only_states(s->wal))
        copy_forward(s);
    if (now_ns >= s->upkeep.shrink_ns) {
        s->upkeep.shrink_ns = now_ns + s->options.checkpoint_ms * STORE_MS_NS;
        wal_shrink(s->wal);
    }
}

/* ---- memory of idle replicas */

static void release_idle_memory(struct replica *r) {
    if (r->group.proposals && r->group.proposals->count == 0) {
        free(r->group.proposals);
        r->group.proposals = NULL;
    }
    if (r->group.log.unit_count == 0) {
        free(r->group.log.units);
        r->group.log.units = NULL;
        r->group.log.unit_cap = 0;
    }
    if (r->tree && r->jobs_out == 0 && r->state == REPLICA_OK)
        lsm_unload_if_idle(r->tree);
}

/* Most of a node's replicas are idle. Visit a few per call and free the memory that they have
 * not used since the last visit. */
static void release_some_idle_memory(struct store *s, uint64_t now_ns) {
    size_t count = s->replica_count;
    for (size_t i = 0; i < count && s->upkeep.release_ns <= now_ns; i++) {
        release_idle_memory(s->replicas[s->upkeep.release_at++ % count]);
        s->upkeep.release_ns += s->options.rest_ms * STORE_MS_NS / count;
    }
    if (s->upkeep.release_ns < now_ns)
        s->upkeep.release_ns = now_ns;
}

uint64_t store__upkeep_next_ns(uint64_t now_ns) {
    return period_next_ns(now_ns, UPKEEP_EVERY_MS);
}

/* Background work such as expiry takes one step per upkeep, and shows in the log or in jobs. */
static bool is_idle(const struct store *s) {
    return s->upkeep.was_idle && s->upkeep.lsn == wal_last_lsn(s->wal) &&
           !store__rewrite_is_active(s) && s->runtime.job_count == 0 &&
           tc_list_empty(&s->runtime.slow_jobs) && s->schedule.degraded_count == 0 &&
           !wal_space(s->wal).pressure;
}

uint64_t store__upkeep_deadline_ns(const struct store *s) {
    return is_idle(s) ? period_next_ns(s->upkeep.next_ns - 1, UPKEEP_IDLE_MS) : s->upkeep.next_ns;
}

static bool is_presplitting(const struct replica *r) {
    return r->reshape.presplit != NULL;
}

void store__upkeep(struct store *s, uint64_t now_ns) {
    if (now_ns < s->upkeep.next_ns)
        return;
    s->upkeep.next_ns = store__upkeep_next_ns(now_ns);
    s->upkeep.was_idle = s->upkeep.lsn == wal_last_lsn(s->wal);
    s->upkeep.lsn = wal_last_lsn(s->wal);
    release_some_idle_memory(s, now_ns);
    store__memory_tick(s, now_ns);
    prepare_segment(s);
    store__leftovers_tick(s, now_ns, is_presplitting);
    store__rewrite_tick(s, now_ns, is_presplitting);
    store__rekey_tick(s, now_ns);
    store__jobs_tick(s);
    if (store__disk_tick(s, now_ns))
        store__drain_bad_disk(s, now_ns);
    reclaim_log_space(s, now_ns);
}
