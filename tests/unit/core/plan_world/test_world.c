/* Randomized test of plan_heal. Nodes fail, return, lose their disks and are drained. Leaders
 * execute actions slowly and forget unfinished ones when leadership changes. Every plan must follow
 * the rules, and once the faults stop, the cluster must become fully replicated. Each seed is one
 * run. */
#include "base/prng.h"
#include "core/plan/heal.h"
#include "core/plan/plan_private.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

enum {
    NODES = 8, /* three in zone a, three in b, two in c */
    GROUPS = 24,
    ROUND_MS = 1000,
    FAULT_ROUNDS = 200,
    CALM_ROUNDS = 600,
    SEEDS = 200,
};

struct member {
    uint32_t replica_id;
    uint32_t node;
    uint32_t store; /* generation of the node's disk when the replica was created */
    bool log;
};

/* A change that a leader is executing. A leader change cancels it until the new member has
 * joined. */
struct job {
    enum {
        IDLE,
        JOINING,
        COPYING
    } state;
    uint32_t rounds;
    uint32_t remove_replica_id;
    uint32_t node;
    uint32_t replica_id;
};

struct group {
    struct member members[3];
    uint32_t leader; /* index of members */
    uint32_t next_replica_id;
    uint64_t epoch;
    struct job job;
};

struct node {
    bool alive;
    bool draining;
    uint32_t store;
    uint64_t silent_ms;
};

struct world {
    struct tc_prng prng;
    struct node nodes[NODES];
    struct group groups[GROUPS];
    struct plan_order order;
    bool ordered;
};

static const char *const node_names[NODES] = {"a1", "a2", "a3", "b1", "b2", "b3", "c1", "c2"};
static const char zone_of[NODES + 1] = "aaabbbcc";
static const struct plan_pace pace = {.changes_max = 6, .changes_per_node_max = 2};

static struct world w;
static struct plan_node plan_nodes[NODES];
static struct plan_group plan_groups[GROUPS];
static struct plan_out out;
static uint8_t stores[NODES][2];

static bool answers(const struct member *m) {
    return w.nodes[m->node].alive && w.nodes[m->node].store == m->store;
}

static bool led(const struct group *g) {
    const struct member *m = &g->members[g->leader];
    uint32_t count = 0;
    for (uint32_t i = 0; i < 3; i++)
        count += answers(&g->members[i]);
    return answers(m) && !m->log && count >= 2;
}

/* ---- the snapshot */

static void show_group(const struct group *g, uint32_t i, struct plan_group *p) {
    *p = (struct plan_group){.group_id = 101 + i,
                             .table_id = 100,
                             .epoch = g->epoch,
                             .member_count = 3,
                             .leader_replica_id = g->members[g->leader].replica_id,
                             .leader_node = g->members[g->leader].node,
                             .changing = g->job.state != IDLE,
                             .change_node = g->job.state != IDLE ? g->job.node : PLAN_NODE_NONE};
    for (uint32_t m = 0; m < 3; m++) {
        const struct member *x = &g->members[m];
        p->members[m] = (struct plan_member){
            .replica_id = x->replica_id,
            .node_index = x->node,
            .node = plan_nodes[x->node].name,
            .zone = plan_nodes[x->node].zone,
            .log = x->log,
            .lost = w.nodes[x->node].alive && w.nodes[x->node].store != x->store,
            .silent_ms = answers(x) ? 0 : w.nodes[x->node].silent_ms};
    }
}

static struct plan_snapshot show(void) {
    struct plan_snapshot s = {.nodes = plan_nodes,
                              .node_count = NODES,
                              .tables_read = true,
                              .next_id = 300,
                              .groups = plan_groups,
                              .pace = pace,
                              .orders = &w.order,
                              .order_count = w.ordered};
    static struct plan_partition records[GROUPS];
    for (uint32_t i = 0; i < NODES; i++) {
        stores[i][0] = (uint8_t)i;
        stores[i][1] = (uint8_t)w.nodes[i].store;
        plan_nodes[i] = (struct plan_node){.name = tc_slice_str(node_names[i]),
                                           .zone = tc_slice(&zone_of[i], 1),
                                           .store = tc_slice(stores[i], 2),
                                           .alive = w.nodes[i].alive,
                                           .draining = w.nodes[i].draining};
    }
    for (uint32_t i = 0; i < GROUPS; i++) {
        records[i] =
            (struct plan_partition){.group_id = 101 + i, .table_id = 100, .epoch = 1000000};
        for (uint32_t m = 0; m < 3; m++)
            plan_nodes[w.groups[i].members[m].node].replica_count++;
        if (led(&w.groups[i]))
            show_group(&w.groups[i], i, &plan_groups[s.group_count++]);
    }
    s.partitions = records;
    s.partition_count = GROUPS;
    return s;
}

/* ---- an independent check of the rules */

static uint32_t living_zones(void) {
    uint32_t seen = 0;
    for (uint32_t i = 0; i < NODES; i++)
        if (w.nodes[i].alive && !w.nodes[i].draining)
            seen |= 1u << (zone_of[i] - 'a');
    return (seen & 1) + (seen >> 1 & 1) + (seen >> 2 & 1);
}

static void check_change(const struct group *g, const struct plan_action *a) {
    const struct member *removed = NULL;
    uint32_t other_silent = 0;
    assert_int_equal(g->job.state, IDLE);
    assert_int_not_equal(a->replica_id, g->members[g->leader].replica_id);
    assert_true(w.nodes[a->node_index].alive && !w.nodes[a->node_index].draining);
    for (uint32_t i = 0; i < 3; i++) {
        const struct member *m = &g->members[i];
        if (m->replica_id == a->replica_id) {
            removed = m;
            continue;
        }
        /* A failed member counts only once the planner can know about it. */
        other_silent += !answers(m) &&
                        (w.nodes[m->node].alive || w.nodes[m->node].silent_ms >= PLAN_SUSPECT_MS);
        assert_int_not_equal(m->node, a->node_index);
        if (living_zones() >= 3)
            assert_int_not_equal(zone_of[m->node], zone_of[a->node_index]);
    }
    assert_non_null(removed);
    if (answers(removed)) /* a live member is removed only if all three are live */
        assert_int_equal(other_silent, 0);
}

static void check_plan(void) {
    uint32_t changes = 0, incoming[NODES] = {0}, planned = 0;
    bool touched[GROUPS] = {false};
    for (uint32_t i = 0; i < GROUPS; i++)
        if (led(&w.groups[i]) && w.groups[i].job.state != IDLE) {
            changes++;
            incoming[w.groups[i].job.node]++;
        }
    for (uint32_t i = 0; i < out.count; i++) {
        const struct plan_action *a = &out.actions[i];
        if (a->type == PLAN_DROP_ORDER)
            continue;
        const struct group *g = &w.groups[a->group_id - 101];
        assert_false(touched[a->group_id - 101]);
        touched[a->group_id - 101] = true;
        if (a->type == PLAN_TRANSFER)
            continue;
        planned++;
        if (a->type == PLAN_CHANGE_REPLICA)
            check_change(g, a);
        for (uint32_t m = 0; m < 3; m++)
            if (a->type == PLAN_HEAL_REPLICA && g->members[m].replica_id == a->replica_id)
                incoming[g->members[m].node]++;
        incoming[a->node_index] += a->type == PLAN_CHANGE_REPLICA;
    }
    if (planned)
        assert_true(changes + planned <= pace.changes_max);
    for (uint32_t i = 0; planned && i < NODES; i++)
        assert_true(incoming[i] <= pace.changes_per_node_max);
}

/* ---- what leaders do */

static void take(const struct plan_action *a) {
    if (a->type == PLAN_DROP_ORDER) {
        w.ordered = false;
        return;
    }
    struct group *g = &w.groups[a->group_id - 101];
    if (tc_prng_chance(&w.prng, 1, 10)) /* the request is lost */
        return;
    for (uint32_t m = 0; m < 3; m++)
        if (a->type == PLAN_TRANSFER && g->members[m].replica_id == a->replica_id &&
            answers(&g->members[m]))
            g->leader = m;
    uint32_t rounds = 1 + (uint32_t)tc_prng_below(&w.prng, 4);
    if (a->type == PLAN_CHANGE_REPLICA)
        g->job = (struct job){JOINING, rounds, a->replica_id, a->node_index, g->next_replica_id++};
    for (uint32_t m = 0; m < 3; m++)
        if (a->type == PLAN_HEAL_REPLICA && g->members[m].replica_id == a->replica_id)
            g->job = (struct job){COPYING, rounds, 0, g->members[m].node, a->replica_id};
}

static void join(struct group *g) {
    for (uint32_t m = 0; m < 3; m++)
        if (g->members[m].replica_id == g->job.remove_replica_id) {
            g->members[m] =
                (struct member){g->job.replica_id, g->job.node, w.nodes[g->job.node].store, true};
            g->epoch++;
        }
    g->job.state = COPYING;
    g->job.rounds = 2;
}

static void work(struct group *g) {
    if (!led(g)) {
        if (g->job.state == IDLE || g->job.rounds)
            g->job = (struct job){0};
        for (uint32_t m = 0; m < 3; m++) /* elect a leader if any member can lead */
            if (answers(&g->members[m]) && !g->members[m].log)
                g->leader = m;
        return;
    }
    if (g->job.state == IDLE || g->job.rounds-- > 0)
        return;
    if (!w.nodes[g->job.node].alive) {
        g->job = (struct job){0};
        return;
    }
    if (g->job.state == JOINING) {
        join(g);
        return;
    }
    for (uint32_t m = 0; m < 3; m++)
        if (g->members[m].replica_id == g->job.replica_id)
            g->members[m].log = !answers(&g->members[m]);
    g->job = (struct job){0};
}

/* ---- faults */

/* A disk may be lost only if every group keeps a majority and a B-tree. The planner cannot repair
 * anything worse. */
static bool may_lose(uint32_t node) {
    for (uint32_t i = 0; i < GROUPS; i++) {
        uint32_t left = 0, trees = 0;
        bool has = false;
        for (uint32_t m = 0; m < 3; m++) {
            const struct member *x = &w.groups[i].members[m];
            bool stays = x->node != node && x->store == w.nodes[x->node].store;
            has |= x->node == node;
            left += stays;
            trees += stays && !x->log;
        }
        if (has && (left < 2 || trees < 1))
            return false;
    }
    return true;
}

static void fault(void) {
    uint32_t n = (uint32_t)tc_prng_below(&w.prng, NODES), down = 0, drained = 0;
    for (uint32_t i = 0; i < NODES; i++) {
        down += !w.nodes[i].alive;
        drained += w.nodes[i].draining;
    }
    switch (tc_prng_below(&w.prng, 6)) {
    case 0:
        if (down < 2)
            w.nodes[n].alive = false;
        break;
    case 1:
    case 2:
        w.nodes[n].alive = true;
        break;
    case 3:
        if (!w.nodes[n].alive && may_lose(n)) {
            w.nodes[n].store++;
            w.nodes[n].alive = true;
        }
        break;
    case 4:
        w.nodes[n].draining = !w.nodes[n].draining && drained == 0;
        break;
    default:
        w.order = (struct plan_order){101 + tc_prng_below(&w.prng, GROUPS), n,
                                      (uint32_t)tc_prng_below(&w.prng, NODES), /* recent= */ false,
                                      /* optional= */ false};
        w.ordered = true;
    }
}

static void round_once(void) {
    for (uint32_t i = 0; i < NODES; i++)
        w.nodes[i].silent_ms = w.nodes[i].alive ? 0 : w.nodes[i].silent_ms + ROUND_MS;
    for (uint32_t i = 0; i < GROUPS; i++)
        work(&w.groups[i]);
    struct plan_snapshot s = show();
    plan_step(&s, &out);
    check_plan();
    for (uint32_t i = 0; i < out.count; i++)
        take(&out.actions[i]);
}

static void check_whole(void) {
    uint32_t leads[NODES] = {0};
    for (uint32_t i = 0; i < GROUPS; i++) {
        const struct group *g = &w.groups[i];
        uint32_t zones = 0;
        for (uint32_t m = 0; m < 3; m++) {
            assert_true(answers(&g->members[m]) && !g->members[m].log);
            assert_false(w.nodes[g->members[m].node].draining);
            zones |= 1u << (zone_of[g->members[m].node] - 'a');
        }
        assert_int_equal(zones, 7);
        leads[g->members[g->leader].node]++;
    }
    /* No node that is over 10 % above average leads two more groups than one of its followers'
     * nodes. */
    for (uint32_t i = 0; i < GROUPS; i++)
        for (uint32_t m = 0; m < 3; m++) {
            uint32_t own = leads[w.groups[i].members[w.groups[i].leader].node];
            assert_true(own * NODES * 10 <= GROUPS * 11 ||
                        own < leads[w.groups[i].members[m].node] + 2);
        }
    assert_false(w.ordered);
    assert_int_equal(out.count, 0);
    assert_int_equal(out.unhealthy_count, 0);
    assert_null(out.blocked);
}

static void found(uint64_t seed) {
    w = (struct world){.prng = tc_prng(seed)};
    for (uint32_t i = 0; i < NODES; i++)
        w.nodes[i].alive = true;
    for (uint32_t i = 0; i < GROUPS; i++) {
        const uint32_t at[] = {i % 3, 3 + i % 3, 6 + i % 2};
        w.groups[i] = (struct group){.leader = i % 3, .next_replica_id = 4, .epoch = 1};
        for (uint32_t m = 0; m < 3; m++)
            w.groups[i].members[m] = (struct member){.replica_id = m + 1, .node = at[m]};
    }
}

static void rules_hold_and_the_world_heals(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        found(seed);
        for (uint32_t i = 0; i < FAULT_ROUNDS; i++) {
            if (tc_prng_chance(&w.prng, 1, 8))
                fault();
            round_once();
        }
        uint32_t calm = 0;
        for (uint32_t i = 0; i < NODES; i++)
            w.nodes[i].alive = true;
        /* The operator cancels the conflicting move. */
        if (w.ordered && w.nodes[w.order.to].draining)
            w.ordered = false;
        do
            round_once();
        while (++calm < CALM_ROUNDS && (out.count > 0 || out.changing_count > 0 ||
                                        out.waiting_count > 0 || out.unhealthy_count > 0));
        if (calm == CALM_ROUNDS)
            print_message("seed %llu does not become whole: %s\n", (unsigned long long)seed,
                          out.blocked ? out.blocked : "");
        check_whole();
    }
}

/* The count must not need the catalog, which cannot be read during a full outage. */
static void groups_without_a_leader_are_counted(void **state) {
    (void)state;
    static const struct plan_replica replicas[] = {
        {.node_index = 0, .group_id = 101},
        {.node_index = 1, .group_id = 101},
        {.node_index = 1, .group_id = 102},
        {.node_index = 2, .group_id = 102},
    };
    const struct plan_group led = {.group_id = 101};
    struct plan_snapshot s = {
        .replicas = replicas, .replica_count = 4, .groups = &led, .group_count = 1};
    assert_int_equal(plan__leaderless(&s), 1);
    s.group_count = 0;
    assert_int_equal(plan__leaderless(&s), 2);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(groups_without_a_leader_are_counted),
                                       cmocka_unit_test(rules_hold_and_the_world_heals)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
