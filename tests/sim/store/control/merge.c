/* Merges under load. The simulator repeatedly asks random nodes to seal the right group and then to
 * merge, and injects failures between the two steps. */
#include "sim/store/world.h"

#include "base/probe.h"

enum {
    SYSTEM_GID = 1, /* the system group is never merged */
    RETRY_MS = 30,
    KILL_MS_MAX = 300,
    HOLD_MS_MAX = 30000,
    ALIGN_EVERY = 8, /* one request in this many also moves a replica */
};

struct merge_states {
    Tercet__Pb__SealState seal;
    Tercet__Pb__MergeState merge;
};

static struct merge_states states_at(struct world_node *n, uint64_t group_id) {
    Tercet__Pb__NodeInfoReply *info = world_node_info(n);
    struct merge_states s = {0};
    for (size_t i = 0; info && i < info->n_replicas; i++) {
        const Tercet__Pb__ReplicaInfo *r = info->replicas[i];
        if (r->partition->group_id != group_id)
            continue;
        s.seal = r->seal ? r->seal->state : s.seal;
        s.merge = r->merge ? r->merge->state : s.merge;
    }
    if (info)
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return s;
}

bool world_merge_settled(struct world *w, uint32_t group) {
    const struct world_group *g = &w->groups[group];
    bool right = w->groups[g->merged].right == group;
    if (w->swarm.reshape) /* see world_split_settled() */
        return g->superseded;
    for (uint32_t i = 0; i < g->count; i++) {
        struct world_node *n = &w->nodes[g->nodes[i]];
        struct merge_states s = states_at(n, g->group_id);
        bool done = right ? s.seal == TERCET__PB__SEAL_STATE__SEAL_DONE
                          : s.merge == TERCET__PB__MERGE_STATE__MERGE_DONE;
        if (!done && !world_replica_excused(n, g->group_id))
            return false;
    }
    return true;
}

/* ---- choosing groups */

static uint32_t right_neighbor(const struct world *w, uint32_t left) {
    const struct world_group *l = &w->groups[left];
    for (uint32_t i = 0; i < w->group_count; i++)
        if (w->groups[i].root == l->root && w->groups[i].from == l->to && i != left &&
            world_group_is_leaf(w, i))
            return i;
    return WORLD_GROUPS_MAX;
}

/* Find two neighbors, searching from a random group. Returns false if there are none. */
static bool draw_pair(struct world *w, uint32_t *ret_left, uint32_t *ret_right) {
    uint32_t first = (uint32_t)tc_prng_below(&w->streams.merges, w->group_count);
    for (uint32_t i = 0; i < w->group_count; i++) {
        uint32_t left = (first + i) % w->group_count;
        uint32_t right = world_group_is_leaf(w, left) && w->groups[left].group_id != SYSTEM_GID
                             ? right_neighbor(w, left)
                             : WORLD_GROUPS_MAX;
        *ret_left = left;
        *ret_right = right;
        if (right < WORLD_GROUPS_MAX)
            return true;
    }
    return false;
}

void world_merge_draw(struct world *w) {
    uint32_t left = 0, right = 0;
    uint32_t merged = draw_pair(w, &left, &right) ? world_groups_reserve_merged(w, left, right) : 0;
    if (merged == 0)
        return;
    w->swarm.merges--;
    world_trace(w, "merge of groups %lu and %lu into %lu is requested",
                (unsigned long)w->groups[left].group_id, (unsigned long)w->groups[right].group_id,
                (unsigned long)w->groups[merged].group_id);
    world_push(w, 1, EVENT_MERGE, merged, 0, NULL);
    world_push(w, 2000 * (uint64_t)WORLD_MS_NS, EVENT_SCRUB, merged, 0, NULL);
}

/* ---- requests */

static void check_response(struct world *w, const char *what, tc_err err) {
    bool not_here = err == TC_ENOTFOUND; /* this node has not created the neighbor yet */
    bool possible = err == TC_OK || not_here || tc_err_class(err) == TC_CLASS_RETRY;
    if (!possible)
        world_fail(w, "%s request failed: %s", what, tc_err_name(err));
}

static void request_seal(struct world *w, struct world_node *n, const struct world_group *m) {
    Tercet__Pb__SealRequest req = TERCET__PB__SEAL_REQUEST__INIT;
    struct tc_buf out = {0};
    req.group_id = w->groups[m->right].group_id;
    req.left_group_id = w->groups[m->parent].group_id;
    req.merged_group_id = m->group_id;
    tc_err err = store_seal(n->store, &req, &out);
    check_response(w, "a seal", err);
    tc_buf_deinit(&out);
}

static void request_merge(struct world *w, struct world_node *n, const struct world_group *m) {
    Tercet__Pb__MergeRequest req = TERCET__PB__MERGE_REQUEST__INIT;
    struct tc_buf out = {0};
    req.group_id = w->groups[m->parent].group_id;
    req.right_group_id = w->groups[m->right].group_id;
    req.merged_group_id = m->group_id;
    tc_err err = store_merge(n->store, &req, &out);
    check_response(w, "a merge", err);
    tc_buf_deinit(&out);
}

/* Cut the power in the intermediate states of a merge: the right group is sealed but the merge is
 * not logged, or the merge is logged but no node has built the merged group. */
static void lose_power_between(struct world *w, struct world_node *n) {
    if (w->calm || !w->swarm.faults[FAULT_POWER] || !tc_prng_chance(&w->streams.merges, 1, 3))
        return;
    TC_PROBE("sim: a node loses power between a seal and its merge");
    world_push(w, tc_prng_between(&w->streams.merges, 1, KILL_MS_MAX * WORLD_MS_NS), EVENT_FAULT,
               n->id + 1, 0, NULL);
}

/* In seeds with membership changes, destroy a disk that has both groups right after the seal. Then
 * delay the merge so that the left group has time to replace that member. */
static void lose_disk_between(struct world *w, struct world_group *m) {
    if (w->calm || !w->swarm.reshape || m->hold_ns || !tc_prng_chance(&w->streams.merges, 1, 2))
        return;
    m->hold_ns = w->now_ns;
    const struct world_group *right = &w->groups[m->right];
    uint32_t node = right->nodes[tc_prng_below(&w->streams.merges, right->count)];
    if (!world_lose_disk(w, &w->nodes[node]))
        return;
    TC_PROBE("sim: a disk is lost between a seal and its merge");
    m->hold_ns = w->now_ns + tc_prng_between(&w->streams.merges, 2000, HOLD_MS_MAX) * WORLD_MS_NS;
}

static void advance_merge(struct world *w, struct world_node *n, struct world_group *m) {
    struct merge_states right = states_at(n, w->groups[m->right].group_id);
    struct merge_states left = states_at(n, w->groups[m->parent].group_id);
    if (right.seal == TERCET__PB__SEAL_STATE__SEAL_DONE)
        lose_disk_between(w, m);
    if (n->store == NULL) /* this node's disk was destroyed */
        return;
    world_node_set_clock(n);
    if (right.seal != TERCET__PB__SEAL_STATE__SEAL_DONE)
        request_seal(w, n, m);
    else if (w->calm || w->now_ns >= m->hold_ns)
        request_merge(w, n, m);
    world_node_pump(n);
    struct merge_states right_now = states_at(n, w->groups[m->right].group_id);
    struct merge_states left_now = states_at(n, w->groups[m->parent].group_id);
    if (right.seal != right_now.seal || left.merge != left_now.merge)
        lose_power_between(w, n);
    if (left_now.merge >= TERCET__PB__MERGE_STATE__MERGE_MADE && !w->groups[m->parent].superseded) {
        w->groups[m->parent].superseded = w->groups[m->right].superseded = true;
        w->merge_count++;
    }
}

void world_merge_next(struct world *w, uint32_t merged) {
    struct world_group *m = &w->groups[merged];
    const struct world_group *where = w->swarm.reshape ? &w->groups[m->parent] : m;
    struct world_node *n = &w->nodes[where->nodes[tc_prng_below(&w->streams.merges, where->count)]];
    if (n->store && n->paused_until_ns <= w->now_ns)
        advance_merge(w, n, m);
    if (w->swarm.reshape && tc_prng_chance(&w->streams.merges, 1, ALIGN_EVERY))
        world_align(w, m);
    if (!world_merge_settled(w, m->parent) || !world_merge_settled(w, m->right))
        world_push(w, RETRY_MS * (uint64_t)WORLD_MS_NS, EVENT_MERGE, merged, 0, NULL);
}
