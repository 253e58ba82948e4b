/* Merges two adjacent groups: applies SEAL and MERGE entries, and serves the requests for them. */
#include "base/mutant.h"
#include "base/probe.h"
#include "core/entry/entry.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/members.h"
#include "engine/store/group/seal.h"
#include "engine/store/heal/heal.h"
#include "engine/store/replica/dedup.h"
#include "engine/store/replica/replica.h"
#include "engine/store/reshape/split.h"
#include "engine/store/runtime/runtime.h"

#include <inttypes.h>
#include <string.h>

enum {
    CATCH_UP_MS = 5000, /* for a lagging right replica, after a snapshot has become possible */
};

/* ---- the right group */

static bool is_saved(const struct replica *r, uint64_t index) {
    return r->data.checkpoint.durable + 1 == index ||
           (TC_MUTANT("merge-from-old-checkpoint") && r->data.checkpoint.durable > 0);
}

/* Wake the left group, whose MERGE may be waiting for this SEAL. */
static void wake_left(const struct replica *r) {
    const struct store *s = r->store;
    for (size_t i = 0; i < s->replica_count; i++) {
        struct replica *left = s->replicas[i];
        if (left->group.seal && left->group.seal->right_group_id == r->group_id)
            store__seal_wake(left);
    }
}

tc_err store__merge_apply_seal(struct replica *r, const struct paxos_entry *e,
                               struct tc_slice body) {
    struct entry_seal seal;
    TC_TRY(entry_seal_decode(body, &seal));
    if (r->group.seal == NULL) {
        r->group.seal = store__seal_new(PAXOS_SEAL, e);
        r->group.seal->group_ids[0] = seal.merged_group_id;
        r->group.seal->left_group_id = seal.left_group_id;
        r->archive.urgent_index = e->index;
    }
    if (!is_saved(r, e->index))
        return TC_EBUSY;
    wake_left(r);
    TC_TRACE(&r->store->env.trace, "g%" PRIu64 " sealed at %" PRIu64 " for g%" PRIu64, r->group_id,
             e->index, seal.merged_group_id);
    return TC_OK;
}

/* ---- the left group */

static Tercet__Pb__CreateReplicaRequest *merged_desc(struct replica *r, const struct paxos_entry *e,
                                                     const struct entry_merge *m) {
    struct paxos_mark at = {e->index, e->ballot, e->chain};
    struct paxos_mark seal = {.index = m->right_index, .chain = m->right_chain};
    struct paxos_mark base = paxos_merged_base(&at, &seal, m->merged_group_id);
    if (TC_MUTANT("merge-ignores-right-index"))
        base.index = e->index;
    Tercet__Pb__CreateReplicaRequest *d = store__split_child_desc(r, e, m->merged_group_id, &base);
    store__set_bytes(&d->partition->end, m->end);
    d->partition->epoch = m->epoch;
    d->hlc_ns = m->hlc_ns;
    d->parent_index = e->index;
    d->right_group_id = m->right_group_id;
    d->right_index = m->right_index;
    d->right_chain = m->right_chain;
    return d;
}

static tc_err make_merged(struct replica *r, const struct paxos_entry *e,
                          const struct entry_merge *m) {
    struct replica *merged = NULL;
    tc_err err = store__split_child_known(r->store, m->merged_group_id, &merged);
    if (err == TC_ENOTFOUND)
        err = r->store->hooks->create_child(r, merged_desc(r, e, m), store__seal_is_live(r, e));
    TC_TRY(err);
    r->group.seal = store__seal_new(PAXOS_MERGE, e);
    r->group.seal->hlc_ns = m->hlc_ns;
    r->group.seal->group_ids[0] = m->merged_group_id;
    r->group.seal->right_group_id = m->right_group_id;
    r->group.seal->right_index = m->right_index;
    r->group.seal->right_chain = m->right_chain;
    r->archive.urgent_index = e->index;
    if (r->status.role == PAXOS_LEADER)
        TC_TRACE(&r->store->env.trace,
                 "g%" PRIu64 " merged at %" PRIu64 " with g%" PRIu64 " -> g%" PRIu64, r->group_id,
                 e->index, m->right_group_id, m->merged_group_id);
    return TC_OK;
}

static bool is_sealed_for(const struct replica *right, const struct replica *left) {
    return right->group.seal && right->group.seal->type == PAXOS_SEAL &&
           right->group.seal->at.index == left->group.seal->right_index &&
           right->group.seal->at.chain == left->group.seal->right_chain;
}

/* Return the local replica of the right group if its checkpoint has everything up to its SEAL. */
static struct replica *right_ready(const struct replica *r) {
    struct replica *right = store__find(r->store, r->group.seal->right_group_id);
    if (right == NULL || right->state != REPLICA_OK || !store__seal_done(right) ||
        !is_sealed_for(right, r) || !is_saved(right, r->group.seal->right_index))
        return NULL;
    return right;
}

/* A replica that has requested a snapshot may still need its parents, because the sender can fail.
 * They are useless once its own log is trimmed. */
static bool may_be_built(const struct replica *merged) {
    return merged->state == REPLICA_BUILDING ||
           (merged->status.log_only && !merged->desc->learner && !merged->data.damage[0] &&
            merged->status.base.index == merged->desc->base_index);
}

static void build_merged(struct replica *r, struct replica *merged) {
    struct replica *right = right_ready(r);
    if (right == NULL || !is_saved(r, r->group.seal->at.index) || merged->snapshot.incoming)
        return;
    merged->state = REPLICA_BUILDING;
    r->group.seal->retry_ns = store__now_ns(r->store) + STORE_BUILD_RETRY_NS;
    store__split_inherit(merged, r, right);
    store__split_build(merged, r, right);
}

tc_err store__merge_apply(struct replica *r, const struct paxos_entry *e, struct tc_slice body) {
    struct entry_merge m;
    TC_TRY(entry_merge_decode(body, &m));
    if (r->group.seal == NULL)
        TC_TRY(make_merged(r, e, &m));
    struct replica *merged = store__find(r->store, m.merged_group_id);
    if (merged && may_be_built(merged)) {
        build_merged(r, merged);
        return TC_EBUSY;
    }
    struct replica *right = right_ready(r);
    if (merged && right)
        store__split_inherit(merged, r, right);
    TC_TRACE(&r->store->env.trace, "g%" PRIu64 " the merged group is durable here", r->group_id);
    return TC_OK;
}

/* Some store must build the merged group, however slow its disk is. A right replica that has not
 * reached its SEAL may never get there, so it counts only until a leader could send a snapshot.
 * After an outage the merged group may simply be the first to elect one, hence the delay. */
static bool waits_for_right(struct replica *left, const struct replica *merged, uint64_t now_ns) {
    struct store_seal *seal = left->group.seal;
    const struct replica *right = store__find(left->store, seal->right_group_id);
    if (right == NULL)
        return false;
    if (merged->status.leader == 0 || (right->state == REPLICA_OK && is_sealed_for(right, left))) {
        seal->give_up_ns = 0;
        return true;
    }
    if (seal->give_up_ns == 0)
        seal->give_up_ns = now_ns + (uint64_t)CATCH_UP_MS * STORE_MS_NS;
    return now_ns < seal->give_up_ns;
}

/* Without the right group's log, its request ids are unknown here. Once they are too old to be
 * retried, a snapshot from another replica is as good as a local build. */
void store__merge_tick(struct replica *left, uint64_t now_ns) {
    struct replica *merged = left->group.seal->type == PAXOS_MERGE
                                 ? store__find(left->store, left->group.seal->group_ids[0])
                                 : NULL;
    if (merged == NULL || merged->state != REPLICA_BUILDING || merged->reshape.building ||
        now_ns < merged->data.opened_ns + STORE_DEDUP_KEEP_NS ||
        waits_for_right(left, merged, now_ns))
        return;
    TC_PROBE("store: a merged group's replica without the right side takes a copy");
    store__replica_request_snapshot(merged,
                                    "the right-hand group of the merge is missing or behind");
}

/* ---- requests: first the right group is sealed, then the left group merges with it */

static bool are_adjacent(const struct replica *left, const struct replica *right) {
    const Tercet__Pb__Partition *a = left->desc->partition, *b = right->desc->partition;
    return a->table_id == b->table_id && a->end.len > 0 &&
           tc_slice_eq(proto_slice(a->end), proto_slice(b->start));
}

static bool group_ids_are_valid(uint64_t left_group_id, uint64_t right_group_id,
                                uint64_t merged_group_id) {
    return left_group_id && right_group_id && merged_group_id && left_group_id != right_group_id &&
           merged_group_id != left_group_id && merged_group_id != right_group_id &&
           left_group_id != STORE_SYSTEM_GID && right_group_id != STORE_SYSTEM_GID;
}

static bool has_store(const struct quorum_config *c, const struct quorum_member *m) {
    for (uint32_t i = 0; i < c->sets[0].count; i++)
        if (memcmp(c->sets[0].members[i].store, m->store, sizeof m->store) == 0)
            return true;
    return false;
}

/* Count the members of `c` whose stores also hold a member of `other`. */
static uint32_t shared_count(const struct quorum_config *c, const struct quorum_config *other) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < c->sets[0].count; i++)
        count += has_store(other, &c->sets[0].members[i]);
    return count;
}

/* ---- seal */

static Tercet__Pb__SealState seal_state(const struct replica *r) {
    if (store__seal_type(r) != PAXOS_SEAL)
        return TERCET__PB__SEAL_STATE__SEAL_NONE;
    return store__seal_done(r) ? TERCET__PB__SEAL_STATE__SEAL_DONE
                               : TERCET__PB__SEAL_STATE__SEAL_PROPOSED;
}

bool store__merge_fill_seal(const struct replica *r, Tercet__Pb__SealReply *reply) {
    tercet__pb__seal_reply__init(reply);
    reply->state = seal_state(r);
    if (reply->state == TERCET__PB__SEAL_STATE__SEAL_NONE)
        return false;
    reply->index = r->group.seal ? r->group.seal->at.index : r->status.seal_index;
    if (r->group.seal) {
        reply->chain = r->group.seal->at.chain;
        reply->merged_group_id = r->group.seal->group_ids[0];
    }
    return true;
}

/* A sealed group serves no requests until it is merged, so first check everything visible from
 * this node that could delay the merge. */
static tc_err check_seal(struct replica *r, const Tercet__Pb__SealRequest *req) {
    const struct replica *left = store__find(r->store, req->left_group_id);
    if (!group_ids_are_valid(req->left_group_id, req->group_id, req->merged_group_id))
        return TC_EINVAL;
    TC_TRY(store__seal_group_id_free(r->store, req->merged_group_id));
    if (left == NULL || left->paxos == NULL)
        return TC_ENOTALIGNED;
    if (!are_adjacent(left, r))
        return TC_EINVAL;
    if (store__seal_type(left) != 0)
        return TC_EEXISTS;
    const struct quorum_config *ours = paxos_config(r->paxos), *theirs = paxos_config(left->paxos);
    if (quorum_is_joint(ours) || quorum_is_joint(theirs) || left->state == REPLICA_LOG)
        return TC_EBUSY;
    bool same = ours->sets[0].count == theirs->sets[0].count &&
                shared_count(ours, theirs) == ours->sets[0].count;
    return same ? TC_OK : TC_ENOTALIGNED;
}

static tc_err begin_seal(struct replica *r, const Tercet__Pb__SealRequest *req) {
    if (r->status.seal_index && store__seal_type(r) != PAXOS_SEAL)
        return TC_EEXISTS;
    if (r->group.seal)
        return r->group.seal->group_ids[0] == req->merged_group_id ? TC_OK : TC_EEXISTS;
    TC_TRY(store__seal_may_begin(r));
    if (r->status.seal_index)
        return TC_OK;
    TC_TRY(check_seal(r, req));
    struct entry_seal entry = {.hlc_ns = store__hybrid_time_next(r),
                               .left_group_id = req->left_group_id,
                               .merged_group_id = req->merged_group_id};
    struct tc_buf body = {0};
    entry_seal_encode(&entry, &body);
    tc_err err = store__seal_propose(r, PAXOS_SEAL, tc_buf_slice(&body));
    tc_buf_deinit(&body);
    return err;
}

tc_err store_seal(struct store *s, const Tercet__Pb__SealRequest *req, struct tc_buf *out) {
    struct replica *r = store__find(s, req->group_id);
    Tercet__Pb__SealReply reply;
    if (r == NULL || r->paxos == NULL)
        return TC_ENOTFOUND;
    tc_err err = begin_seal(r, req);
    if (err != TC_OK && err != TC_ENOTLEADER)
        return err;
    (void)store__merge_fill_seal(r, &reply);
    reply.moved = store__group_partition(r);
    proto_append(out, &reply.base);
    return err;
}

/* ---- merge */

static Tercet__Pb__MergeState merge_state(const struct replica *r) {
    if (store__seal_type(r) != PAXOS_MERGE)
        return TERCET__PB__MERGE_STATE__MERGE_NONE;
    if (r->group.seal == NULL)
        return TERCET__PB__MERGE_STATE__MERGE_PROPOSED;
    return r->group.seal->done ? TERCET__PB__MERGE_STATE__MERGE_DONE
                               : TERCET__PB__MERGE_STATE__MERGE_MADE;
}

bool store__merge_fill(const struct replica *r, Tercet__Pb__MergeReply *reply) {
    tercet__pb__merge_reply__init(reply);
    reply->state = merge_state(r);
    if (reply->state == TERCET__PB__MERGE_STATE__MERGE_NONE)
        return false;
    reply->index = r->group.seal ? r->group.seal->at.index : r->status.seal_index;
    if (r->group.seal == NULL)
        return true;
    struct replica *merged = store__find(r->store, r->group.seal->group_ids[0]);
    reply->right_group_id = r->group.seal->right_group_id;
    reply->merged_group_id = r->group.seal->group_ids[0];
    reply->merged = merged ? store__group_partition(merged) : NULL;
    return true;
}

/* The right group must be sealed for this merge, and a majority of the stores must hold both
 * groups. Every quorum of the left group then includes a store that can build the merged group. */
static tc_err check_merge(struct replica *r, const Tercet__Pb__MergeRequest *req,
                          const struct replica *right) {
    if (!group_ids_are_valid(req->group_id, req->right_group_id, req->merged_group_id))
        return TC_EINVAL;
    TC_TRY(store__seal_group_id_free(r->store, req->merged_group_id));
    if (right == NULL || right->paxos == NULL)
        return TC_ENOTALIGNED;
    if (!are_adjacent(r, right))
        return TC_EINVAL;
    uint16_t type = store__seal_type(right);
    if ((type != 0 && type != PAXOS_SEAL) ||
        (right->group.seal && right->group.seal->group_ids[0] != req->merged_group_id))
        return TC_EEXISTS;
    if (right->state != REPLICA_OK || !store__seal_done(right) || !store__members_settled(r))
        return TC_EBUSY;
    const struct quorum_config *ours = paxos_config(r->paxos);
    uint32_t shared = shared_count(ours, paxos_config(right->paxos));
    return 2 * shared > ours->sets[0].count ? TC_OK : TC_ENOTALIGNED;
}

static tc_err propose_merge(struct replica *r, const Tercet__Pb__MergeRequest *req,
                            const struct replica *right) {
    const Tercet__Pb__Partition *a = r->desc->partition, *b = right->desc->partition;
    struct entry_merge m = {.merged_group_id = req->merged_group_id,
                            .epoch = (a->epoch > b->epoch ? a->epoch : b->epoch) + 1,
                            .right_group_id = right->group_id,
                            .right_index = right->group.seal->at.index,
                            .right_chain = right->group.seal->at.chain,
                            .end = proto_slice(b->end)};
    struct tc_buf body = {0};
    store__hybrid_time_advance(r, right->group.time.hlc_ns);
    m.hlc_ns = store__hybrid_time_next(r);
    entry_merge_encode(&m, &body);
    tc_err err = store__seal_propose(r, PAXOS_MERGE, tc_buf_slice(&body));
    tc_buf_deinit(&body);
    return err;
}

static tc_err begin_merge(struct replica *r, const Tercet__Pb__MergeRequest *req) {
    const struct replica *right = store__find(r->store, req->right_group_id);
    if (r->status.seal_index && store__seal_type(r) != PAXOS_MERGE)
        return TC_EEXISTS;
    if (r->group.seal)
        return r->group.seal->group_ids[0] == req->merged_group_id ? TC_OK : TC_EEXISTS;
    TC_TRY(store__seal_may_begin(r));
    if (r->status.seal_index)
        return TC_OK;
    TC_TRY(check_merge(r, req, right));
    /* The merged group inherits the left group's schema. If that were older than the right
     * group's, writes to the right group's items would leave stale index rows. */
    TC_TRY(store__schema_raise(r, proto_slice(right->desc->partition->schema)));
    /* The right group is unavailable until the merge is done, so cancel any replica move. */
    if (!TC_MUTANT("merge-waits-for-move"))
        store__heal_abandon(r);
    return propose_merge(r, req, right);
}

tc_err store_merge(struct store *s, const Tercet__Pb__MergeRequest *req, struct tc_buf *out) {
    struct replica *r = store__find(s, req->group_id);
    Tercet__Pb__MergeReply reply;
    if (r == NULL || r->paxos == NULL)
        return TC_ENOTFOUND;
    tc_err err = begin_merge(r, req);
    if (err != TC_OK && err != TC_ENOTLEADER)
        return err;
    (void)store__merge_fill(r, &reply);
    reply.moved = store__group_partition(r);
    proto_append(out, &reply.base);
    return err;
}
