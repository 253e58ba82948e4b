#include "engine/store/reshape/presplit.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/reader.h"
#include "core/entry/entry.h"
#include "core/index/index_aux.h"
#include "engine/store/group/members.h"
#include "engine/store/group/seal.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/replica.h"
#include "engine/store/reshape/split.h"
#include "engine/store/reshape/split_rows.h"
#include "engine/store/runtime/call.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/schedule.h"
#include "env/fs.h"

#include <stdlib.h>

enum {
    CHANGED_BYTES_MAX = 64 << 20, /* maximum backlog of keys to replay before starting over */
    REPLAY_COUNT = 2000,          /* keys replayed per tick */
    DIRTY_BYTES_MAX = 8 << 20,    /* a half with more dirty bytes is checkpointed */
    FORGET_MS = 30000,            /* the halves are dropped this long after the last request */
    REQUEST_MS = 250,             /* interval between requests to one member */
    STRAGGLER_WAIT_MS = 3000,     /* wait for the remaining members once a majority is ready */
};

enum presplit_state {
    PRESPLIT_AWAITING_CHECKPOINT,
    PRESPLIT_COPYING,   /* the worker is copying the halves */
    PRESPLIT_FOLLOWING, /* replaying the backlog, then mirroring each change */
};

struct half {
    uint64_t group_id;
    struct lsm *tree; /* NULL before the copy ends and after the handover */
    struct store_aux aux;
    struct lsm_checkpoint *saving;
    struct replica *child; /* the child that waits for this half */
    bool given;
};

struct member {
    uint32_t replica_id;
    uint64_t sent_ns;
    bool responded; /* the member is ready, or never will be */
    bool ready;
};

struct store_presplit {
    struct store *store;
    struct replica *r;
    bool ending; /* freed when its jobs end; they may still write its files */
    enum presplit_state state;
    struct half halves[2];
    struct tc_buf key;     /* first key of the right half */
    struct tc_buf changed; /* length-prefixed keys changed since the checkpoint */
    size_t replayed;       /* bytes of `changed` that were replayed */
    uint64_t from_index;
    uint64_t wanted_ns;
    size_t jobs;
    bool global;
    struct member members[QUORUM_MEMBERS_MAX]; /* used by the leader only */
    uint64_t majority_ns;
};

/* ---- teardown */

static void remove_file(const struct store_presplit *a, const struct half *h) {
    char path[TC_FS_PATH_MAX];
    store__replica_tree_path(a->store, h->group_id, path, sizeof path);
    if (lsm_remove(a->store->env.fs, path) != TC_OK)
        TC_TRACE(&a->store->env.trace, "cannot delete the half of an abandoned split: %s", path);
}

static void end_when_idle(struct store_presplit *a) {
    if (!a->ending || a->jobs > 0)
        return;
    a->r->reshape.presplit = NULL;
    for (size_t i = 0; i < 2; i++) {
        lsm_close(a->halves[i].tree);
        if (!a->halves[i].given)
            remove_file(a, &a->halves[i]);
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

static void abandon_presplit(struct store_presplit *a, const char *why) {
    TC_PROBE("store: halves of a split were given up before it");
    TC_TRACE(&a->store->env.trace, "g%lu halves are dropped: %s", (unsigned long)a->r->group_id,
             why);
    store__presplit_drop(a->r);
}

/* ---- mirroring changes */

/* Rows with hash zero follow their item. Backfill progress rows go to both halves. */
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

static tc_err replay_some_keys(struct store_presplit *a, size_t count) {
    for (size_t i = 0; i < count && a->replayed < a->changed.len; i++) {
        struct tc_reader r =
            tc_reader(tc_slice(a->changed.data + a->replayed, a->changed.len - a->replayed));
        struct tc_slice key = tc_reader_lenbytes(&r);
        TC_ASSERT(tc_reader_ok(&r));
        TC_TRY(replay_key(a, key));
        a->replayed = a->changed.len - r.rest.len;
    }
    if (a->replayed == a->changed.len) {
        tc_buf_clear(&a->changed);
        a->replayed = 0;
    }
    return TC_OK;
}

void store__presplit_applied(struct replica *r, const struct entry_mutation *m) {
    struct store_presplit *a = r->reshape.presplit;
    if (a->ending)
        return;
    if (a->state == PRESPLIT_FOLLOWING && a->changed.len == 0) {
        if (TC_MUTANT("presplit-misses-later-writes") || replay_mutation(a, m) == TC_OK)
            return;
        abandon_presplit(a, "a change could not be replayed");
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
        b->opts.create = false;
        b->err = lsm_open(b->fs, b->path, &b->opts, &h->tree);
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

/* If `child` is set, this is the final checkpoint, stamped with the base of the child's log. */
static void checkpoint_half(struct store_presplit *a, size_t side, const struct replica *child) {
    struct half *h = &a->halves[side];
    struct tc_buf blob = {0};
    struct paxos_mark none = {0};
    struct btree_stamp stamp = {.index = 0};
    if (child) {
        const struct paxos_mark base = child->status.base;
        const struct quorum_config *config = paxos_config_at(child->paxos, base.index);
        TC_ASSERT(config != NULL);
        store__replica_blob(&blob, &none, config, &h->aux, /* time_ns= */ 0);
        stamp = (struct btree_stamp){
            .index = base.index, .chain = base.chain, .blob = tc_buf_slice(&blob)};
    }
    tc_err err = lsm_checkpoint_begin(h->tree, &stamp, &h->saving);
    tc_buf_deinit(&blob);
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
    if (r->data.checkpoint.durable < r->reshape.presplit->from_index)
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
    }
    a->wanted_ns = store__now_ns(r->store);
    store__schedule_touch(r, a->wanted_ns);
    return store__presplit_is_ready(r) ? TC_OK : TC_EBUSY;
}

/* ---- the other members */

static struct member *member_of(struct store_presplit *a, uint32_t replica_id) {
    size_t free_at = 0;
    for (size_t i = 0; i < QUORUM_MEMBERS_MAX; i++) {
        if (a->members[i].replica_id == replica_id)
            return &a->members[i];
        if (a->members[i].replica_id == 0 && a->members[free_at].replica_id != 0)
            free_at = i;
    }
    a->members[free_at] = (struct member){.replica_id = replica_id};
    return &a->members[free_at];
}

static void request_presplit(struct replica *r, struct member *m, uint64_t now_ns) {
    const Tercet__Pb__Member *to = store__members_find(r, m->replica_id);
    const struct store_presplit *a = r->reshape.presplit;
    if (to == NULL || now_ns < m->sent_ns + (uint64_t)REQUEST_MS * STORE_MS_NS)
        return;
    m->sent_ns = now_ns;
    Tercet__Pb__SplitRequest req = TERCET__PB__SPLIT_REQUEST__INIT;
    struct store_call call = {
        .kind = STORE_CALL_PRESPLIT, .group_id = r->group_id, .replica_id = m->replica_id};
    uint64_t id = 0;
    req.group_id = r->group_id;
    req.key = proto_bytes(tc_buf_slice(&a->key));
    req.left_group_id = a->halves[0].group_id;
    req.right_group_id = a->halves[1].group_id;
    req.ahead = true;
    TC_IGNORE(store__call(r->store, &call, to->addr, &req.base, &id)); /* retried later */
}

/* A member that does not support presplits, or cannot build the halves, copies after the SPLIT. */
void store__presplit_call_done(struct replica *r, const struct store_call *c, tc_err err) {
    if (r == NULL || r->reshape.presplit == NULL || r->reshape.presplit->ending)
        return;
    struct member *m = member_of(r->reshape.presplit, c->replica_id);
    m->ready = err == TC_OK;
    m->responded = err != TC_EBUSY && err != TC_ETIMEOUT && err != TC_EUNAVAILABLE;
}

tc_err store__presplit_prepare_all(struct replica *r, struct tc_slice key,
                                   const uint64_t group_ids[2]) {
    const struct quorum_config *config = paxos_config(r->paxos);
    uint64_t now_ns = store__now_ns(r->store);
    bool ready = store__presplit_prepare(r, key, group_ids) == TC_OK;
    if (r->reshape.presplit == NULL || r->reshape.presplit->ending)
        return TC_EBUSY;
    uint32_t count = ready, responded = 1;
    for (uint32_t i = 0; i < config->sets[0].count; i++) {
        uint32_t replica_id = config->sets[0].members[i].replica_id;
        if (replica_id == r->replica_id)
            continue;
        struct member *m = member_of(r->reshape.presplit, replica_id);
        count += m->ready;
        responded += m->responded;
        if (!m->ready)
            request_presplit(r, m, now_ns);
    }
    if (!ready)
        return TC_EBUSY;
    bool enough = count > config->sets[0].count / 2;
    if (!enough)
        r->reshape.presplit->majority_ns = 0;
    else if (r->reshape.presplit->majority_ns == 0)
        r->reshape.presplit->majority_ns = now_ns;
    bool waited = enough && now_ns >= r->reshape.presplit->majority_ns +
                                          (uint64_t)STRAGGLER_WAIT_MS * STORE_MS_NS;
    return responded == config->sets[0].count || waited ? TC_OK : TC_EBUSY;
}
