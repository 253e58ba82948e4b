/* Requests, receives and installs snapshots. */
#include "base/assert.h"
#include "base/crc32c.h"
#include "base/hash.h"
#include "base/probe.h"
#include "base/reader.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/log.h"
#include "engine/store/group/members.h"
#include "engine/store/group/seal.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/overlay.h"
#include "engine/store/replica/replica.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/snapshot/checkpoint.h"
#include "engine/store/snapshot/learner.h"
#include "engine/store/snapshot/rewrite.h"
#include "engine/store/snapshot/snapshot.h"
#include "env/fs.h"

#include <stdio.h>
#include <stdlib.h>

static void incoming_tick(struct replica *r, uint64_t now_ns);

struct snapshot_incoming {
    uint64_t id;
    uint32_t from;
    uint32_t next_seq;
    enum replica_state was; /* restored if the transfer fails */
    bool full;              /* all chunks are loaded; the swap waits for other jobs */
    bool failed;
    uint32_t jobs_out; /* chunks queued for the worker, which runs them in order */
    tc_err worker_err; /* worker only: after a failure, later chunks are skipped */
    struct lsm_load *load;
    struct store_aux aux; /* counts of the loaded rows */
    bool global;          /* the group belongs to a global index */
    struct paxos_mark at;
    uint64_t time_ns; /* hybrid time at `at`; 0: unknown */
    uint64_t stamp_time_ns;
    uint64_t hlc_ns; /* lower bound for the times of new entries */
    struct paxos_mark base;
    struct quorum_config config;
    uint64_t archived;
    Tercet__Pb__Partition *partition; /* owned; NULL if an older release sent the snapshot */
    uint64_t config_version;
    uint64_t progress_ns;
};

/* A job that loads one chunk, or finishes the new B-tree. */
struct load_job {
    struct store_job job;
    struct snapshot_incoming *incoming;
    struct tc_fs *fs;
    char path[TC_FS_PATH_MAX];
    struct btree_opts opts;
    bool has_stray_files;
    uint32_t seq;
    struct tc_buf data;
    bool last;
    uint64_t sums_hash;
    struct lsm *tree; /* the finished tree, detached */
    tc_err err;
};

/* Start receiving a snapshot, given its first chunk.
 *   Errors   TC_ECORRUPT, those of quorum_decode; nothing was started */
static TC_MUST_USE tc_err begin_incoming(struct replica *r, const Tercet__Pb__SnapshotChunk *first);
static void free_incoming(struct replica *r);
/* Abandon the transfer. The replica returns to its previous state. */
static void abandon_incoming(struct replica *r, const char *why);
/* Queue a chunk for the worker. It is acknowledged once it is loaded. */
static void load_chunk(struct replica *r, const Tercet__Pb__SnapshotChunk *c);
/* Create a job for the transfer and count it as outstanding. */
static struct load_job *load_job_new(struct replica *r);
static void load_job_free(struct load_job *t);
/* Send the result of a chunk to the sender. */
static void acknowledge_chunk(struct replica *r, uint32_t to, uint64_t id, uint32_t seq,
                              tc_err err);

/* Swap the B-trees once the snapshot is complete and no job uses the old one. */
static void swap_trees(struct replica *r);
/* Return true if the snapshot has no new data, but this log lacks the sender's base or has
 * unreadable entries. The gap arises when an earlier snapshot covered entries that the sender
 * trimmed before replicating them. */
static bool needs_only_new_base(const struct replica *r, const Tercet__Pb__SnapshotChunk *c);
/* Keep the B-tree and restart the log at the sender's base. */
static void adopt_log_base(struct replica *r, const Tercet__Pb__SnapshotChunk *c);

/* ---- chunks */

/* Return true if the sender's log cannot continue this one, which ends before the sender's base or
 * has an entry there that was never chosen. */
static bool lacks_base(const struct replica *r, const Tercet__Pb__SnapshotChunk *c) {
    const struct paxos_mark base = {c->base_index, c->base_ballot, c->base_chain};
    const struct paxos_mark at = {c->index, c->ballot, c->chain};
    return base.index > r->status.last.index ||
           (r->paxos && base.index > r->status.commit && !store__log_holds(r, &base) &&
            paxos_may_install(r->paxos, &at));
}

static bool needs_snapshot(const struct replica *r, const Tercet__Pb__SnapshotChunk *c) {
    bool behind =
        c->index > r->data.applied.index && (c->index > r->status.last.index || lacks_base(r, c));
    struct paxos_mark at = {c->index, c->ballot, c->chain};
    return r->paxos && c->index >= r->status.base.index && c->base_index <= c->index &&
           paxos_may_install(r->paxos, &at) &&
           (r->state == REPLICA_DAMAGED || r->state == REPLICA_LOG ||
            (r->state == REPLICA_OK && behind));
}

static bool too_many_incoming(const struct store *s) {
    uint32_t count = 0;
    for (size_t i = 0; i < s->replica_count; i++)
        count += s->replicas[i]->snapshot.incoming != NULL;
    return count >= store__directory_snapshots_max(s);
}

static void reject_chunk(struct replica *r, const Tercet__Pb__SnapshotChunk *c, tc_err err) {
    acknowledge_chunk(r, c->from, c->snapshot_id, c->seq, err);
}

/* The request's index is the base of this log, which the snapshot must reach. */
static void request_snapshot(struct replica *r, uint32_t whom) {
    if (whom == 0 || whom == r->replica_id)
        return;
    Tercet__Pb__SnapshotChunk chunk = TERCET__PB__SNAPSHOT_CHUNK__INIT;
    chunk.ack = true;
    chunk.index = r->status.base.index;
    store__snapshot_post(r, whom, &chunk);
}

static bool may_begin(struct replica *r, const Tercet__Pb__SnapshotChunk *c) {
    if (needs_only_new_base(r, c)) {
        adopt_log_base(r, c);
        reject_chunk(r, c, TC_EEXISTS);
        return false;
    }
    if (!needs_snapshot(r, c)) {
        if (r->state == REPLICA_LOG && c->index < r->status.base.index)
            request_snapshot(r, c->from); /* this snapshot is older than the log's base */
        return false;
    }
    if (too_many_incoming(r->store)) {
        reject_chunk(r, c, TC_EBUSY);
        return false;
    }
    return begin_incoming(r, c) == TC_OK;
}

void store__snapshot_receive(struct replica *r, const Tercet__Pb__SnapshotChunk *c) {
    if (tc_crc32c(0, c->data.data, c->data.len) != c->crc)
        return;
    if (c->seq == 0 && r->snapshot.incoming == NULL && !may_begin(r, c))
        return;
    const struct snapshot_incoming *incoming = r->snapshot.incoming;
    if (incoming == NULL || incoming->id != c->snapshot_id || incoming->next_seq != c->seq ||
        incoming->full || incoming->failed || incoming->jobs_out >= STORE_SEND_WINDOW_COUNT)
        return; /* the sender times out and starts over */
    load_chunk(r, c);
}

/* ---- timers */

uint64_t store__snapshot_incoming_floor(const struct replica *r) {
    return r->snapshot.incoming ? r->snapshot.incoming->at.index : UINT64_MAX;
}

static void incoming_tick(struct replica *r, uint64_t now_ns) {
    if (r->snapshot.incoming == NULL && r->state == REPLICA_DAMAGED &&
        now_ns >= r->snapshot.request_ns) {
        r->snapshot.request_ns = now_ns + (uint64_t)SNAPSHOT_REQUEST_MS * STORE_MS_NS;
        request_snapshot(r, r->status.leader);
    }
    if (r->snapshot.incoming == NULL)
        return;
    if (r->snapshot.incoming->full)
        swap_trees(r);
    else if (r->snapshot.incoming->jobs_out == 0 &&
             now_ns >
                 r->snapshot.incoming->progress_ns + (uint64_t)SNAPSHOT_TIMEOUT_MS * STORE_MS_NS)
        abandon_incoming(r, "timed out waiting for the next chunk");
}

void store__snapshot_tick(struct replica *r, uint64_t now_ns) {
    store__snapshot_sends_tick(r, now_ns);
    incoming_tick(r, now_ns);
    store__learner_tick(r);
}

void store__snapshot_free(struct replica *r) {
    store__snapshot_sends_drop(r);
    free_incoming(r);
}

/* ---- loading chunks into a new B-tree */

static tc_err begin_incoming(struct replica *r, const Tercet__Pb__SnapshotChunk *c) {
    struct quorum_config config;
    TC_TRY(quorum_decode(tc_slice(c->config.data, c->config.len), &config));
    if (c->partition && !store__members_all_valid(c->partition, r->group_id))
        return TC_ECORRUPT;
    struct snapshot_incoming *incoming = calloc(1, sizeof *incoming);
    TC_ASSERT(incoming != NULL);
    incoming->id = c->snapshot_id;
    incoming->from = c->from;
    incoming->was = r->state;
    incoming->at = (struct paxos_mark){c->index, c->ballot, c->chain};
    incoming->base = (struct paxos_mark){c->base_index, c->base_ballot, c->base_chain};
    incoming->time_ns = c->applied_time_ns;
    incoming->stamp_time_ns = store__hybrid_time_for_stamp(r->store, c->applied_time_ns);
    incoming->hlc_ns = c->hlc_ns;
    incoming->config = config;
    incoming->archived = c->archived;
    incoming->global = store__aux_is_global(r);
    if (c->partition)
        incoming->partition = (Tercet__Pb__Partition *)proto_dup(&c->partition->base);
    incoming->config_version = c->config_version;
    r->snapshot.incoming = incoming;
    r->state = REPLICA_INSTALLING;
    r->store->hooks->tree_invalidated(r); /* presplit halves would miss the snapshot's data */
    return TC_OK;
}

static void free_incoming(struct replica *r) {
    if (r->snapshot.incoming && r->snapshot.incoming->load)
        lsm_load_discard(r->snapshot.incoming->load, r->store->trees);
    if (r->snapshot.incoming && r->snapshot.incoming->partition)
        tercet__pb__partition__free_unpacked(r->snapshot.incoming->partition, NULL);
    free(r->snapshot.incoming);
    r->snapshot.incoming = NULL;
}

static void abandon_incoming(struct replica *r, const char *why) {
    TC_TRACE(&r->store->env.trace, "incoming snapshot: %s -> abandoned", why);
    TC_PROBE("store: snapshot given up by its receiver");
    r->snapshot.incoming->failed = true;
    if (r->snapshot.incoming->jobs_out > 0)
        return; /* the last job to finish cleans up */
    enum replica_state was = r->snapshot.incoming->was;
    free_incoming(r);
    r->state = was;
    if (was == REPLICA_OK && r->tree == NULL) {
        r->state = REPLICA_DAMAGED;
        (void)snprintf(r->data.damage, sizeof r->data.damage, "%s", why);
    }
}

/* ---- worker jobs */

static struct load_job *load_job_new(struct replica *r) {
    struct load_job *t = calloc(1, sizeof *t);
    TC_ASSERT(t != NULL);
    t->incoming = r->snapshot.incoming;
    t->fs = r->store->env.fs;
    t->opts = store__replica_tree_opts(r, /* create= */ true);
    store__replica_tree_path(r->store, r->group_id, t->path, sizeof t->path);
    r->snapshot.incoming->jobs_out++;
    return t;
}

static void load_job_free(struct load_job *t) {
    tc_buf_deinit(&t->data);
    free(t);
}

static tc_err load_items(struct snapshot_incoming *incoming, struct tc_slice data) {
    struct tc_reader r = tc_reader(data);
    while (!tc_reader_at_end(&r)) {
        struct tc_slice key = tc_reader_lenbytes(&r);
        struct tc_slice value = tc_reader_lenbytes(&r);
        if (!tc_reader_ok(&r))
            return TC_ECORRUPT;
        TC_TRY(lsm_load_add(incoming->load, key, value));
        store__aux_add(&incoming->aux, incoming->global, key, value);
    }
    return TC_OK;
}

static tc_err verify_checksums(const struct lsm_load *load, uint64_t wanted) {
    struct btree_sums sums;
    lsm_load_sums(load, &sums);
    return tc_hash64(tc_slice(&sums, sizeof sums), 0) == wanted ? TC_OK : TC_ECORRUPT;
}

static void add_run(struct store_job *j) {
    struct load_job *t = TC_CONTAINER(j, struct load_job, job);
    t->err = t->incoming->worker_err;
    if (t->err == TC_OK && t->incoming->load == NULL)
        t->err = lsm_load_begin(t->fs, t->path, &t->opts, &t->incoming->load);
    if (t->err == TC_OK)
        t->err = load_items(t->incoming, tc_buf_slice(&t->data));
    if (t->err == TC_OK && t->last)
        t->err = verify_checksums(t->incoming->load, t->sums_hash);
    t->incoming->worker_err = t->err;
}

static void acknowledge_chunk(struct replica *r, uint32_t to, uint64_t id, uint32_t seq,
                              tc_err err) {
    Tercet__Pb__SnapshotChunk chunk = TERCET__PB__SNAPSHOT_CHUNK__INIT;
    chunk.ack = true;
    chunk.snapshot_id = id;
    chunk.seq = seq;
    chunk.err = (int32_t)err;
    store__snapshot_post(r, to, &chunk);
}

static void add_done(struct store *s, struct store_job *j) {
    struct load_job *t = TC_CONTAINER(j, struct load_job, job);
    struct replica *r = j->r;
    struct snapshot_incoming *incoming = r->snapshot.incoming;
    (void)s;
    incoming->jobs_out--;
    if (j->cancelled || incoming->failed || t->err != TC_OK) {
        abandon_incoming(r, t->err == TC_OK ? "no longer wanted" : tc_err_name(t->err));
    } else {
        incoming->full = t->last;
        incoming->progress_ns = store__now_ns(r->store);
        acknowledge_chunk(r, incoming->from, incoming->id, t->seq, TC_OK);
        swap_trees(r);
    }
    load_job_free(t);
}

static void load_chunk(struct replica *r, const Tercet__Pb__SnapshotChunk *c) {
    r->snapshot.incoming->next_seq++;
    r->snapshot.incoming->progress_ns = store__now_ns(r->store);
    struct load_job *t = load_job_new(r);
    t->job.run = add_run;
    t->job.done = add_done;
    t->seq = c->seq;
    t->last = c->last;
    t->sums_hash = c->sums_hash;
    tc_buf_append(&t->data, c->data.data, c->data.len);
    r->store->counters.copy_bytes_in += c->data.len;
    store__job_add(r->store, r, &t->job);
}

/* ---- installing a complete snapshot */

/* Set the log's base. The B-tree is durable up to checkpoint.reported. */
static void begin_log(struct replica *r, const struct paxos_mark *base,
                      const struct quorum_config *config, uint64_t archived) {
    r->group.log.restarting = base->index > r->status.base.index && !store__log_holds(r, base);
    if (r->group.log.restarting)
        store__log_restart(r, base, config);
    struct btree_stamp tree = lsm_durable_stamp(r->tree);
    struct paxos_event ev = {.type = PAXOS_EV_INSTALLED,
                             .installed = {.base = *base,
                                           .config = config,
                                           .checkpoint_index = r->data.checkpoint.reported,
                                           .checkpoint_chain = tree.chain,
                                           .archived = archived}};
    tc_err err = store__group_step(r, &ev);
    r->group.log.restarting = false;
    if (err != TC_OK)
        store__replica_damaged(r, "Paxos rejected the snapshot");
}

/* If the log has the entry at which the snapshot was taken, it is kept unchanged. Otherwise it
 * starts at the sender's base; if it lacks that entry too, it is discarded and the leader
 * resends it. */
static void report_paxos(struct replica *r, const struct snapshot_incoming *incoming) {
    struct paxos_mark base = store__log_holds(r, &incoming->at) ? r->status.base : incoming->base;
    r->group.reported = r->data.checkpoint.reported = incoming->at.index;
    begin_log(r, &base, &incoming->config, incoming->archived);
}

static bool needs_only_new_base(const struct replica *r, const Tercet__Pb__SnapshotChunk *c) {
    return r->paxos && r->state == REPLICA_OK && c->index <= r->data.applied.index &&
           c->base_index <= c->index && c->base_index <= c->archived &&
           (lacks_base(r, c) ||
            (r->status.faulty_count > 0 && c->base_index > r->status.base.index));
}

static void adopt_log_base(struct replica *r, const Tercet__Pb__SnapshotChunk *c) {
    struct quorum_config config;
    struct paxos_mark base = {c->base_index, c->base_ballot, c->base_chain};
    if (base.index > r->data.checkpoint.durable) {
        r->data.checkpoint.wanted = true; /* the sender offers the snapshot again */
        return;
    }
    if ((base.index == r->data.applied.index && base.chain != r->data.applied.chain) ||
        (base.index <= r->status.commit && !store__log_holds(r, &base)) ||
        quorum_decode(tc_slice(c->config.data, c->config.len), &config) != TC_OK)
        return;
    TC_PROBE("store: a log was given a new base under its B-tree");
    r->group.reported = r->data.checkpoint.reported = r->data.checkpoint.durable;
    begin_log(r, &base, &config, c->archived);
}

void store__snapshot_cut_off(struct replica *r) {
    struct paxos_mark end = r->data.applied;
    struct quorum_config config = *paxos_config(r->paxos);
    TC_PROBE("store: a log begins where the B-tree of the last copy ends");
    r->group.reported = r->data.checkpoint.reported = end.index;
    begin_log(r, &end, &config, /* archived= */ end.index);
}

/* ---- after the new B-tree is durable */

static void finish_install(struct replica *r) {
    struct snapshot_incoming incoming = *r->snapshot.incoming;
    free_incoming(r);
    r->state = REPLICA_OK;
    r->data.damage[0] = 0;
    r->data.has_stray_files = false;
    r->data.stalled = false;
    r->data.applied = incoming.at;
    if (r->group.seal)
        r->group.seal->replays = true;
    store__hybrid_time_reset(r, incoming.time_ns);
    r->data.aux = incoming.aux;
    r->data.checkpoint.durable = incoming.at.index;
    r->data.checkpoint.log_bytes = 0;
    store_overlay_clear(&r->data.overlay);
    r->store->counters.snapshots_installed++;
    TC_TRACE(&r->store->env.trace, "snapshot installed at %llu -> replica resumes",
             (unsigned long long)incoming.at.index);
    report_paxos(r, &incoming);
    struct paxos_event tick = {.type = PAXOS_EV_TICK};
    (void)store__group_step(r, &tick);
    store__checkpoint_report(r);
}

/* ---- the swap */

static void swap_run(struct store_job *j) {
    struct load_job *t = TC_CONTAINER(j, struct load_job, job);
    struct tc_buf blob = {0};
    store__replica_blob(&blob, &t->incoming->base, &t->incoming->config, &t->incoming->aux,
                        t->incoming->stamp_time_ns);
    struct btree_stamp stamp = {.index = t->incoming->at.index,
                                .ballot = t->incoming->at.ballot,
                                .chain = t->incoming->at.chain,
                                .blob = tc_buf_slice(&blob)};
    t->err = lsm_load_finish(t->incoming->load, &stamp);
    t->incoming->load = NULL; /* btree_load_finish always frees it */
    if (t->err == TC_OK && t->has_stray_files)
        t->err = lsm_remove_companions(t->fs, t->path);
    if (t->err == TC_OK)
        t->err = lsm_open_detached(t->fs, t->path, &t->opts, &t->tree);
    tc_buf_deinit(&blob);
}

static void swap_done(struct store *s, struct store_job *j) {
    struct load_job *t = TC_CONTAINER(j, struct load_job, job);
    struct replica *r = j->r;
    r->snapshot.incoming->jobs_out--;
    tc_err err = j->cancelled ? TC_ECLOSED : t->err;
    if (err == TC_OK) {
        r->tree = t->tree;
        lsm_attach(r->tree, s->trees);
    }
    load_job_free(t);
    if (err == TC_OK)
        finish_install(r);
    else
        abandon_incoming(r, "the new B-tree could not be installed");
}

/* The descriptor must not lag behind the B-tree, because the CONF entries that the snapshot covers
 * are never applied here. */
static tc_err update_descriptor(struct replica *r, const struct snapshot_incoming *incoming) {
    if (incoming->stamp_time_ns == 0)
        TC_TRY(store__hybrid_time_inherit(r, incoming->hlc_ns));
    if (incoming->partition == NULL)
        return TC_OK;
    return store__members_installed(r, incoming->partition, incoming->config_version);
}

static void swap_trees(struct replica *r) {
    if (!r->snapshot.incoming || !r->snapshot.incoming->full)
        return;
    store__snapshot_sends_drop(r);
    if (r->snapshot.incoming->jobs_out > 0 || r->jobs_out > 0)
        return;
    tc_err err = update_descriptor(r, r->snapshot.incoming);
    if (err == TC_EFULL)
        abandon_incoming(r, "the descriptor could not be saved");
    if (err != TC_OK)
        return;
    /* A load ignores a failure to delete the old runs, but they may hold plain data. */
    const bool has_runs = r->tree && lsm_run_count(r->tree) > 0;
    store__rewrite_note_close(r);
    lsm_close(r->tree);
    r->tree = NULL;
    struct load_job *t = load_job_new(r);
    t->job.run = swap_run;
    t->has_stray_files = r->data.has_stray_files || has_runs;
    r->data.has_stray_files = true; /* until the swap has succeeded */
    t->job.done = swap_done;
    store__job_add(r->store, r, &t->job);
}
