/* What a replica admits, and what it tells of its load (request/load.h). Each rule holds, and does
 * not with the deliberate fault that breaks it. */
#include "cluster.h"

#include "base/mutant.h"
#include "core/heat/heat.h"

enum {
    UNITS = 20, /* of reads that a partition gives */
    SAVED_S = 300,
    TICKS = 4, /* a second */
    KEYS = 1000,
};

static struct cluster cluster;
static int leader;
static Tercet__Pb__NodeInfoReply *info;

static bool get(int node, int key) {
    const struct op op = {
        .op = TERCET__PB__ITEM_OP__ITEM_GET, .key = key, .consistent = node == leader};
    return cluster_do(&cluster, node, &op) == TC_OK;
}

/* Reads a second: of any keys, and right behind them of one key. What the replica tells then. */
static const Tercet__Pb__ReplicaInfo *ask(int node, int seconds, int of_any, int of_one) {
    for (int tick = 0; tick < seconds * TICKS; tick++) {
        for (int i = 0; i < (of_any + of_one) / TICKS; i++)
            (void)get(node, i < of_any / TICKS ? (int)tc_prng_below(&cluster.prng, KEYS) : KEYS);
        cluster_run(&cluster, 1000 / TICKS);
    }
    if (info)
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
    info = cluster_info(&cluster, node);
    assert_int_equal(info->n_replicas, 1);
    return info->replicas[0];
}

static int use_reserve(void) {
    int served = 0;
    while (get(leader, served))
        served++;
    return served;
}

/* ---- rules: true if it holds */

static bool reserve_is_bounded(void) {
    cluster_run(&cluster, 10000);
    return use_reserve() / UNITS == SAVED_S;
}

/* The others have taken all tokens whenever it is asked for. */
static bool throttled_key_is_hot(void) {
    (void)use_reserve();
    return ask(leader, 90, UNITS, 9 * UNITS)->split_kind == HEAT_ITEM + 1;
}

static bool refusals_are_load(void) {
    (void)use_reserve();
    uint32_t load = ask(leader, 60, 3 * UNITS, 0)->load_permille;
    return load > 2800 && load < 3200;
}

static bool room_is_asked_for(void) {
    assert_int_equal(ask(leader, 90, UNITS * 2 / 5, 0)->room_key.len, 0);
    assert_int_equal(ask(leader, 50, UNITS * 3 / 5, 0)->room_key.len, 0);
    const Tercet__Pb__ReplicaInfo *r = ask(leader, 30, UNITS * 3 / 5, 0);
    return r->room_key.len > 0 && r->split_kind == 0;
}

static bool follower_tells_of_its_reads(void) {
    const Tercet__Pb__ReplicaInfo *r = ask((leader + 1) % NODES, 30, 4 * UNITS, 0);
    return r->split_kind == HEAT_SPLITS + 1 && r->warm_ago_ms > 0;
}

/* Or an on-demand table would be split for one item. */
static bool want_of_reserve_is_told_with_its_cause(void) {
    if (ask(leader, 8, 0, 10 * UNITS)->over_rate)
        return false;
    const Tercet__Pb__ReplicaInfo *r = ask(leader, 8, 0, 10 * UNITS);
    return r->over_rate && r->split_kind == HEAT_ITEM + 1;
}

static bool new_leader_reports_its_load(void) {
    assert_in_range(ask(leader, 3, UNITS * 2 / 5, 0)->steady_permille, 300, 450);
    assert_in_range(ask(leader, 60, UNITS * 2 / 5, 0)->steady_permille, 360, 420);
    return ask(leader, 3, UNITS, 0)->steady_permille < 450; /* later, a burst hardly counts */
}

/* Each sample moves the average by less than one permille. */
static bool light_load_is_reported(void) {
    cluster_run(&cluster, 60000);
    for (int second = 0; second < 180; second++) {
        (void)get(leader, second);
        cluster_run(&cluster, 1000);
    }
    return ask(leader, 0, 0, 0)->steady_permille >= 1000 / UNITS * 9 / 10;
}

static const struct rule {
    const char *mutant; /* NULL if the rule has none */
    bool (*holds)(void);
} rules[] = {
    {"unbounded-burst-reserve", reserve_is_bounded},
    {"throttled-not-sampled", throttled_key_is_hot},
    {"throttled-not-counted", refusals_are_load},
    {"no-early-capacity-request", room_is_asked_for},
    {NULL, follower_tells_of_its_reads},
    {NULL, want_of_reserve_is_told_with_its_cause},
    {NULL, new_leader_reports_its_load},
    {NULL, light_load_is_reported},
};

static bool try_rule(const struct rule *rule, const char *mutant) {
    struct store_options options = store_options_default();
    options.archive_required = false;
    options.read_units = UNITS;
    tc_mutant = mutant;
    cluster_init(&cluster, 9, &options);
    cluster_create_group(&cluster);
    leader = cluster_wait_leader(&cluster);
    bool holds = rule->holds();
    cluster_deinit(&cluster);
    return holds;
}

static void each_rule_holds_but_with_its_fault(void **state) {
    (void)state;
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        if (!try_rule(&rules[i], NULL))
            fail_msg("rule %zu does not hold", i + 1);
        if (rules[i].mutant && try_rule(&rules[i], rules[i].mutant))
            fail_msg("mutant %s is not noticed", rules[i].mutant);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_rule_holds_but_with_its_fault)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
