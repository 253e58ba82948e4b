/* Wrong clocks: one wrong clock among three, and logs whose time was advanced by clocks that were
 * all ahead. */
#include "index_fixture.h"

#include "base/assert.h"
#include "engine/store/cluster/clock.h"

#include <stdio.h>

#define S    INT64_C(1000000000)
#define HOUR (3600 * S)
#define YEAR (365 * 24 * HOUR)

/* A separate clock for one node, ahead of the other clocks by off_ns. */
struct own_clock {
    struct tc_clock clock;
    struct sim_clock *true_clock;
    int64_t off_ns;
};

static uint64_t own_mono_ns(struct tc_clock *c) {
    return tc_clock_mono_ns(&TC_CONTAINER(c, struct own_clock, clock)->true_clock->clock);
}

static struct tc_wall own_wall(struct tc_clock *c) {
    struct own_clock *own = TC_CONTAINER(c, struct own_clock, clock);
    struct tc_wall wall = tc_clock_wall(&own->true_clock->clock);
    wall.unix_ns += (uint64_t)own->off_ns;
    return wall;
}

static struct own_clock own_clock(struct cluster *c) {
    return (struct own_clock){.clock = {.mono_ns = own_mono_ns, .wall = own_wall},
                              .true_clock = &c->clock};
}

static void put_timed(struct cluster *c, const char *sk, uint64_t seconds) {
    char json[160];
    snprintf(json, sizeof json,
             "{\"pk\":{\"S\":\"a\"},\"sk\":{\"S\":\"%s\"},\"t\":{\"N\":\"%llu\"}}", sk,
             (unsigned long long)seconds);
    index_put(c, GID, json);
}

/* For each offset, leadership is transferred until the node with the wrong clock leads. */
static void a_wrong_clock_expires_no_item_early(void **state) {
    const int64_t offs[] = {2 * HOUR, -2 * HOUR, 10 * YEAR, -10 * YEAR};
    struct cluster *c = *state;
    uint64_t now_s = tc_clock_wall(&c->clock.clock).unix_ns / (uint64_t)S;
    struct own_clock wrong = own_clock(c);
    int n = index_leader(c, GID);
    index_install_schema(c, 1);
    put_timed(c, "soon", now_s + 20);
    put_timed(c, "in an hour", now_s + 3600);
    put_timed(c, "in six years", now_s + UINT64_C(6) * 365 * 86400);
    for (size_t i = 0; i < 4; i++) {
        cluster_stop(c, n, /* power_loss= */ false);
        wrong.off_ns = offs[i];
        c->nodes[n].env.clock = &wrong.clock;
        cluster_start(c, n);
        cluster_run(c, 1000);
        assert_int_equal(store_clock(c->nodes[n].store).state, CLOCKS_WRONG);
        for (int other = 0; other < NODES; other++)
            if (other != n)
                assert_int_equal(store_clock(c->nodes[other].store).state, CLOCKS_AGREED);
        for (int tries = 0; tries < PATIENCE && index_leader(c, GID) != n; tries++) {
            TC_IGNORE(store_drain(c->nodes[index_leader(c, GID)].store));
            cluster_run(c, 500);
        }
        assert_int_equal(index_leader(c, GID), n);
        cluster_run(c, 1000);
        index_check_rows(c, GID, 3);
    }
    cluster_run(c, 25000);
    index_check_rows(c, GID, 2);
    wrong.off_ns = 0;
    cluster_run(c, 1000);
    assert_int_equal(store_clock(c->nodes[n].store).state, CLOCKS_AGREED);
    index_check_rows(c, GID, 2);
}

static uint64_t hlc_ns(struct cluster *c) {
    return store__find(c->nodes[index_leader(c, GID)].store, GID)->group.time.hlc_ns;
}

/* All clocks jump ten years ahead and then back. The log's hybrid time still orders the entries,
 * but it is not used to expire items. This also holds after the log is trimmed and the nodes
 * restart. */
static void a_log_with_future_timestamps_keeps_working(void **state) {
    struct cluster *c = *state;
    index_install_schema(c, 1);
    c->clock.wall_offset_ns += (uint64_t)(10 * YEAR);
    cluster_run(c, 1000);
    index_put(c, GID, ITEM("a", "1", "5", ""));
    uint64_t ahead_ns = hlc_ns(c);
    c->clock.wall_offset_ns -= (uint64_t)(10 * YEAR);
    cluster_run(c, 1000);
    uint64_t now_s = tc_clock_wall(&c->clock.clock).unix_ns / (uint64_t)S;
    assert_true(ahead_ns / (uint64_t)S > now_s + 86400);
    put_timed(c, "in an hour", now_s + 3600);
    put_timed(c, "soon", now_s + 5);
    assert_in_range(hlc_ns(c), ahead_ns + 1, ahead_ns + 1000);
    cluster_run(c, 10000);
    index_check_rows(c, GID, 2);
    for (int n = 0; n < NODES; n++)
        assert_true(store__find(c->nodes[n].store, GID)->desc->hlc_ns > ahead_ns);
    for (int n = 0; n < NODES; n++)
        cluster_stop(c, n, /* power_loss= */ true);
    for (int n = 0; n < NODES; n++)
        cluster_start(c, n);
    index_put(c, GID, ITEM("a", "2", "5", ""));
    assert_in_range(hlc_ns(c), ahead_ns + 1, ahead_ns + 2 * (uint64_t)S);
    cluster_run(c, 1000);
    index_check_rows(c, GID, 3);
}

/* A request that was applied just before the clocks jumped is still deduplicated after a
 * restart. */
static void request_ids_survive_a_clock_jump(void **state) {
    struct cluster *c = *state;
    const uint64_t id = 77777;
    tc_err err = TC_OK;
    index_install_schema(c, 1);
    Tercet__Pb__ItemReply *first =
        index_write_item(c, GID, TERCET__PB__ITEM_OP__ITEM_PUT, ITEM("a", "1", "5", ""), id, &err);
    assert_int_equal(err, TC_OK);
    c->clock.wall_offset_ns += (uint64_t)HOUR;
    cluster_run(c, 200);
    index_put(c, GID, ITEM("a", "2", "5", ""));
    for (int n = 0; n < NODES; n++)
        cluster_stop(c, n, /* power_loss= */ false);
    for (int n = 0; n < NODES; n++)
        cluster_start(c, n);
    Tercet__Pb__ItemReply *again =
        index_write_item(c, GID, TERCET__PB__ITEM_OP__ITEM_PUT, ITEM("a", "1", "5", ""), id, &err);
    assert_int_equal(err, TC_OK);
    assert_int_equal(again->index, first->index);
    tercet__pb__item_reply__free_unpacked(first, NULL);
    tercet__pb__item_reply__free_unpacked(again, NULL);
}

int clock_tests(void);

int clock_tests(void) {
#define TEST(f) cmocka_unit_test_setup_teardown(f, index_setup, index_teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_wrong_clock_expires_no_item_early),
        TEST(a_log_with_future_timestamps_keeps_working),
        TEST(request_ids_survive_a_clock_jump),
    };
    return cmocka_run_group_tests_name("clock", tests, NULL, NULL);
}
