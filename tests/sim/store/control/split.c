/* Splits under load. The simulator repeats each split request until the split has finished. Clients
 * find the children through the hints in responses. */
#include "sim/store/world.h"

#include "core/paxos/paxos.h"

enum {
    SYSTEM_GID = 1, /* the system group is never split */
    RETRY_MS = 30,
};

static bool holds_key(const struct world *w, uint32_t group, uint32_t root, uint32_t key) {
    const struct world_group *g = &w->groups[group];
    return g->root == root && key >= g->from && key < g->to;
}

uint32_t world_split_leaf(const struct world *w, uint32_t root, uint32_t key) {
    uint32_t at = root;
    while (w->groups[at].superseded) {
        const struct world_group *g = &w->groups[at];
        at = g->merged ? g->merged : g->children[key < g->split_key ? 0 : 1];
    }
    return at;
}

uint64_t world_split_reported(const struct world *w, uint32_t root, uint32_t key) {
    uint64_t reported = 0;
    for (uint32_t i = 0; i < w->group_count; i++)
        if (holds_key(w, i, root, key) && w->groups[i].reported > reported)
            reported = w->groups[i].reported;
    return reported;
}

uint64_t world_split_reported_at(const struct world *w, uint32_t root, uint32_t key,
                                 uint64_t at_ns) {
    uint64_t reported = 0;
    for (uint32_t i = 0; i < w->group_count; i++) {
        uint64_t here =
            holds_key(w, i, root, key) ? world_oracle_reported(&w->groups[i], at_ns) : 0;
        reported = here > reported ? here : reported;
    }
    return reported;
}

uint32_t world_split_seen(struct world *w, uint32_t root, uint64_t group_id) {
    for (uint32_t i = 0; i < w->group_count; i++) {
        if (w->groups[i].group_id != group_id || w->groups[i].root != root)
            continue;
        if (w->groups[i].parent != i)
            w->groups[w->groups[i].parent].superseded = true;
        if (w->groups[i].right)
            w->groups[w->groups[i].right].superseded = true;
        return i;
    }
    return WORLD_GROUPS_MAX;
}

static Tercet__Pb__SplitState state_at(struct world_node *n, uint64_t group_id) {
    Tercet__Pb__NodeInfoReply *info = world_node_info(n);
    Tercet__Pb__SplitState state = TERCET__PB__SPLIT_STATE__SPLIT_NONE;
    for (size_t i = 0; info && i < info->n_replicas; i++)
        if (info->replicas[i]->partition->group_id == group_id && info->replicas[i]->split)
            state = info->replicas[i]->split->state;
    if (info)
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return state;
}

bool world_split_settled(struct world *w, uint32_t group) {
    const struct world_group *g = &w->groups[group];
    if (w->swarm.reshape) /* disks may be lost; the children are checked separately */
        return g->superseded;
    for (uint32_t i = 0; i < g->count; i++) {
        struct world_node *n = &w->nodes[g->nodes[i]];
        if (!world_replica_excused(n, g->group_id) &&
            state_at(n, g->group_id) != TERCET__PB__SPLIT_STATE__SPLIT_DONE)
            return false;
    }
    return true;
}

/* ---- requests */

static bool can_split(const struct world *w, uint32_t group) {
    const struct world_group *g = &w->groups[group];
    return world_group_is_leaf(w, group) && g->to - g->from >= 2 && g->group_id != SYSTEM_GID;
}

/* Draw any group. In seeds with merges, take the first one from there on that can be split. */
static uint32_t draw_parent(struct world *w) {
    uint32_t first = (uint32_t)tc_prng_below(&w->streams.splits, w->group_count);
    for (uint32_t i = 0; w->swarm.merging && i < w->group_count; i++)
        if (can_split(w, (first + i) % w->group_count))
            return (first + i) % w->group_count;
    return first;
}

static void draw_split_or_merge(struct world *w) {
    uint32_t parent = draw_parent(w);
    struct world_group *g = &w->groups[parent];
    uint64_t pause_ns = 1 + tc_prng_below(&w->streams.splits, 2 * w->swarm.split_every_ns);
    if (w->calm || w->swarm.splits + w->swarm.merges == 0)
        return;
    world_push(w, pause_ns, EVENT_SPLIT, UINT32_MAX, 0, NULL);
    if (w->swarm.merges && tc_prng_chance(&w->streams.splits, 1, 2)) {
        world_merge_draw(w);
        return;
    }
    if (w->swarm.splits == 0 || !can_split(w, parent))
        return;
    uint32_t key = (uint32_t)tc_prng_between(&w->streams.splits, g->from + 1, g->to - 1);
    if (!world_groups_reserve(w, parent, key))
        return;
    w->swarm.splits--;
    world_trace(w, "split of group %lu before k%u is requested", (unsigned long)g->group_id, key);
    world_push(w, 1, EVENT_SPLIT, parent, 0, NULL);
    for (int side = 0; side < 2; side++)
        world_push(w, 2000 * (uint64_t)WORLD_MS_NS, EVENT_SCRUB, g->children[side], 0, NULL);
}

static tc_err request_split(struct world *w, struct world_node *n, const struct world_group *g) {
    Tercet__Pb__SplitRequest req = TERCET__PB__SPLIT_REQUEST__INIT;
    const struct tc_buf *key = &g->keys[g->split_key];
    struct tc_buf out = {0};
    req.group_id = g->group_id;
    req.key = (ProtobufCBinaryData){.len = key->len, .data = key->data};
    req.left_group_id = w->groups[g->children[0]].group_id;
    req.right_group_id = w->groups[g->children[1]].group_id;
    world_node_set_clock(n);
    tc_err err = store_split(n->store, &req, &out);
    world_node_pump(n);
    tc_buf_deinit(&out);
    return err;
}

void world_split_next(struct world *w, uint32_t parent) {
    if (parent == UINT32_MAX) {
        draw_split_or_merge(w);
        return;
    }
    struct world_group *g = &w->groups[parent];
    struct world_node *n = &w->nodes[g->nodes[tc_prng_below(&w->streams.splits, g->count)]];
    Tercet__Pb__SplitState before = state_at(n, g->group_id);
    if (before == TERCET__PB__SPLIT_STATE__SPLIT_NONE)
        w->split_watch = tc_prng_chance(&w->streams.splits, 1, 2);
    if (n->store && n->paused_until_ns <= w->now_ns)
        TC_IGNORE(request_split(w, n, g));
    if (!g->superseded && state_at(n, g->group_id) >= TERCET__PB__SPLIT_STATE__SPLIT_MADE) {
        g->superseded = true;
        w->split_count++;
    }
    if (!world_split_settled(w, parent))
        world_push(w, RETRY_MS * (uint64_t)WORLD_MS_NS, EVENT_SPLIT, parent, 0, NULL);
}
