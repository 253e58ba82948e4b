#include "engine/store/snapshot/checkpoint.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/seal.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/snapshot/compaction.h"

#include <stdlib.h>

enum {
    FULL_PAUSE_MS = 1000, /* retry delay after the disk was full */
    FEW_BYTES_SHARE = 1024,
    FEW_EVERY_MS = 100,
};

struct checkpoint_job {
    struct store_job job; /* must be first */
    struct lsm_checkpoint *checkpoint;
    uint64_t index;
    tc_err err;
};

static void write_checkpoint(struct store_job *j) {
    struct checkpoint_job *c = TC_CONTAINER(j, struct checkpoint_job, job);
    c->err = lsm_checkpoint_write(c->checkpoint);
}

void store__checkpoint_report(struct replica *r) {
    uint64_t known = r->data.checkpoint.durable < r->group.reported ? r->data.checkpoint.durable
                                                                    : r->group.reported;
    if (r->paxos == NULL || known <= r->data.checkpoint.reported)
        return;
    r->data.checkpoint.reported = known;
    struct paxos_event ev = {.type = PAXOS_EV_CHECKPOINT, .index = known};
    (void)store__group_step(r, &ev);
}

static void checkpoint_done(struct store *s, struct store_job *j) {
    struct checkpoint_job *c = TC_CONTAINER(j, struct checkpoint_job, job);
    struct replica *r = j->r;
    tc_err err = lsm_checkpoint_end(r->tree, c->checkpoint, j->cancelled ? TC_EIO : c->err);
    r->data.checkpoint.running = false;
    if (err == TC_OK) {
        r->data.checkpoint.durable = c->index;
        r->data.stalled = false;
        s->counters.checkpoints++;
        store__checkpoint_report(r);
        store__group_continue(r);
        store__compaction_maybe(r, store__now_ns(s));
    } else if (err == TC_EFULL || err == TC_EUNAVAILABLE) {
        r->data.checkpoint.wanted = true;
        r->data.checkpoint.retry_ns = store__now_ns(s) + (uint64_t)FULL_PAUSE_MS * STORE_MS_NS;
    } else if (!j->cancelled) {
        store__fail_write(s, "a checkpoint could not be written");
    }
    free(c);
}

static tc_err begin_checkpoint(struct replica *r, struct checkpoint_job *c) {
    struct tc_buf blob = {0};
    const struct quorum_config *config = paxos_config_at(r->paxos, r->data.applied.index);
    struct paxos_mark none = {0};
    store__replica_blob(&blob, &none, config ? config : paxos_config(r->paxos), &r->data.aux,
                        store__hybrid_time_for_stamp(r->store, r->group.time.applied_ns));
    struct btree_stamp stamp = {.index = r->data.applied.index,
                                .ballot = r->data.applied.ballot,
                                .chain = r->data.applied.chain,
                                .blob = tc_buf_slice(&blob)};
    if (r->data.applied.index == r->data.checkpoint.durable)
        stamp = lsm_durable_stamp(r->tree); /* it may still hold the base of a snapshot */
    c->index = r->data.applied.index;
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_LOAD);
    tc_err err = lsm_checkpoint_begin(r->tree, &stamp, &c->checkpoint);
    (void)store__task_end(&attempt);
    tc_buf_deinit(&blob);
    return err;
}

static bool checkpoint_is_due(const struct replica *r, uint64_t now_ns) {
    const struct store_options *o = &r->store->options;
    if (store__seal_done(r))
        return false; /* stay just before the sealing entry, so that every restart applies it */
    if (r->data.applied.index == r->data.checkpoint.durable || now_ns < r->data.checkpoint.retry_ns)
        return false;
    if (r->data.checkpoint.wanted || r->data.checkpoint.log_bytes >= o->checkpoint_bytes)
        return true;
    if (now_ns < r->data.checkpoint.last_ns + o->checkpoint_ms * STORE_MS_NS)
        return false;
    /* A checkpoint of one or two entries gains little, and after a restart thousands of replicas
     * may be due for one, so they are rate-limited. */
    return r->data.checkpoint.log_bytes >= o->checkpoint_bytes / FEW_BYTES_SHARE ||
           (now_ns >= r->store->snapshot.small_checkpoint_ns &&
            store__schedule_has_spare_time(r->store));
}

/* If applying is still stalled after a checkpoint of the whole applied state, the entry lacked
 * disk space and not memory. Space may have been freed since, so retry. */
static void apply_again(struct replica *r, uint64_t now_ns) {
    bool seals = r->group.seal != NULL; /* a sealing entry has its own retry timer */
    if (!r->data.stalled || seals || r->store->runtime.failed || r->data.checkpoint.running ||
        r->data.applied.index != r->data.checkpoint.durable || now_ns < r->data.checkpoint.retry_ns)
        return;
    TC_PROBE("store: an entry that found no room on the disk is applied again");
    r->data.checkpoint.retry_ns = now_ns + (uint64_t)FULL_PAUSE_MS * STORE_MS_NS;
    r->data.stalled = false;
    struct paxos_event tick = {.type = PAXOS_EV_TICK};
    (void)store__group_step(r, &tick);
}

static bool can_start(const struct replica *r) {
    return r->state == REPLICA_OK && !r->data.checkpoint.running &&
           r->store->runtime.job_count < STORE_JOBS_COUNT_MAX;
}

static void start_checkpoint(struct replica *r, uint64_t now_ns) {
    struct store *s = r->store;
    struct checkpoint_job *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL);
    c->job.run = write_checkpoint;
    c->job.done = checkpoint_done;
    tc_err err = begin_checkpoint(r, c);
    if (err != TC_OK) {
        free(c);
        if (err == TC_EIO)
            store__fail(s, "a checkpoint could not begin");
        else if (err == TC_ECORRUPT || err == TC_EKEY)
            store__replica_read_failed(r, err, "its B-tree cannot be read for a checkpoint");
        return;
    }
    r->data.checkpoint.running = true;
    r->data.checkpoint.wanted = false;
    r->data.checkpoint.last_ns = now_ns;
    r->data.checkpoint.log_bytes = 0;
    s->snapshot.small_checkpoint_ns = now_ns + (uint64_t)FEW_EVERY_MS * STORE_MS_NS;
    store__job_add(s, r, &c->job);
}

void store__checkpoint_maybe(struct replica *r, uint64_t now_ns) {
    store__compaction_maybe(r, now_ns);
    if (r->state == REPLICA_OK && !TC_MUTANT("no-apply-retry-after-full-disk"))
        apply_again(r, now_ns);
    if (can_start(r) && checkpoint_is_due(r, now_ns))
        start_checkpoint(r, now_ns);
}

void store__checkpoint_force(struct replica *r, uint64_t now_ns) {
    TC_ASSERT(r->group.seal == NULL);
    if (can_start(r) && now_ns >= r->data.checkpoint.retry_ns)
        start_checkpoint(r, now_ns);
}
