#include "engine/store/group/seal.h"

#include "base/mutant.h"
#include "engine/store/group/replication.h"
#include "engine/store/replica/dedup.h"

uint16_t store__seal_type(const struct replica *r) {
    if (r->group.seal)
        return (uint16_t)r->group.seal->type;
    const struct paxos_entry *e =
        r->paxos && r->status.seal_index ? paxos_entry_at(r->paxos, r->status.seal_index) : NULL;
    return e ? e->type : 0;
}

bool store__seal_done(const struct replica *r) {
    return r->group.seal && r->group.seal->done && r->data.applied.index >= r->group.seal->at.index;
}

/* A new member does not know the group's parents. If it became leader, the archiver would reject
 * its entries unless the start of the log is already archived. */
static bool lineage_unknown(const struct replica *r) {
    return r->desc->parent_group_id != 0 && r->store->options.archive_required &&
           r->status.archived <= r->desc->base_index;
}

static bool starts_before_end(const Tercet__Pb__Partition *a, const Tercet__Pb__Partition *b) {
    return b->end.len == 0 || tc_slice_cmp(proto_slice(a->start), proto_slice(b->end)) < 0;
}

/* Ranges identify the ancestors, because a parent may be deleted before a grandparent. */
static bool is_unarchived_ancestor(const struct replica *r, const struct replica *other) {
    const Tercet__Pb__Partition *a = r->desc->partition, *b = other->desc->partition;
    uint64_t last = other->group.seal ? other->group.seal->at.index : other->status.seal_index;
    if (other->group_id == r->desc->right_group_id)
        last = r->desc->right_index; /* the SEAL may not have arrived here */
    return other != r && other->paxos && other->fence == FENCE_NONE &&
           other->status.archived < last && a->table_id == b->table_id && starts_before_end(a, b) &&
           starts_before_end(b, a);
}

bool store__seal_check_ancestors(struct replica *r) {
    const struct store *s = r->store;
    if (r->group.replication.ancestors_archived)
        return true;
    if (lineage_unknown(r))
        return false;
    for (size_t i = 0; s->options.archive_required && i < s->replica_count; i++)
        if (is_unarchived_ancestor(r, s->replicas[i]))
            return false;
    r->group.replication.ancestors_archived = true;
    return true;
}

static bool watches_ancestors(const struct replica *r) {
    const struct replica_replication *c = &r->group.replication;
    const bool may_be_global = !store__replication_is_loaded(r) || c->row.phase != GLOBAL_REGIONAL;
    return may_be_global && !c->ancestors_archived;
}

/* With fewer original members, the ancestors have no quorum and cannot be archived. */
bool store__seal_delays_snapshots(const struct replica *r) {
    const struct quorum_set *set = &paxos_config(r->paxos)->sets[0];
    uint32_t storage_count = 0;
    for (uint32_t i = 0; i < set->count; i++)
        storage_count += set->members[i].role == QUORUM_STORAGE;
    return watches_ancestors(r) && r->status.config_settled && 2 * storage_count > set->count;
}

bool store__seal_keeps_members(const struct replica *r) {
    bool inherited = r->desc->parent_group_id != 0 &&
                     store_dedup_oldest_index(&r->data.dedup) <= r->desc->base_index;
    return r->status.seal_index != 0 || inherited || lineage_unknown(r) ||
           (watches_ancestors(r) && !r->group.degraded);
}

/* The right group of a merge serves no requests, because the merged group may already accept
 * writes. */
static tc_err admit_right(const struct replica *r) {
    if (TC_MUTANT("serve-after-seal"))
        return TC_OK;
    return store__find(r->store, r->group.seal->group_ids[0]) ? TC_EMOVED : TC_EBUSY;
}

tc_err store__seal_admit(const struct replica *r) {
    if (TC_MUTANT("parent-serves-after-split"))
        return TC_OK;
    if (r->group.seal)
        return r->group.seal->type == PAXOS_SEAL ? admit_right(r) : TC_EMOVED;
    bool leads = r->status.role == PAXOS_LEADER;
    return leads && r->status.seal_index ? TC_EBUSY : TC_OK;
}

/* Return true if the key (or, with `before`, the keys just before it) belongs to the left child. */
static bool is_left(const struct store_seal *split, struct tc_slice key, bool before) {
    int order = tc_slice_cmp(key, tc_buf_slice(&split->key));
    return before ? key.len > 0 && order <= 0 : order < 0;
}

struct replica *store__seal_target(struct replica *r, struct tc_slice key, bool before) {
    if (r == NULL || r->group.seal == NULL)
        return r;
    bool right = r->group.seal->type == PAXOS_SPLIT && !is_left(r->group.seal, key, before);
    return store__find(r->store, r->group.seal->group_ids[right ? 1 : 0]);
}

struct replica *store__split_sibling(const struct replica *r) {
    const struct replica *parent =
        r->desc->parent_group_id ? store__find(r->store, r->desc->parent_group_id) : NULL;
    if (parent == NULL || parent->group.seal == NULL || parent->group.seal->type != PAXOS_SPLIT)
        return NULL;
    struct replica *twin = store__find(
        r->store,
        parent->group.seal->group_ids[parent->group.seal->group_ids[0] == r->group_id ? 1 : 0]);
    return twin && twin->group.seal == NULL ? twin : NULL;
}
