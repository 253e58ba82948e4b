/* Finds groups that appear only while their parents are being recovered.
 *
 * A recovered log may end in a split or merge that the surviving replica had not applied.
 * Applying it creates groups with the parent's former members, most of which are lost. */
#include "base/map.h"
#include "restore/recovery/recover_plan.h"

static const Tercet__Pb__ReplicaInfo *find_child(const struct cluster *c, uint64_t group_id) {
    for (size_t i = 0; i < c->storage_count; i++) {
        const Tercet__Pb__ReplicaInfo *r =
            c->reports[i] ? groups_reported(c->reports[i], group_id) : NULL;
        if (r && r->parent_group_id != 0)
            return r;
    }
    return NULL;
}

static bool has(const struct tc_map *group_ids, uint64_t group_id) {
    return tc_map_get(group_ids, tc_map_u64_key(&group_id)) != NULL;
}

void recover_keep_children(const struct cluster *c, const struct tc_buf *recovered,
                           struct groups *g) {
    struct tc_map done = {0};
    size_t kept = 0;
    for (size_t at = 0; at < recovered->len; at += sizeof(uint64_t))
        (void)tc_map_put(&done, tc_slice(recovered->data + at, sizeof(uint64_t)), g);
    for (size_t i = 0; i < g->count; i++) {
        const uint64_t group_id = g->at[i].group_id;
        const Tercet__Pb__ReplicaInfo *r = has(&done, group_id) ? NULL : find_child(c, group_id);
        if (r && (has(&done, r->parent_group_id) || has(&done, r->right_group_id)))
            g->at[kept++] = g->at[i];
    }
    g->count = kept;
    tc_map_deinit(&done);
}
