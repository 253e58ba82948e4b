/* One memds map and one router's partition cache, connected without a network. */
#include "base/assert.h"
#include "cluster/route/route_private.h"
#include "proto/bytes.h"
#include "world.h"

#include <stdlib.h>

static struct map_time map_now(void) {
    return (struct map_time){world.now_ns, world.now_ns / MS_NS};
}

void routing_start(void) {
    map_init(&world.memds, 2 * (uint64_t)world.group_end, map_now());
    world.router = calloc(1, sizeof *world.router);
    TC_ASSERT(world.router != NULL);
}

void routing_stop(void) {
    route__cache_clear(world.router);
    free(world.router);
}

void routing_push(uint32_t group_id) {
    Tercet__Pb__PushRequest push = TERCET__PB__PUSH_REQUEST__INIT;
    struct map_counts counts = {0};
    struct report report;
    Tercet__Pb__Partition *partition = &report.partition;
    groups_report(group_id, 0, &report);
    push.partitions = &partition;
    push.n_partitions = 1;
    if (map_push(&world.memds, &push, map_now().ms, &counts) != TC_OK || counts.taken != 1)
        world_fail("memds does not take the new route of group %u", group_id);
    world.counts.pushes++;
}

/* Return true if the cache leads to the group's leader. *ret_cached tells whether it has a route.
 */
static bool finds_leader(uint32_t group_id, struct tc_slice key, bool *ret_cached) {
    const struct group *g = &world.groups[group_id];
    struct route_partition *p =
        route__partition_get(world.router, g->table_id, key, /* before= */ false);
    bool right = false;
    *ret_cached = p != NULL;
    if (p == NULL)
        return false;
    for (size_t i = 0; i < p->pb->n_members; i++)
        if (p->pb->members[i]->replica_id == p->pb->leader_replica_id)
            right = p->pb->group_id == group_id &&
                    stores_find(p->pb->members[i]->addr) == g->replicas[g->leader].store;
    route__partition_unref(p);
    return right;
}

/* As in a router, every request refreshes its route from memds. */
void routing_request(uint32_t group_id) {
    const struct group *g = &world.groups[group_id];
    if (g->table_id == 0 || g->leader == NOBODY)
        return;
    uint64_t hash =
        __builtin_bswap64(g->start + 1 + tc_prng_below(&world.prng, g->end - g->start - 1));
    const struct route_lookup asked = {g->table_id, tc_slice(&hash, sizeof hash), false};
    Tercet__Pb__Lookup lookup = TERCET__PB__LOOKUP__INIT;
    bool cached;
    world.counts.requests++;
    world.counts.stale += !finds_leader(group_id, asked.bytes, &cached) && cached;
    lookup.table_id = g->table_id;
    lookup.key = proto_bytes(asked.bytes);
    lookup.has_key = true;
    struct map_found found = map_lookup(&world.memds, &lookup, world.now_ns);
    if (found.err == TC_OK)
        route__partition_learn(world.router, &asked, found.partition);
    if (!finds_leader(group_id, asked.bytes, &cached))
        world_fail("a request does not reach the leader of group %u: %s", group_id,
                   tc_err_name(found.err));
}
