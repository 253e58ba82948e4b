/* Finds groups that appear only while their parents are being recovered.
 *
 * A recovered log may end in a split or merge that the surviving replica had not applied.
 * Applying it creates groups with the parent's former members, most of which are lost. */
#include "recovery/recover_plan.h"

static const Tercet__Pb__ReplicaInfo *find_child(const struct cluster *c, uint64_t group_id) {
    for (size_t i = 0; i < c->storage_count; i++)
        for (size_t k = 0; c->reports[i] && k < c->reports[i]->n_replicas; k++) {
            const Tercet__Pb__ReplicaInfo *r = c->reports[i]->replicas[k];
            if (r->partition && r->partition->group_id == group_id && r->parent_group_id != 0)
                return r;
        }
    return NULL;
}

static bool is_listed(const struct tc_buf *group_ids, uint64_t group_id) {
    for (size_t at = 0; at < group_ids->len; at += sizeof group_id)
        if (memcmp(group_ids->data + at, &group_id, sizeof group_id) == 0)
            return true;
    return false;
}

void recover_keep_children(const struct cluster *c, const struct tc_buf *recovered,
                           struct groups *g) {
    size_t kept = 0;
    for (size_t i = 0; i < g->count; i++) {
        const Tercet__Pb__ReplicaInfo *r = find_child(c, g->at[i].group_id);
        if (r && !is_listed(recovered, g->at[i].group_id) &&
            (is_listed(recovered, r->parent_group_id) || is_listed(recovered, r->right_group_id)))
            g->at[kept++] = g->at[i];
    }
    g->count = kept;
}
