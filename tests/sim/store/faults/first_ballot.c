/* The first ballot of a child, which its leader uses without asking anybody: the moment at which
 * power goes, and that no second process ever uses it. */
#include "base/assert.h"
#include "base/probe.h"
#include "core/paxos/paxos.h"
#include "sim/store/node/messages.h"

#include <stdlib.h>

enum {
    KILL_MS_MAX = 400,
};

/* The one moment that only a split has: a child has just begun, its followers are sent the first
 * entries, and its leader's disk stands still until power goes: nothing of it is durable there. */
static void lose_power(struct world *w, struct world_node *n) {
    if (!w->split_watch || w->calm || !w->swarm.faults[FAULT_POWER])
        return;
    w->split_watch = false;
    TC_PROBE("sim: a leader loses power when a child of its has just begun");
    uint64_t lives_ns = tc_prng_between(&w->streams.splits, 1, KILL_MS_MAX * WORLD_MS_NS);
    n->slow_until_ns = w->now_ns + lives_ns;
    world_push(w, lives_ns, EVENT_FAULT, n->id + 1, 0, NULL);
}

/* Only the process that made the child may lead with the ballot that nobody was asked for: a later
 * start may have given its places away and forgotten it. Chain hashes save the logs even so, which
 * would hide the fault. */
static void check_owner(struct world *w, const struct world_node *n, uint64_t group_id) {
    const uint64_t *known = tc_map_get(&w->first_owners, tc_map_u64_key(&group_id));
    if (known == NULL) {
        uint64_t *life = malloc(sizeof *life);
        TC_ASSERT(life != NULL);
        *life = n->life;
        (void)tc_map_put(&w->first_owners, tc_map_u64_key(&group_id), life);
    } else if (*known != n->life) {
        world_fail(w, "group %lu began twice, in two lives of node %u", (unsigned long)group_id,
                   n->id);
    }
}

void world_first_ballot(struct world *w, struct world_node *n, const struct store_effect *e) {
    if (w->split_count == 0 && !w->split_watch)
        return;
    struct world_said *said;
    size_t count = world_said(e, &said);
    for (size_t i = 0; i < count; i++) {
        if (said[i].type != PAXOS_ACCEPT || paxos_ballot_round(said[i].ballot) != 1 ||
            w->groups[world_group_of(w, said[i].group_id)].epoch <= 1)
            continue;
        lose_power(w, n);
        check_owner(w, n, said[i].group_id);
    }
    free(said);
}

void world_first_ballot_deinit(struct world *w) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&w->first_owners, &at, &key, &value))
        free(value);
    tc_map_deinit(&w->first_owners);
}
