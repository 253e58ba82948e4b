/* autoadmin's model, fed by real census feeds. Table number i has the id 100 + 2 i and one group.
 */
#include "autoadmin/model/model_focus.h"
#include "base/prng.h"
#include "proto/bytes.h"
#include "proto/table.pb-c.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum {
    NODES = 5,
    TABLES = 2000,
    LEADER = CENSUS_PRESENT | CENSUS_LEADER,
};

static const char *const addrs[NODES] = {"a", "b", "c", "d", "e"};
static struct census_feed feeds[NODES];
static uint64_t states[NODES][TABLES];
static struct plan_node nodes[NODES];
static struct plan_snapshot s;
static struct model m;

static uint64_t table_id(uint32_t table) {
    return PLAN_FIRST_ID + 2 * (uint64_t)table;
}

static void set_state(uint32_t node, uint32_t table, struct census_state state) {
    census_feed_change(&feeds[node], table_id(table) + 1, table_id(table), states[node][table],
                       census_pack(state));
    states[node][table] = census_pack(state);
}

static void put_message(enum model_kind kind, uint64_t id, uint64_t version,
                        const ProtobufCMessage *message) {
    struct tc_buf data = {0};
    char name[MODEL_NAME_BYTES];
    proto_append(&data, message);
    const struct system_record r = {
        .name = model_id_name(id, name), .version = version, .data = tc_buf_slice(&data)};
    assert_int_equal(model_put(&m, kind, &r), TC_OK);
    tc_buf_deinit(&data);
}

static void put_table(uint32_t table, uint64_t version) {
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    d.table_id = p.table_id = table_id(table);
    d.status = TERCET__PB__TABLE_STATUS__TABLE_ACTIVE;
    p.group_id = d.table_id + 1;
    put_message(MODEL_TABLE, d.table_id, version, &d.base);
    put_message(MODEL_PARTITION, p.group_id, 1, &p.base);
}

/* Return the number of responses that the model has rejected. */
static uint32_t poll_node(uint32_t node) {
    Tercet__Pb__NodeInfoReply reply = TERCET__PB__NODE_INFO_REPLY__INIT, *reports[NODES] = {0};
    Tercet__Pb__CensusPosition position;
    Tercet__Pb__Census census;
    struct tc_buf all = {0};
    census_feed_read(&feeds[node], &m.nodes[node].position, &position, &census);
    for (uint32_t i = 0; census.whole && i < TABLES; i++)
        if (states[node][i])
            census_append(&all, table_id(i) + 1, table_id(i), states[node][i]);
    if (census.whole)
        census_set_entries(&census, tc_buf_slice(&all));
    reply.census = &census;
    reports[node] = &reply;
    uint32_t wrong = model_apply_reports(&m, reports);
    tc_buf_deinit(&all);
    return wrong;
}

/* Run a round, and return how many groups it examines. */
static size_t examine(bool survey, uint64_t now_s) {
    const struct model_focus_request request = {
        .survey = survey, .count_interval_ns = UINT64_MAX, .now_ns = now_s * 1000000000};
    struct model_focus f;
    for (uint32_t i = 0; i < NODES; i++)
        assert_int_equal(poll_node(i), 0);
    model_settle(&m, &s, 1 << 20);
    model_focus_begin(&m, &request, &s, nodes, &f);
    model_focus_rest(&m, &f, nodes, &s.rest);
    size_t count = f.group_count;
    model_focus_end(&f);
    return count;
}

static int setup(void **state) {
    (void)state;
    memset(states, 0, sizeof states);
    model_init(&m);
    model_set_nodes(&m, addrs, NODES);
    for (uint32_t i = 0; i < NODES; i++) {
        feeds[i] = (struct census_feed){.id = 1};
        nodes[i] = (struct plan_node){.zone = tc_slice_str(addrs[i]), .alive = true};
    }
    s = (struct plan_snapshot){
        .nodes = nodes, .node_count = NODES, .tables_read = true, .pace.changes_max = 8};
    for (uint32_t i = 0; i < TABLES; i++) {
        put_table(i, 1);
        for (uint32_t k = 0; k < PLAN_REPLICAS_PER_GROUP; k++)
            set_state((i + k) % NODES, i,
                      (struct census_state){.flags = k ? CENSUS_PRESENT : LEADER});
    }
    m.loaded = true;
    return (int)examine(false, 0);
}

static int teardown(void **state) {
    (void)state;
    model_deinit(&m);
    for (uint32_t i = 0; i < NODES; i++)
        census_feed_deinit(&feeds[i]);
    return 0;
}

static void a_round_examines_only_what_has_changed(void **state) {
    (void)state;
    put_table(7, 1);
    assert_false(model_is_urgent(&m));
    put_table(7, 2);
    assert_int_equal(examine(false, 0), 1);
    assert_int_equal(s.rest.groups, TABLES - 1);
    assert_int_equal(examine(false, 0), 0);
    set_state(0, 5, (struct census_state){.flags = LEADER | CENSUS_DEGRADED});
    set_state(0, 10, (struct census_state){.flags = LEADER, .epoch = 1}); /* its record is older */
    for (int round = 0; round < 2; round++)
        assert_int_equal(examine(false, 0), 2);
    set_state(0, 5, (struct census_state){.flags = LEADER | CENSUS_DEGRADED | CENSUS_CHANGING});
    assert_int_equal(examine(false, 0), 1);
    assert_int_equal(s.rest.changing, 1);
    assert_int_equal(s.rest.unhealthy, 1);
}

static void a_survey_adds_the_tables_that_can_wait(void **state) {
    (void)state;
    set_state(0, 5, (struct census_state){.flags = LEADER | CENSUS_HOT});
    set_state(0, 10, (struct census_state){.flags = LEADER, .schema = 1});
    set_state(0, 15, (struct census_state){.flags = LEADER, .size = census_size(5 << 18)});
    assert_int_equal(examine(false, 0), 0);
    assert_int_equal(examine(true, 0), 3); /* the pass has no budget yet */
}

static void the_pass_visits_every_table_at_a_limited_rate(void **state) {
    (void)state;
    size_t visited = 0;
    for (uint64_t now_s = 1; now_s == 1 || m.pass.running; now_s++) {
        size_t count = examine(true, now_s);
        assert_true(count <= MODEL_PASS_GROUPS_PER_S + NODES);
        visited += count;
    }
    assert_int_equal(visited, TABLES);
}

static void a_draining_node_queues_its_groups_in_turns(void **state) {
    (void)state;
    nodes[0].draining = true;
    assert_int_equal(examine(false, 0), PLAN_ACTIONS_MAX);
    assert_int_equal(s.rest.waiting, TABLES / NODES * PLAN_REPLICAS_PER_GROUP - PLAN_ACTIONS_MAX);
    nodes[0].draining = false;
    assert_int_equal(examine(false, 0), 0);
    assert_int_equal(s.rest.waiting, 0);
}

static void a_filling_disk_is_examined_while_groups_wait(void **state) {
    (void)state;
    nodes[0].draining = true;
    nodes[4].zone = nodes[2].zone;
    nodes[2].disk_bytes = nodes[4].disk_bytes = nodes[4].free_bytes = 100 << 20;
    set_state(1, 1, (struct census_state){.flags = LEADER, .size = census_size(1023 << 10)});
    assert_int_equal(examine(false, 0), PLAN_ACTIONS_MAX);
    nodes[2].free_bytes = nodes[2].disk_bytes;
    const size_t without = examine(true, 0);
    nodes[2].free_bytes = 0;
    assert_int_equal(examine(true, 0), without + 1);
}

static void a_shared_zone_is_counted_and_examined_when_a_third_returns(void **state) {
    (void)state;
    for (uint32_t i = 0; i < NODES; i++)
        nodes[i].zone = tc_slice_str(addrs[i % 2]);
    set_state(0, 5, (struct census_state){.flags = LEADER | CENSUS_CROWDED});
    set_state(0, 10, (struct census_state){.flags = LEADER | CENSUS_CROWDED | CENSUS_CHANGING});
    assert_int_equal(examine(false, 0), 0);
    assert_int_equal(m.crowded_count, 1);
    nodes[4].zone = tc_slice_str("c");
    assert_int_equal(examine(false, 0), 1);
    assert_int_equal(m.crowded_count, 1);
    set_state(0, 5, (struct census_state){.flags = LEADER});
    assert_int_equal(examine(false, 0), 0);
    assert_int_equal(m.crowded_count, 0);
}

static void a_missed_change_is_detected_and_repaired(void **state) {
    (void)state;
    set_state(0, 5, (struct census_state){.flags = LEADER | CENSUS_DEGRADED});
    m.nodes[0].position.changes++;
    assert_int_equal(poll_node(0), 1);
    assert_int_equal(examine(false, 0), 1);
}

/* Nodes restart, and some are polled so rarely that their feeds no longer have the changes. */
static void random_changes_leave_the_model_equal_to_the_nodes(void **state) {
    (void)state;
    struct tc_prng prng = tc_prng(1);
    for (uint32_t step = 0; step < 100000; step++) {
        uint32_t node = (uint32_t)tc_prng_below(&prng, NODES);
        set_state(node, (uint32_t)tc_prng_below(&prng, 50),
                  census_unpack(tc_prng_chance(&prng, 1, 3) ? 0 : tc_prng_u64(&prng) | 1));
        feeds[node].id += tc_prng_chance(&prng, 1, 20000);
        if (tc_prng_chance(&prng, 1, 10u << (3 * node)))
            assert_int_equal(poll_node(node), 0);
    }
    (void)examine(false, 0);
    for (uint32_t i = 0; i < TABLES; i++) {
        const struct model_group *g = model_group(&m, table_id(i) + 1);
        uint64_t seen[NODES] = {0};
        for (uint32_t k = 0; k < g->replica_count; k++)
            seen[model_replicas(g)[k].node] = census_pack(model_replicas(g)[k].state);
        for (uint32_t k = 0; k < NODES; k++)
            assert_int_equal(seen[k], states[k][i]);
    }
}

static void a_node_of_an_older_release_sends_reports(void **state) {
    (void)state;
    Tercet__Pb__NodeInfoReply reply = TERCET__PB__NODE_INFO_REPLY__INIT, *reports[NODES] = {&reply};
    Tercet__Pb__ReplicaInfo info = TERCET__PB__REPLICA_INFO__INIT, *infos = &info;
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    p.group_id = table_id(0) + 1;
    info.partition = &p;
    reply.replicas = &infos;
    reply.n_replicas = 1;
    reply.digest = 7;
    for (int round = 0; round < 2; round++) {
        assert_int_equal(model_apply_reports(&m, reports), 0);
        assert_int_equal(m.nodes[0].replica_count, 1);
        assert_int_equal(m.nodes[0].digest, 7);
        reply.unchanged = true;
        reply.n_replicas = 0;
    }
    assert_int_equal(poll_node(0), 0); /* it was upgraded */
    assert_int_equal(m.nodes[0].replica_count, feeds[0].replica_count);
}

static void a_reload_deletes_what_it_does_not_find(void **state) {
    (void)state;
    const struct system_record damaged = {
        .name = TC_SLICE_LIT("x"), .version = 1, .data = TC_SLICE_LIT("\xff")};
    uint64_t changes = m.record_changes;
    model_reload_begin(&m, MODEL_TABLE);
    model_reload_begin(&m, MODEL_PARTITION);
    for (uint32_t i = 1; i < TABLES; i++)
        put_table(i, 1);
    model_reload_end(&m, MODEL_TABLE);
    model_reload_end(&m, MODEL_PARTITION);
    assert_int_equal(m.record_changes, changes + 2);
    assert_null(model_table(&m, table_id(0)));
    assert_null(model_group(&m, table_id(0) + 1)->record);
    assert_int_equal(model_put(&m, MODEL_TABLE, &damaged), TC_ECORRUPT);
    assert_int_equal(model_put(&m, MODEL_PARTITION, &damaged), TC_ECORRUPT);
}

static void a_node_keeps_its_state_while_a_displaced_one_shares_its_address(void **state) {
    (void)state;
    static const char *const shared[] = {"a", "b", "c", "d", "e", "a"};
    assert_int_equal(poll_node(0), 0);
    m.nodes[0].steady_ns = 7;
    model_set_nodes(&m, shared, NODES + 1);
    assert_int_equal(m.nodes[NODES].replica_count, 0);
    model_set_nodes(&m, addrs, NODES);
    assert_int_equal(m.nodes[0].replica_count, feeds[0].replica_count);
    assert_int_equal(m.nodes[0].steady_ns, 7);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(a_round_examines_only_what_has_changed),
        TEST(a_survey_adds_the_tables_that_can_wait),
        TEST(the_pass_visits_every_table_at_a_limited_rate),
        TEST(a_draining_node_queues_its_groups_in_turns),
        TEST(a_filling_disk_is_examined_while_groups_wait),
        TEST(a_shared_zone_is_counted_and_examined_when_a_third_returns),
        TEST(a_missed_change_is_detected_and_repaired),
        TEST(random_changes_leave_the_model_equal_to_the_nodes),
        TEST(a_node_of_an_older_release_sends_reports),
        TEST(a_node_keeps_its_state_while_a_displaced_one_shares_its_address),
        TEST(a_reload_deletes_what_it_does_not_find),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
