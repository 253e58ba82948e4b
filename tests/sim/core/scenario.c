#include "sim/core/scenario.h"

#include <string.h>

/* Replacements need spare stores and cannot be combined with sibling groups. */
static void enable_replacements(struct sim_swarm *s) {
    s->replaces = true;
    s->siblings = 0;
    if (s->nodes == s->members)
        s->nodes += 2;
}

/* Clients that are always busy make it likely that a short window of error is observed. */
static void keep_clients_busy(struct sim_swarm *s) {
    s->think_max_ns = s->paxos.lease_ns / 20;
}

static void adjust_for_leases(struct sim_swarm *s) {
    s->leader_targeted = s->pauses = s->partitions = s->grudges = true;
    s->crashes = s->kills_new_leaders = s->long_deaths = s->lost_disks = s->loses_quorum = false;
    s->net.drop_ppm = 0;
    s->net.delay_max_ns = s->net.delay_min_ns + SIM_MS / 2;
    s->sync_max_ns = s->sync_min_ns + SIM_MS / 5;
    s->clients = SIM_CLIENTS_MAX;
    keep_clients_busy(s);
}

static void adjust_for_elections(struct sim_swarm *s) {
    s->leader_targeted = s->crashes = s->partitions = s->resigns = s->kills_new_leaders = true;
    s->trims = true;
    s->fault_every_ns = s->paxos.lease_ns / 2;
    keep_clients_busy(s);
}

/* Followers need several messages to catch up, and have long tails that were never chosen. */
static void adjust_for_catch_up(struct sim_swarm *s) {
    adjust_for_elections(s);
    s->paxos.batch_count_max = 1;
    s->paxos.window_count_max = 4;
    s->clients = SIM_CLIENTS_MAX;
    s->trims = false;
}

static void adjust_for_repair(struct sim_swarm *s) {
    s->rot = s->trims = s->crashes = s->kills_new_leaders = s->long_deaths = true;
    enable_replacements(s);
    keep_clients_busy(s);
}

static void adjust_for_membership(struct sim_swarm *s) {
    s->moves = s->lost_disks = s->long_deaths = s->resigns = s->trims = true;
    enable_replacements(s);
}

static void adjust_for_lost_quorum(struct sim_swarm *s) {
    s->loses_quorum = s->trims = true;
    s->siblings = 0;
    s->safety_ns = 10 * s->paxos.lease_ns;
    keep_clients_busy(s);
}

const struct sim_scenario sim_scenarios[] = {
    {"leases", "leaders are paused and isolated while clients read", adjust_for_leases},
    {"elections", "leaders change often, with logs that differ", adjust_for_elections},
    {"catch-up", "the same, and followers catch up one entry at a time", adjust_for_catch_up},
    {"repair", "entries rot while logs are trimmed and members are replaced", adjust_for_repair},
    {"membership", "members move, lose their disks and resign", adjust_for_membership},
    {"lost-quorum", "a quorum is lost permanently and the group is recovered",
     adjust_for_lost_quorum},
    {NULL, NULL, NULL},
};

const struct sim_scenario *sim_scenario_find(const char *name) {
    for (const struct sim_scenario *s = sim_scenarios; s->name; s++)
        if (strcmp(s->name, name) == 0)
            return s;
    return NULL;
}

struct sim_result sim_scenario_run(const struct sim_scenario *scenario, uint64_t seed,
                                   void (*trace)(void *user, const char *line), void *user) {
    struct sim_swarm swarm = sim_swarm_draw(seed);
    if (scenario)
        scenario->adjust(&swarm);
    return sim_run_swarm(seed, &swarm, NULL, trace, user);
}
