/* Builds a child's B-tree from its parents' checkpoints in a worker job, and then activates the
 * child. */
#include "base/assert.h"
#include "base/probe.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/seal.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/replica.h"
#include "engine/store/reshape/split.h"
#include "engine/store/reshape/split_rows.h"
#include "engine/store/runtime/runtime.h"

/* ---- finishing */

/* The process that proposed the entry leads the child immediately, with the ballot that all
 * replicas promised when they created it. */
static void activate_child(struct replica *c) {
    const Tercet__Pb__CreateReplicaRequest *d = c->desc;
    const struct quorum_config *config = paxos_config_at(c->paxos, c->status.base.index);
    struct paxos_event ev = {.type = PAXOS_EV_INSTALLED,
                             .installed = {.base = c->status.base,
                                           .config = config,
                                           .checkpoint_index = d->base_index,
                                           .archived = c->status.archived}};
    c->state = REPLICA_OK;
    c->data.applied = (struct paxos_mark){d->base_index, d->base_ballot, d->base_chain};
    /* The descriptor's time may be later: a snapshot raises it (store__hybrid_time_inherit). */
    const struct replica *parent = store__find(c->store, d->parent_group_id);
    store__hybrid_time_reset(c, parent && parent->group.seal ? parent->group.seal->hlc_ns : 0);
    c->group.reported = c->data.checkpoint.reported = c->data.checkpoint.durable = d->base_index;
    c->archive.urgent_index =
        d->base_index + 1; /* registers the child's parents with the archive soon */
    tc_err err = store__group_step(c, &ev);
    if (err != TC_OK)
        store__replica_damaged(c, "Paxos rejected the B-tree built from the parent groups");
    ev = (struct paxos_event){.type = PAXOS_EV_BEGIN};
    if (c->reshape.may_begin && c->state == REPLICA_OK && store__group_step(c, &ev) != TC_OK)
        TC_PROBE("store: another replica of a child was faster");
    c->reshape.may_begin = false;
    ev = (struct paxos_event){.type = PAXOS_EV_TICK};
    (void)store__group_step(c, &ev);
}

void store__split_child_ready(struct replica *c) {
    if (c->status.base.index == c->desc->base_index)
        activate_child(c);
    else
        store__replica_outdated(c);
    store__seal_wake(store__find(c->store, c->desc->parent_group_id));
}

/* `parent` is the one that was being read when the build failed. */
static void handle_build_error(struct replica *c, struct replica *parent, tc_err err) {
    TC_PROBE("store: a child's B-tree could not be made");
    if (err == TC_EIO) {
        store__fail_write(c->store,
                          "the B-tree of a group created by a split or merge could not be written");
    } else if (err == TC_EKEY) {
        store__replica_note_read(parent, err);
    } else if (err == TC_ECORRUPT) {
        store__replica_damaged(parent, "its checkpoint cannot be read for a split or merge");
        c->state = REPLICA_OK;
        store__replica_damaged(c, "its parent's B-tree is damaged");
    } /* otherwise the disk is full, and the build is retried */
}

static void adopt_built_tree(struct replica *c, struct split_rows *b) {
    c->tree = store__split_rows_take_tree(b);
    c->data.aux = b->aux;
    if (c->data.aux.outbox_count > 0)
        TC_PROBE("index: a child of a split has rows that are pending");
}

static void build_done(struct store *s, struct store_job *j) {
    struct split_rows *b = TC_CONTAINER(j, struct split_rows, job);
    bool cancelled = j->cancelled;
    if (!cancelled && b->err == TC_OK && !b->ended) {
        store__job_add(s, j->r, &b->job);
        return;
    }
    size_t at = b->source_at < b->source_count ? b->source_at : b->source_count - 1;
    struct replica *c = j->r, *parent = b->sources[at].parent;
    tc_err err = b->err;
    if (!cancelled && err == TC_OK)
        adopt_built_tree(c, b);
    store__split_rows_free(b);
    c->reshape.building = false;
    if (cancelled)
        return;
    if (err == TC_OK)
        store__split_child_ready(c);
    else
        handle_build_error(c, parent, err);
}

/* ---- starting */

void store__split_build(struct replica *child, struct replica *left, struct replica *right) {
    const Tercet__Pb__Partition *p = child->desc->partition;
    if (child->reshape.building)
        return;
    /* The parents' data ends where the log first began, even if the log was trimmed since. */
    const Tercet__Pb__CreateReplicaRequest *d = child->desc;
    struct paxos_mark base = {d->base_index, d->base_ballot, d->base_chain};
    const struct quorum_config *config = paxos_config_at(child->paxos, child->status.base.index);
    TC_ASSERT(config != NULL);
    struct split_rows_to to = {.group_id = child->group_id,
                               .opts = store__replica_tree_opts(child, /* create= */ true),
                               .start = proto_slice(p->start),
                               .end = proto_slice(p->end),
                               .global = store__aux_is_global(child),
                               .base = &base,
                               .config = config};
    to.time_ns = store__hybrid_time_for_stamp(child->store, left->group.seal->hlc_ns);
    struct split_rows *b = store__split_rows_new(child->store, &to, left, right);
    if (b == NULL)
        return;
    b->job.done = build_done;
    child->reshape.building = true;
    store__job_add(child->store, child, &b->job);
}
