/* The first leader of a child uses its first ballot without an election. This file cuts the power
 * at that point and checks that no later process uses that ballot again. */
#include "base/assert.h"
#include "base/probe.h"
#include "core/paxos/paxos.h"
#include "sim/store/node/messages.h"

#include <stdlib.h>

enum {
    KILL_MS_MAX = 400,
};

/* Stall the leader's disk and then cut its power, just as it sends a new child's first entries. The
 * followers then have entries that are not durable on the leader. */
static void lose_power(struct world *w, struct world_node *n) {
    if (!w->split_watch || w->calm || !w->swarm.faults[FAULT_POWER])
        return;
    w->split_watch = false;
    TC_PROBE("sim: a leader loses power just after starting a child");
    uint64_t lives_ns = tc_prng_between(&w->streams.splits, 1, KILL_MS_MAX * WORLD_MS_NS);
    n->slow_until_ns = w->now_ns + lives_ns;
    world_push(w, lives_ns, EVENT_FAULT, n->id + 1, 0, NULL);
}

/* Only the process that created the child may lead with the first ballot. A restarted process may
 * have forgotten which indexes it already assigned. Chain hashes would keep the logs consistent and
 * so hide the bug, which is why it is checked here. */
static void check_owner(struct world *w, const struct world_node *n, uint64_t group_id) {
    const uint64_t *known = tc_map_get(&w->first_owners, tc_map_u64_key(&group_id));
    if (known == NULL) {
        uint64_t *life = malloc(sizeof *life);
        TC_ASSERT(life != NULL);
        *life = n->life;
        (void)tc_map_put(&w->first_owners, tc_map_u64_key(&group_id), life);
    } else if (*known != n->life) {
        world_fail(w, "the first ballot of group %lu was used again after node %u restarted",
                   (unsigned long)group_id, n->id);
    }
}

void world_first_ballot(struct world *w, struct world_node *n, const struct store_effect *e) {
    if (w->split_count == 0 && !w->split_watch)
        return;
    struct world_message *messages;
    size_t count = world_decode_messages(e, &messages);
    for (size_t i = 0; i < count; i++) {
        if (messages[i].type != PAXOS_ACCEPT || paxos_ballot_round(messages[i].ballot) != 1 ||
            w->groups[world_group_of(w, messages[i].group_id)].epoch <= 1)
            continue;
        lose_power(w, n);
        check_owner(w, n, messages[i].group_id);
    }
    free(messages);
}

void world_first_ballot_deinit(struct world *w) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&w->first_owners, &at, &key, &value))
        free(value);
    tc_map_deinit(&w->first_owners);
}
