/* Two groups can merge only if they are on the same nodes. In seeds with membership changes, this
 * file moves replicas as a merge operation does. Before the seal, the right group moves to the left
 * one, one replica at a time. After the seal the right group's members are fixed, so the left group
 * moves. */
#include "sim/store/world.h"

#include "base/assert.h"
#include "base/probe.h"

#include <stdlib.h>

struct side {
    Tercet__Pb__NodeInfoReply *info;
    Tercet__Pb__ReplicaInfo *r; /* its leader; NULL: none */
    struct world_node *n;
};

static struct side side_of(struct world *w, struct world_group *g) {
    struct side s = {0};
    s.r = world_group_leader(w, g->group_id, &s.info, &s.n);
    if (s.r)
        world_group_learn(w, g, s.r->partition);
    return s;
}

static void side_deinit(struct side *s) {
    if (s->info)
        tercet__pb__node_info_reply__free_unpacked(s->info, NULL);
}

static const uint8_t *store_of(const struct side *s, size_t at) {
    const ProtobufCBinaryData *id = &s->r->partition->members[at]->store_uuid;
    TC_ASSERT(id->len == STORE_UUID_BYTES);
    return id->data;
}

static uint32_t node_of(const struct side *s, size_t at) {
    return world_member_node(s->r->partition->members[at]);
}

/* Compares store UUIDs, because a node that lost its disk no longer has its replicas. */
static bool has_member_on(const struct side *s, const uint8_t store[STORE_UUID_BYTES]) {
    for (size_t i = 0; i < s->r->partition->n_members; i++)
        if (memcmp(store_of(s, i), store, STORE_UUID_BYTES) == 0)
            return true;
    return false;
}

/* Return true if the disk of member k still exists and accepts replicas. */
static bool may_move_to(const struct world *w, const struct side *to, size_t k) {
    const struct world_node *n = &w->nodes[node_of(to, k)];
    return memcmp(n->uuid, store_of(to, k), STORE_UUID_BYTES) == 0 && world_disk_takes_replicas(n);
}

static uint32_t members_in_zone(const struct world *w, const struct side *s, uint32_t node) {
    uint32_t count = 0;
    for (size_t i = 0; i < s->r->partition->n_members; i++)
        count += world_zone(w, node_of(s, i)) == world_zone(w, node);
    return count;
}

/* Move one of two members that share a zone to an unused zone, as autoadmin's planner does. */
static void spread_over_zones(struct world *w, const struct side *s) {
    for (uint32_t i = 0; i < s->r->partition->n_members; i++) {
        if (members_in_zone(w, s, node_of(s, i)) < 2)
            continue;
        for (uint32_t node = 0; node < w->swarm.nodes; node++) {
            if (members_in_zone(w, s, node) > 0 || !world_disk_takes_replicas(&w->nodes[node]))
                continue;
            (void)world_request_move(w, s->n, s->r, i, node);
            return;
        }
    }
}

/* Move one replica of `moves` from a node that `to` does not use to a node that only `to` uses and
 * that accepts replicas. Returns false if there is no such move. A leader rejects a move that puts
 * two members in one zone while another zone is usable. In the calm phase that rejection is final,
 * so the other moves are tried. If all are rejected, `to` itself has two members in one zone. */
static bool move_one_replica(struct world *w, const struct side *moves, const struct side *to) {
    bool rejected = false;
    for (uint32_t i = 0; i < moves->r->partition->n_members; i++) {
        if (has_member_on(to, store_of(moves, i)))
            continue;
        for (uint32_t k = 0; k < to->r->partition->n_members; k++) {
            if (has_member_on(moves, store_of(to, k)) || !may_move_to(w, to, k))
                continue;
            TC_PROBE("sim: a replica moves so that two groups can merge");
            tc_err err = world_request_move(w, moves->n, moves->r, i, node_of(to, k));
            if (err != TC_EINVAL || !w->calm || moves->n->store == NULL)
                return true;
            rejected = true;
        }
    }
    if (rejected && !to->r->seal && to->n->store)
        spread_over_zones(w, to);
    return rejected;
}

/* The left group's leader must be on a node that has a replica of the sealed right group. */
static void move_to_sealed_group(struct world *w, const struct side *left,
                                 const struct side *right) {
    (void)move_one_replica(w, left, right);
    if (has_member_on(right, left->n->uuid))
        return;
    for (uint32_t i = 0; i < left->r->partition->n_members; i++)
        if (has_member_on(right, store_of(left, i))) {
            TC_PROBE("sim: a leadership moves to the node of the sealed neighbor");
            world_request_transfer(w, left->n, left->r, i);
            return;
        }
}

void world_align(struct world *w, struct world_group *merged) {
    struct side left = side_of(w, &w->groups[merged->parent]);
    struct side right = side_of(w, &w->groups[merged->right]);
    bool may = left.r && right.r && left.n->store && right.n->store &&
               left.n->paused_until_ns <= w->now_ns && right.n->paused_until_ns <= w->now_ns;
    if (may && right.r->seal)
        move_to_sealed_group(w, &left, &right);
    else if (may && !move_one_replica(w, &right, &left))
        (void)move_one_replica(w, &left, &right);
    side_deinit(&left);
    side_deinit(&right);
}

bool world_align_pins_members(const struct world_group *g) {
    return g->merged != 0;
}
