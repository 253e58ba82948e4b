#include "sim/store/faults/missing_replica.h"

#include "base/probe.h"
#include "proto/bytes.h"
#include "sim/store/world.h"

enum {
    LATE_MS_MAX = 20000,
};

static uint64_t draw_below(struct world *w, uint64_t bound) {
    return tc_prng_below(&w->streams.missing_replica, bound);
}

void world_missing_replica_draw(struct world *w) {
    if (!w->swarm.missing_replica)
        return;
    w->missing_replica.group = (uint32_t)draw_below(w, w->root_count);
    w->missing_replica.member = (uint32_t)draw_below(w, 3);
    if (draw_below(w, 2))
        world_push(w, draw_below(w, LATE_MS_MAX) * WORLD_MS_NS, EVENT_LATE_CREATE, 0, 0, NULL);
}

bool world_replica_is_missing(const struct world *w, uint32_t group, uint32_t member) {
    return w->swarm.missing_replica && group == w->missing_replica.group &&
           member == w->missing_replica.member;
}

void world_missing_replica_late(struct world *w) {
    const struct world_group *g = &w->groups[w->missing_replica.group];
    Tercet__Pb__CreateReplicaRequest *req = tercet__pb__create_replica_request__unpack(
        NULL, w->missing_replica.request.len, w->missing_replica.request.data);
    struct world_node *n = NULL;
    for (uint32_t i = 0; req && i < w->swarm.nodes; i++)
        if (memcmp(w->nodes[i].uuid,
                   req->partition->members[w->missing_replica.member]->store_uuid.data,
                   STORE_UUID_BYTES) == 0)
            n = &w->nodes[i];
    if (n && n->store && n->paused_until_ns <= w->now_ns) {
        world_node_set_clock(n);
        tc_err err = store_create_replica(n->store, req);
        TC_PROBE("sim: a replica is requested long after its group was created");
        world_trace(w, "%u  replica %u of group %lu, late: %s", n->id, req->replica_id,
                    (unsigned long)g->group_id, tc_err_name(err));
        world_node_pump(n);
    }
    if (req)
        tercet__pb__create_replica_request__free_unpacked(req, NULL);
}
