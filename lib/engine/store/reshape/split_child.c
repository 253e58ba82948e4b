/* What a child of a split or merge inherits: range, members, where its log begins, request ids and
 * time. */
#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/sort.h"
#include "core/entry/entry.h"
#include "engine/store/group/group.h"
#include "engine/store/group/log.h"
#include "engine/store/replica/dedup.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/replica/replica.h"
#include "engine/store/reshape/split.h"

#include <stdlib.h>

tc_err store__split_child_base(struct replica *r, struct store_base *ret_base,
                               uint64_t *ret_promised) {
    const Tercet__Pb__CreateReplicaRequest *desc = r->desc;
    r->group.time.hlc_ns = desc->hlc_ns;
    if (desc->parent_group_id == 0)
        return TC_OK;
    TC_TRY(quorum_decode(proto_slice(desc->base_config), &ret_base->config));
    ret_base->mark = (struct paxos_mark){desc->base_index, desc->base_ballot, desc->base_chain};
    *ret_promised = desc->begin_ballot;
    return TC_OK;
}

/* The child has the same members, stores and replica ids. That is safe because it is a new
 * group. */
Tercet__Pb__CreateReplicaRequest *store__split_child_desc(struct replica *parent,
                                                          const struct paxos_entry *e,
                                                          uint64_t group_id,
                                                          const struct paxos_mark *base) {
    Tercet__Pb__CreateReplicaRequest *d = store__desc_copy(parent);
    const struct quorum_config *config = paxos_config_at(parent->paxos, e->index);
    struct tc_buf encoded = {0};
    TC_ASSERT(config != NULL);
    quorum_encode(config, &encoded);
    d->partition->group_id = group_id;
    d->partition->epoch++;
    d->partition->leader_replica_id = 0;
    d->partition->leader_round = 0;
    d->learner = false;
    d->parent_group_id = parent->group_id;
    d->parent_chain = e->chain;
    d->parent_index = d->right_group_id = d->right_index = d->right_chain = 0;
    d->base_index = TC_MUTANT("child-log-restarts-at-one") ? 0 : base->index;
    d->base_ballot = base->ballot;
    d->base_chain = base->chain;
    d->begin_ballot = paxos_child_ballot(e->ballot);
    store__set_bytes(&d->base_config, tc_buf_slice(&encoded));
    tc_buf_deinit(&encoded);
    return d;
}

tc_err store__split_child_known(struct store *s, uint64_t group_id, struct replica **ret_child) {
    *ret_child = store__find(s, group_id);
    if (*ret_child)
        return TC_OK;
    if (store__desc_find_creating(s, group_id))
        return TC_EPENDING;
    if (store__desc_deleted_id(s, group_id) == 0)
        return TC_ENOTFOUND;
    TC_PROBE("store: a child was here before");
    return TC_OK;
}

static bool has_inherited(const struct replica *child) {
    return store_dedup_oldest_index(&child->data.dedup) <= child->desc->base_index;
}

/* Return the index at which the parent's log ends for this child. */
static uint64_t end_of(const struct replica *child, const struct replica *parent) {
    const Tercet__Pb__CreateReplicaRequest *d = child->desc;
    if (parent->group_id == d->right_group_id)
        return d->right_index;
    return d->parent_index ? d->parent_index : d->base_index;
}

/* Each child gets all request ids. Those of the other child's keys are never looked up. */
void store__split_inherit(struct replica *child, const struct replica *left,
                          const struct replica *right) {
    struct store_dedup older = {0}, others = {0};
    if (has_inherited(child))
        return;
    store_dedup_copy(&left->data.dedup, end_of(child, left), left->group_id, &older);
    if (right && !TC_MUTANT("merge-drops-request-ids"))
        store_dedup_copy(&right->data.dedup, end_of(child, right), right->group_id, &others);
    store_dedup_unite_take(&older, &others);
    store_dedup_prepend_take(&child->data.dedup, &older);
}

/* ---- after a restart */

/* Return the time of a WRITE entry, or 0 if it is not a readable WRITE, and add its request id
 * to `ids`. All entries before the SPLIT are committed: the child's existence proves it. */
static uint64_t read_entry(struct replica *parent, const struct paxos_entry *e,
                           struct store_dedup *ids) {
    struct tc_blob *body = NULL;
    struct entry_write w = {.hlc_ns = 0};
    if (e == NULL || e->type != PAXOS_WRITE || (e->flags & PAXOS_FAULTY) ||
        wal_read(parent->store->wal, parent->group_id, e->index, &body) != TC_OK)
        return 0;
    if (entry_write_decode(tc_blob_slice(body), &w) == TC_OK && ids)
        store_dedup_add(ids, w.request_id, e->index, store__now_ns(parent->store));
    tc_blob_unref(body);
    return w.hlc_ns;
}

/* Return the first index whose request may still be retried. */
static uint64_t first_recent(struct replica *parent, uint64_t last) {
    struct entry_lookback back = {0};
    uint64_t at = last;
    for (; at > parent->status.base.index; at--) {
        uint64_t hlc_ns = read_entry(parent, paxos_entry_at(parent->paxos, at), NULL);
        if (hlc_ns != 0 && !entry_lookback_takes(&back, hlc_ns))
            break;
    }
    return at + 1;
}

/* Collect the request ids that may be retried, from the parent's log and from its own parents. */
static void collect_request_ids(const struct replica *child, struct replica *parent,
                                struct store_dedup *ids) {
    struct store_dedup own = {0};
    uint64_t last = end_of(child, parent);
    if (parent->desc->parent_group_id)
        store_dedup_copy(&parent->data.dedup, parent->desc->base_index, parent->group_id, ids);
    for (uint64_t at = first_recent(parent, last); at <= last; at++)
        (void)read_entry(parent, paxos_entry_at(parent->paxos, at), &own);
    store_dedup_copy(&own, last, parent->group_id, ids);
    store_dedup_deinit(&own);
}

/* Returns false if the end of the parent's log was not durable. Applying the sealing entry again
 * then supplies the ids. */
static bool parent_log_is_complete(const struct replica *child, const struct replica *parent) {
    return parent && parent->paxos && end_of(child, parent) <= parent->status.last.index;
}

static void inherit_from_log(struct replica *child, struct replica *left, struct replica *right) {
    struct store_dedup older = {0}, others = {0};
    bool waits = right && child->state == REPLICA_BUILDING && !parent_log_is_complete(child, right);
    if (has_inherited(child) || !parent_log_is_complete(child, left) || waits)
        return;
    collect_request_ids(child, left, &older);
    if (parent_log_is_complete(child, right) && !TC_MUTANT("merge-drops-request-ids"))
        collect_request_ids(child, right, &others);
    store_dedup_unite_take(&older, &others);
    store_dedup_prepend_take(&child->data.dedup, &older);
}

/* Mutant: a restart uses a child's first ballot again. */
static void begin_again(struct replica *child) {
    struct paxos_event ev = {.type = PAXOS_EV_BEGIN};
    if (child->reshape.may_begin && child->state == REPLICA_OK)
        TC_IGNORE(store__group_step(child, &ev));
}

static void recover_child(struct replica *child) {
    struct store *s = child->store;
    struct replica *left = store__find(s, child->desc->parent_group_id);
    struct replica *right =
        child->desc->right_group_id ? store__find(s, child->desc->right_group_id) : NULL;
    inherit_from_log(child, left, right);
    if (child->state == REPLICA_BUILDING && (left == NULL || left->paxos == NULL)) {
        child->state = REPLICA_OK;
        store__replica_damaged(
            child, "the B-tree was never built, and the parent replica no longer exists");
    }
    begin_again(child);
}

static int by_base(const void *a, const void *b) {
    const struct replica *const *x = a, *const *y = b;
    uint64_t i = (*x)->desc->base_index, j = (*y)->desc->base_index;
    return i < j ? -1 : i > j;
}

/* Sorting by log base puts parents before their children. */
void store__split_recovered(struct store *s) {
    struct replica **children = calloc(s->replica_count + 1, sizeof(struct replica *));
    size_t count = 0;
    TC_ASSERT(children != NULL);
    for (size_t i = 0; i < s->replica_count; i++)
        if (s->replicas[i]->paxos && s->replicas[i]->desc->parent_group_id)
            children[count++] = s->replicas[i];
    tc_sort((void *)children, count, sizeof(struct replica *), by_base);
    for (size_t i = 0; i < count; i++)
        recover_child(children[i]);
    free((void *)children);
}
