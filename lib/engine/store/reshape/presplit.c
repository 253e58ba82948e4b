#include "engine/store/reshape/presplit_private.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/reader.h"
#include "core/entry/entry.h"
#include "core/index/index_aux.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/seal.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/leftovers.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/reshape/split.h"
#include "engine/store/reshape/split_rows.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/schedule.h"
#include "env/fs.h"

#include <stdlib.h>

enum {
    CHANGED_BYTES_MAX = 64 << 20, /* maximum backlog of keys to replay before starting over */
    REPLAY_COUNT = 2000,          /* keys replayed per tick */
    PREFETCH_COUNT = 64,          /* keys whose pages are requested after a miss */
    DIRTY_BYTES_MAX = 8 << 20,    /* a half with more dirty bytes is checkpointed */
    FORGET_MS = 30000,            /* the halves are dropped this long after the last request */
};

/* ---- teardown */

static void end_when_idle(struct store_presplit *a) {
    if (!a->ending || a->jobs > 0)
        return;
    a->r->reshape.presplit = NULL;
    a->r->data.mirrored = false;
    for (size_t i = 0; i < 2; i++) {
        if (!a->halves[i].given)
            lsm_mark_obsolete(a->halves[i].tree);
        lsm_close(a->halves[i].tree);
        if (!a->halves[i].given)
            store__leftovers_delete(a->store, a->halves[i].group_id, /* has_stray_files= */ false);
    }
    tc_buf_deinit(&a->key);
    tc_buf_deinit(&a->changed);
    free(a);
}

void store__presplit_drop(struct replica *r) {
    struct store_presplit *a = r->reshape.presplit;
    if (a == NULL)
        return;
    for (size_t i = 0; i < 2; i++)
        if (a->halves[i].child)
            a->halves[i].child->reshape.building = false; /* it will be built from a checkpoint */
    a->halves[0].child = a->halves[1].child = NULL;
    a->ending = true;
    end_when_idle(a);
}

static bool prepares_group(const struct store_presplit *a, uint64_t group_id) {
    for (size_t i = 0; a && i < 2; i++)
        if (a->halves[i].group_id == group_id && !a->halves[i].given)
            return true;
    return false;
}

tc_err store__presplit_release(struct store *s, uint64_t group_id) {
    for (size_t i = 0; i < s->replica_count; i++) {
        struct replica *r = s->replicas[i];
        if (!prepares_group(r->reshape.presplit, group_id))
            continue;
        store__presplit_drop(r);
        if (r->reshape.presplit)
            return TC_EBUSY;
    }
    return TC_OK;
}

static void abandon_presplit(struct store_presplit *a, const char *why) {
    TC_PROBE("store: halves of a split were given up before it");
    TC_TRACE(&a->store->env.trace, "g%lu halves are dropped: %s", (unsigned long)a->r->group_id,
             why);
    store__presplit_drop(a->r);
}

/* ---- mirroring changes */

/* Rows with hash zero follow their item. The rows of the group as a whole go to both halves. */
static bool belongs_to_half(const struct store_presplit *a, size_t side, struct tc_slice key) {
    if (store__split_loses(key))
        return false;
    if (tc_slice_cmp(key, index_key_after_unhashed()) < 0)
        key = index_key_owner(key);
    return key.len == 0 || (tc_slice_cmp(key, tc_buf_slice(&a->key)) < 0) == (side == 0);
}

static tc_err replay_mutation(struct store_presplit *a, const struct entry_mutation *m) {
    for (size_t i = 0; i < 2; i++) {
        struct half *h = &a->halves[i];
        if (h->tree && belongs_to_half(a, i, m->key))
            TC_TRY(store__aux_apply_to(h->tree, &h->aux, a->global, m));
    }
    return TC_OK;
}

static tc_err prepare_halves(const struct store_presplit *a, const struct entry_mutation *m) {
    for (size_t i = 0; i < 2; i++)
        if (a->halves[i].tree && belongs_to_half(a, i, m->key))
            TC_TRY(store__aux_prepare(a->halves[i].tree, a->global, m));
    return TC_OK;
}

/* Copy the key's current value, which reflects all its changes. */
static tc_err replay_key(struct store_presplit *a, struct tc_slice key) {
    struct tc_slice value = TC_SLICE_EMPTY;
    struct tc_buf copy = {0}; /* using another tree invalidates `value` */
    tc_err err = lsm_get(a->r->tree, key, &value);
    if (err != TC_OK && err != TC_ENOTFOUND)
        return err;
    tc_buf_append_slice(&copy, value);
    struct entry_mutation m = {err == TC_OK ? ENTRY_PUT : ENTRY_DELETE, key, tc_buf_slice(&copy)};
    err = replay_mutation(a, &m);
    tc_buf_deinit(&copy);
    return err;
}

static struct tc_reader backlog_of(const struct store_presplit *a) {
    return tc_reader(tc_slice_from(tc_buf_slice(&a->changed), a->replayed));
}

static void prefetch_backlog(const struct store_presplit *a) {
    struct tc_reader keys = backlog_of(a);
    for (size_t i = 0; i < PREFETCH_COUNT && keys.rest.len > 0; i++) {
        struct entry_mutation m = {.op = ENTRY_PUT, .key = tc_reader_lenbytes(&keys)};
        store__read_prefetch(a->r, m.key);
        TC_IGNORE(prepare_halves(a, &m));
    }
}

/* Replaying a key again is harmless, so a miss just ends this tick's share. */
static tc_err replay_some_keys(struct store_presplit *a, size_t count) {
    if (a->changed.len == 0 || store__task_waits(a->r, STORE_TASK_PRESPLIT))
        return TC_OK;
    struct store_attempt attempt = store__task_begin(a->r, STORE_TASK_PRESPLIT);
    size_t before = a->replayed;
    tc_err err = TC_OK;
    for (struct tc_reader keys = backlog_of(a); count > 0 && keys.rest.len > 0; count--) {
        if ((err = replay_key(a, tc_reader_lenbytes(&keys))) != TC_OK)
            break;
        a->replayed = a->changed.len - keys.rest.len;
    }
    if (a->replayed != before)
        store__task_progress(&attempt);
    if (err == TC_EPENDING)
        prefetch_backlog(a);
    (void)store__task_end(&attempt);
    if (a->replayed == a->changed.len) {
        tc_buf_clear(&a->changed);
        a->replayed = 0;
    }
    return err == TC_EPENDING ? TC_OK : err;
}

tc_err store__presplit_coming(struct replica *r, const struct entry_mutation *m) {
    const struct store_presplit *a = r->reshape.presplit;
    bool mirrors = a && !a->ending && a->state == PRESPLIT_FOLLOWING;
    return mirrors && prepare_halves(a, m) == TC_EPENDING ? TC_EPENDING : TC_OK;
}

void store__presplit_applied(struct replica *r, const struct entry_mutation *m) {
    struct store_presplit *a = r->reshape.presplit;
    if (a->ending)
        return;
    if (a->state == PRESPLIT_FOLLOWING) { /* the backlog has only keys, so order does not matter */
        tc_err err = TC_MUTANT("presplit-misses-later-writes") ? TC_OK : replay_mutation(a, m);
        if (err != TC_OK && err != TC_EPENDING)
            abandon_presplit(a, "a change could not be replayed");
        if (err != TC_EPENDING)
            return;
    }
    if (TC_MUTANT("presplit-misses-concurrent-writes") && a->state == PRESPLIT_COPYING)
        return;
    tc_buf_append_varint(&a->changed, m->key.len);
    tc_buf_append_slice(&a->changed, m->key);
    if (a->changed.len > CHANGED_BYTES_MAX)
        abandon_presplit(a, "too many changes to replay");
}

/* ---- the copy */

static void copy_done(struct store *s, struct store_job *j) {
    struct split_rows *b = TC_CONTAINER(j, struct split_rows, job);
    struct store_presplit *a = b->user;
    struct half *h = &a->halves[b->side];
    bool lives = !a->ending && !j->cancelled;
    if (lives && b->err == TC_OK && !b->ended) {
        if (h->child)
            store__job_add(s, j->r, &b->job);
        else
            store__job_add_slow(s, j->r, &b->job);
        return;
    }
    if (lives && b->err == TC_OK) {
        h->tree = store__split_rows_take_tree(b);
        h->aux = b->aux;
    }
    tc_err err = b->err;
    store__split_rows_free(b);
    a->jobs--;
    if (lives && err == TC_EIO)
        store__fail_write(s, "a B-tree for a split could not be written");
    else if (lives && err != TC_OK)
        abandon_presplit(a, tc_err_text(err));
    else
        end_when_idle(a);
}

static void start_copy(struct store_presplit *a, size_t side) {
    struct replica *r = a->r;
    const Tercet__Pb__Partition *p = r->desc->partition;
    struct split_rows_to to = {.group_id = a->halves[side].group_id,
                               .opts = store__replica_tree_opts(r, /* create= */ true),
                               .start = side ? tc_buf_slice(&a->key) : proto_slice(p->start),
                               .end = side ? proto_slice(p->end) : tc_buf_slice(&a->key),
                               .global = a->global};
    to.opts.group_id = to.group_id;
    struct split_rows *b = store__split_rows_new(a->store, &to, r, NULL);
    if (b == NULL) {
        abandon_presplit(a, "too many snapshots are in use");
        return;
    }
    b->user = a;
    b->side = side;
    b->job.done = copy_done;
    a->jobs++;
    store__job_add(a->store, r, &b->job);
}

/* ---- checkpoints of the halves */

struct half_job {
    struct store_job job; /* must be first */
    struct store_presplit *ahead;
    size_t side;
    bool last; /* the final checkpoint, with the child's stamp */
    tc_err err;
};

static void save_run(struct store_job *j) {
    struct half_job *h = TC_CONTAINER(j, struct half_job, job);
    h->err = lsm_checkpoint_write(h->ahead->halves[h->side].saving);
}

static void hand_half_to_child(struct half *h) {
    struct replica *c = h->child;
    lsm_set_user(h->tree, c);
    c->tree = h->tree;
    c->data.aux = h->aux;
    c->reshape.building = false;
    h->tree = NULL;
    h->child = NULL;
    h->given = true;
    store__split_child_ready(c);
}

static void save_done(struct store *s, struct store_job *j) {
    struct half_job *job = TC_CONTAINER(j, struct half_job, job);
    struct store_presplit *a = job->ahead;
    struct half *h = &a->halves[job->side];
    bool lives = !a->ending && !j->cancelled, last = job->last;
    tc_err err = lsm_checkpoint_end(h->tree, h->saving, j->cancelled ? TC_EIO : job->err);
    h->saving = NULL;
    free(job);
    a->jobs--;
    if (lives && err == TC_EIO) {
        store__fail_write(s, "a B-tree for a split could not be written");
    } else if (lives && err != TC_OK) {
        abandon_presplit(a, tc_err_text(err));
    } else if (lives && last && h->child) {
        hand_half_to_child(h);
    } else {
        end_when_idle(a);
    }
}

/* If `child` is set, this is the final checkpoint, stamped with the child's first log base. */
static void checkpoint_half(struct store_presplit *a, size_t side, const struct replica *child) {
    struct half *h = &a->halves[side];
    struct tc_buf blob = {0};
    struct paxos_mark none = {0};
    struct btree_stamp stamp = {.index = 0};
    if (child) {
        const Tercet__Pb__CreateReplicaRequest *d = child->desc;
        const struct quorum_config *config =
            paxos_config_at(child->paxos, child->status.base.index);
        TC_ASSERT(config != NULL);
        store__replica_blob(&blob, &none, config, &h->aux,
                            store__hybrid_time_for_stamp(a->r->store, a->r->group.seal->hlc_ns));
        stamp = (struct btree_stamp){
            .index = d->base_index, .chain = d->base_chain, .blob = tc_buf_slice(&blob)};
    }
    tc_err err = store__tree_load(a->r, h->tree);
    if (err == TC_OK)
        err = lsm_checkpoint_begin(h->tree, &stamp, &h->saving);
    tc_buf_deinit(&blob);
    if (err == TC_EPENDING)
        return;
    if (err != TC_OK) {
        abandon_presplit(a, tc_err_text(err));
        return;
    }
    struct half_job *job = calloc(1, sizeof *job);
    TC_ASSERT(job != NULL);
    *job = (struct half_job){.ahead = a, .side = side, .last = child != NULL};
    job->job.run = save_run;
    job->job.done = save_done;
    a->jobs++;
    store__job_add(a->store, a->r, &job->job);
}

static bool has_few_dirty_pages(const struct half *h) {
    return h->tree && lsm_stats(h->tree).dirty_bytes <= 2 * DIRTY_BYTES_MAX;
}

bool store__presplit_is_ready(const struct replica *r) {
    const struct store_presplit *a = r->reshape.presplit;
    return a && !a->ending && a->state == PRESPLIT_FOLLOWING && a->changed.len == 0 &&
           has_few_dirty_pages(&a->halves[0]) && has_few_dirty_pages(&a->halves[1]);
}

/* ---- the tick */

static void checkpoint_halves(struct replica *r) {
    for (size_t i = 0; r->reshape.presplit && !r->reshape.presplit->ending && i < 2; i++) {
        struct half *h = &r->reshape.presplit->halves[i];
        if (h->tree == NULL || h->saving)
            continue;
        if (h->child || lsm_stats(h->tree).dirty_bytes > DIRTY_BYTES_MAX)
            checkpoint_half(r->reshape.presplit, i, h->child);
    }
}

static void begin_copy(struct replica *r) {
    r->data.checkpoint.wanted =
        r->data.checkpoint.wanted || r->data.checkpoint.durable < r->reshape.presplit->from_index;
    if (r->data.checkpoint.durable < r->reshape.presplit->from_index ||
        store__tree_load(r, r->tree) == TC_EPENDING)
        return;
    r->reshape.presplit->state = PRESPLIT_COPYING;
    for (size_t i = 0; r->reshape.presplit && !r->reshape.presplit->ending && i < 2; i++)
        start_copy(r->reshape.presplit, i);
}

/* Return true if the children have their B-trees, or the split is no longer requested. */
static bool is_obsolete(const struct store_presplit *a, uint64_t now_ns) {
    const struct replica *r = a->r;
    if (r->data.delete_pending)
        return true;
    if (r->status.seal_index == 0)
        return now_ns > a->wanted_ns + (uint64_t)FORGET_MS * STORE_MS_NS;
    return r->group.seal && (r->group.seal->done || r->group.seal->type != PAXOS_SPLIT);
}

void store__presplit_tick(struct replica *r, uint64_t now_ns) {
    struct store_presplit *a = r->reshape.presplit;
    if (a == NULL || a->ending)
        return;
    if (is_obsolete(a, now_ns)) {
        store__presplit_drop(r);
        return;
    }
    if (a->state == PRESPLIT_AWAITING_CHECKPOINT)
        begin_copy(r);
    else if (a->state == PRESPLIT_COPYING && a->halves[0].tree && a->halves[1].tree)
        a->state = PRESPLIT_FOLLOWING;
    else if (a->state == PRESPLIT_FOLLOWING && replay_some_keys(a, REPLAY_COUNT) != TC_OK)
        abandon_presplit(a, "a change could not be replayed");
    if (r->reshape.presplit && r->reshape.presplit->state == PRESPLIT_FOLLOWING &&
        a->changed.len == 0)
        checkpoint_halves(r);
}

bool store__presplit_give(struct replica *r, struct replica *child) {
    struct store_presplit *a = r->reshape.presplit;
    if (a == NULL)
        return false;
    size_t side = a->halves[0].group_id == child->group_id ? 0 : 1;
    if (a->halves[side].group_id != child->group_id || a->state == PRESPLIT_AWAITING_CHECKPOINT)
        store__presplit_drop(r);
    if (r->reshape.presplit == NULL)
        return false;
    if (a->ending) /* the child's file may still be written */
        return true;
    TC_PROBE("store: a child gets the half that was made ahead");
    a->halves[side].child = child;
    child->reshape.building = true;
    return true;
}

/* ---- starting */

tc_err store__presplit_prepare(struct replica *r, struct tc_slice key,
                               const uint64_t group_ids[2]) {
    struct store_presplit *a = r->reshape.presplit;
    if (r->state != REPLICA_OK || r->status.seal_index != 0 || (a && a->ending))
        return TC_EBUSY;
    if (a && (a->halves[0].group_id != group_ids[0] || a->halves[1].group_id != group_ids[1] ||
              !tc_slice_eq(tc_buf_slice(&a->key), key))) {
        store__presplit_drop(r); /* a different split was requested */
        return TC_EBUSY;
    }
    if (a == NULL) {
        a = calloc(1, sizeof *a);
        TC_ASSERT(a != NULL);
        *a = (struct store_presplit){
            .store = r->store,
            .r = r,
            .halves = {{.group_id = group_ids[0]}, {.group_id = group_ids[1]}},
            .from_index = r->data.applied.index,
            .global = store__aux_is_global(r)};
        tc_buf_append_slice(&a->key, key);
        r->reshape.presplit = a;
        r->data.mirrored = true;
    }
    a->wanted_ns = store__now_ns(r->store);
    store__schedule_touch(r, a->wanted_ns);
    return store__presplit_is_ready(r) ? TC_OK : TC_EBUSY;
}
