/* After a start, the archive's evidence of a rollback must stop the elections of all groups,
 * whatever the timing. A broken archive may only delay them.
 *
 * Nodes B and C restart while A stays down. An archive that ends beyond both logs of the group
 * WRITTEN_GID is all that they would see of a rollback, so the tests need not copy a disk. */
#include "cluster.h"

enum {
    A,
    B,
    C,
};

enum {
    WRITTEN_GID = 1000,
    FIRST_IDLE_GID = 100,
    LOST_INDEX = 50, /* beyond every log */
    SEEDS = 4,
    MS_NS = 1000000,
    SLOW_OPEN_MS = 2500,
    PROMPT_MS = 1700, /* one lease without promises, and an election */
    HOLD_MS = 2000,
    WATCH_MS = 8000,
};

struct scenario {
    uint32_t idle_groups; /* in addition to GID */
    bool opens_slowly;
    bool starved;
    bool c_lags;         /* C lacks archived entries of GID, which B has */
    uint32_t c_late_ms;  /* C starts so long after B */
    uint32_t replay_ms;  /* from the recovery of the replicas to the first tick */
    uint32_t connect_ms; /* from the first tick until the archiver is connected */
    uint32_t respond_ms; /* the archiver's response time */
    bool queries_fail;
    uint32_t stale_from_ms; /* from then on, even new bundles hide the end; 0: never */
};

struct query {
    uint64_t group_id; /* 0: none is in flight */
    uint64_t due_ms;
    bool sees_end;
};

static struct cluster cluster;
static struct world {
    struct scenario scenario;
    struct query queries[NODES];
    uint64_t now_ms;
    uint64_t written_end; /* where the archive of WRITTEN_GID ends */
    uint64_t other_end;   /* the same for GID */
    bool stalls;
} world;

/* ---- the archiver, which takes one query per node at a time */

/* Another archiver stored the entries of WRITTEN_GID, so the cached end of that group is 0. */
static void respond(struct store *s, const struct query *q) {
    Tercet__Pb__SegmentReply reply = TERCET__PB__SEGMENT_REPLY__INIT;
    const uint64_t group_id = q->group_id;
    if (group_id == WRITTEN_GID && q->sees_end)
        reply.archived = world.written_end;
    if (group_id == GID)
        reply.archived = world.other_end;
    if (world.scenario.queries_fail)
        store_archive_offer_failed(s, group_id);
    else
        store_archived(s, group_id, &reply);
}

static void serve_queries(struct store *s, struct query *q) {
    struct tc_buf offer = {0};
    if (q->group_id == 0 && cluster_next_offer(s, &offer, &q->group_id) == TC_OK) {
        Tercet__Pb__SegmentOffer *o =
            tercet__pb__segment_offer__unpack(NULL, offer.len, offer.data);
        const uint32_t stale_ms = world.scenario.stale_from_ms;
        q->sees_end = o->awaited || (o->guards_election && (!stale_ms || world.now_ms < stale_ms));
        q->due_ms = world.now_ms + world.scenario.respond_ms;
        tercet__pb__segment_offer__free_unpacked(o, NULL);
    }
    tc_buf_deinit(&offer);
    if (q->group_id != 0 && world.now_ms >= q->due_ms) {
        respond(s, q);
        q->group_id = 0;
    }
}

static void run_with_archiver(uint64_t ms) {
    for (; ms > 0; ms--, world.now_ms++) {
        cluster_run(&cluster, 1);
        for (int n = B; n <= C; n++)
            if (cluster.nodes[n].store && world.now_ms >= world.scenario.connect_ms)
                serve_queries(cluster.nodes[n].store, &world.queries[n]);
    }
}

/* ---- the restart */

/* A store draws its first random number when it has read its log and recovers a replica. */
static uint64_t random_after_stall(void *user) {
    if (world.stalls)
        cluster.clock.now_ns += (uint64_t)SLOW_OPEN_MS * MS_NS;
    world.stalls = false;
    return tc_prng_u64(&((struct node *)user)->prng);
}

static void start_node(int n) {
    world.stalls = world.scenario.opens_slowly;
    cluster.nodes[n].env.random = random_after_stall;
    cluster_start(&cluster, n);
    assert_false(world.stalls);
    store_set_backlogged(cluster.nodes[n].store, world.scenario.starved);
}

static void write_without_c(void) {
    const struct op put = {.op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = 1};
    cluster_run(&cluster, 3000);
    assert_true(cluster_do(&cluster, A, &put) == TC_OK || cluster_do(&cluster, B, &put) == TC_OK);
    cluster_run(&cluster, 500);
    Tercet__Pb__NodeInfoReply *info = cluster_info(&cluster, B);
    assert_int_equal(info->replicas[0]->partition->group_id, GID);
    world.other_end = info->replicas[0]->applied;
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
}

static void restart(const struct scenario *scenario, uint64_t seed, uint64_t written_end) {
    struct store_options o = store_options_default();
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    world = (struct world){.scenario = *scenario, .written_end = written_end};
    cluster_init(&cluster, seed, &o);
    cluster_create_group(&cluster);
    cluster_create_group_as(&cluster, WRITTEN_GID);
    for (uint64_t i = 0; i < scenario->idle_groups; i++)
        cluster_create_group_as(&cluster, FIRST_IDLE_GID + i);
    cluster_run(&cluster, 3000);
    cluster_stop(&cluster, C, /* power_loss= */ false);
    if (scenario->c_lags)
        write_without_c();
    cluster_stop(&cluster, A, /* power_loss= */ false);
    cluster_stop(&cluster, B, /* power_loss= */ false);
    start_node(B);
    run_with_archiver(scenario->c_late_ms);
    start_node(C);
    cluster.clock.now_ns += (uint64_t)scenario->replay_ms * MS_NS;
}

static void expect_no_election(struct scenario scenario) {
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        restart(&scenario, seed, LOST_INDEX);
        run_with_archiver(WATCH_MS);
        for (int n = B; n <= C; n++)
            assert_int_equal(store_counters(cluster.nodes[n].store)->elections, 0);
        cluster_deinit(&cluster);
    }
}

static void expect_leaders_within(uint64_t ms, struct scenario scenario) {
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        size_t led_by_b = 0, led_by_c = 0, groups = 0;
        restart(&scenario, seed, /* written_end= */ 0);
        run_with_archiver(ms);
        store_replica_counts(cluster.nodes[B].store, &led_by_b, &groups);
        store_replica_counts(cluster.nodes[C].store, &led_by_c, &groups);
        assert_int_equal(led_by_b + led_by_c, groups);
        cluster_deinit(&cluster);
    }
}

/* ---- after a rollback */

static void no_group_elects(void **state) {
    (void)state;
    expect_no_election((struct scenario){0});
}

static void no_group_elects_after_a_slow_open(void **state) {
    (void)state;
    expect_no_election((struct scenario){.opens_slowly = true, .idle_groups = 3});
}

static void no_group_elects_when_the_peer_starts_late(void **state) {
    (void)state;
    expect_no_election((struct scenario){.c_late_ms = 5000, .idle_groups = 3});
}

static void no_group_elects_on_busy_nodes(void **state) {
    (void)state;
    expect_no_election((struct scenario){.starved = true});
}

static void no_group_elects_among_many(void **state) {
    (void)state;
    expect_no_election((struct scenario){.starved = true, .idle_groups = 30});
}

static void no_group_elects_before_a_slow_archiver_responds(void **state) {
    (void)state;
    expect_no_election((struct scenario){.respond_ms = 900});
}

static void no_group_elects_while_the_archiver_connects(void **state) {
    (void)state;
    expect_no_election((struct scenario){.replay_ms = 2000, .connect_ms = 450});
}

static void a_group_with_one_lagging_member_does_not_elect(void **state) {
    (void)state;
    expect_no_election((struct scenario){.c_lags = true});
}

static void no_group_elects_after_a_change_of_archiver(void **state) {
    (void)state;
    expect_no_election((struct scenario){.stale_from_ms = 3000});
}

/* ---- without a rollback */

static void a_working_archive_delays_no_election(void **state) {
    (void)state;
    expect_leaders_within(PROMPT_MS, (struct scenario){0});
}

static void a_lagging_member_delays_no_election(void **state) {
    (void)state;
    expect_leaders_within(PROMPT_MS, (struct scenario){.c_lags = true});
}

static void an_unreachable_archiver_delays_no_election(void **state) {
    (void)state;
    expect_leaders_within(PROMPT_MS, (struct scenario){.connect_ms = UINT32_MAX});
}

static void a_failing_archiver_delays_no_election(void **state) {
    (void)state;
    expect_leaders_within(PROMPT_MS, (struct scenario){.queries_fail = true});
}

static void a_hanging_archiver_delays_elections_by_two_leases(void **state) {
    (void)state;
    expect_leaders_within(PROMPT_MS + HOLD_MS, (struct scenario){.respond_ms = UINT32_MAX});
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_group_elects),
        cmocka_unit_test(no_group_elects_after_a_slow_open),
        cmocka_unit_test(no_group_elects_when_the_peer_starts_late),
        cmocka_unit_test(no_group_elects_on_busy_nodes),
        cmocka_unit_test(no_group_elects_among_many),
        cmocka_unit_test(no_group_elects_before_a_slow_archiver_responds),
        cmocka_unit_test(no_group_elects_while_the_archiver_connects),
        cmocka_unit_test(a_group_with_one_lagging_member_does_not_elect),
        cmocka_unit_test(no_group_elects_after_a_change_of_archiver),
        cmocka_unit_test(a_working_archive_delays_no_election),
        cmocka_unit_test(a_lagging_member_delays_no_election),
        cmocka_unit_test(an_unreachable_archiver_delays_no_election),
        cmocka_unit_test(a_failing_archiver_delays_no_election),
        cmocka_unit_test(a_hanging_archiver_delays_elections_by_two_leases),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
