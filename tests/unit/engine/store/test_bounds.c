/* Limits on the writes that a store admits in one round, on its log, and on its B-trees' memory. */
#include "cluster.h"

#include "engine/btree/pool.h"
#include "engine/store/node/node.h"
#include "engine/store/store_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PUT TERCET__PB__ITEM_OP__ITEM_PUT

enum {
    SEGMENT_BYTES = 16 << 20, /* the smallest size that a node runs with */
    CLIENTS = 64,
    VALUE_BYTES = 390 * 1024,
};

static char *large_value(void) {
    char *value = malloc(VALUE_BYTES + 1);
    assert_non_null(value);
    memset(value, 'x', VALUE_BYTES);
    value[VALUE_BYTES] = 0;
    return value;
}

static void start_cluster(struct cluster *c, uint64_t seed) {
    struct store_options o = store_options_default();
    o.segment_bytes = SEGMENT_BYTES;
    o.wal_max_bytes = 16 * SEGMENT_BYTES;
    o.archive_required = false;
    cluster_init(c, seed, &o);
    cluster_create_group(c);
    cluster_wait_leader(c);
}

/* All writes arrive between two WAL batches. Those that do not fit are rejected without any other
 * effect. */
static void a_round_admits_only_writes_that_fit_the_log(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 41);
    char *value = large_value();
    int leader = cluster_leader(&c), done = 0;
    uint64_t tokens[CLIENTS];
    c.one_round = true;
    for (int i = 0; i < CLIENTS; i++) {
        struct op put = {.op = PUT, .key = i, .value = value};
        tokens[i] = cluster_send(&c, leader, &put);
    }
    c.one_round = false;
    for (int i = 0; i < CLIENTS; i++) {
        tc_err err = cluster_wait(&c, tokens[i])->err;
        assert_true(err == TC_OK || err == TC_EBUSY);
        done += err == TC_OK;
    }
    assert_in_range(done, 4, CLIENTS / 2);
    for (int i = 0; i < 8; i++)
        cluster_put(&c, i, "there is room again");
    cluster_assert_equal(&c);
    free(value);
    cluster_deinit(&c);
}

enum {
    BUDGET = 4 << 20,
    ITEM_BYTES = 8000,
    ITEMS = 3000, /* six times the budget */
};

static uint64_t pages_in_memory(const struct cluster *c) {
    uint64_t most = 0;
    for (int i = 0; i < NODES; i++) {
        struct btree_pool_stats p = btree_pool_stats(c->nodes[i].store->trees);
        most = p.dirty_bytes + p.clean_bytes > most ? p.dirty_bytes + p.clean_bytes : most;
    }
    return most;
}

/* The data exceeds the cache, and no checkpoint is due by age or log size. Memory pressure must
 * start checkpoints early enough that no write is rejected, even when the disk is slow. */
static void memory_stays_within_the_budget(void **state) {
    (void)state;
    static struct cluster c;
    struct store_options o = store_options_default();
    o.segment_bytes = SEGMENT_BYTES;
    o.wal_max_bytes = 16 * SEGMENT_BYTES;
    o.archive_required = false;
    o.cache_bytes = BUDGET;
    o.checkpoint_bytes = 1 << 30;
    o.checkpoint_ms = 3600000;
    cluster_init(&c, 42, &o);
    cluster_create_group(&c);
    cluster_wait_leader(&c);
    c.disk_max_ms = 40;
    char value[ITEM_BYTES + 1];
    memset(value, 'v', ITEM_BYTES);
    value[ITEM_BYTES] = 0;
    int leader = cluster_leader(&c);
    uint64_t tokens[ITEMS], most = 0;
    for (int i = 0; i < ITEMS; i++) {
        struct op put = {.op = PUT, .key = i, .value = value};
        tokens[i] = cluster_send(&c, leader, &put);
        if (i % 4 == 0)
            cluster_run(&c, 1);
        uint64_t now = pages_in_memory(&c);
        most = now > most ? now : most;
    }
    for (int i = 0; i < ITEMS; i++)
        assert_int_equal(cluster_wait(&c, tokens[i])->err, TC_OK);
    assert_in_range(most, BUDGET / 4, BUDGET + BUDGET / 8);
    assert_true(store_counters(c.nodes[leader].store)->checkpoints > 5);
    char text[16];
    for (int i = 0; i < ITEMS; i += 100) { /* reads stay within the budget too */
        snprintf(text, sizeof text, "%.8s", cluster_get(&c, i));
        assert_string_equal(text, "vvvvvvvv");
        assert_in_range(pages_in_memory(&c), 0, BUDGET + BUDGET / 8);
    }
    cluster_assert_equal(&c);
    cluster_deinit(&c);
}

/* An idle group that cannot trim keeps the oldest segment, as in an outage of the archive. */
static void a_full_log_does_not_wait_for_a_periodic_checkpoint(void **state) {
    (void)state;
    static struct cluster c;
    const uint64_t retry_window_ms = STORE_DEDUP_KEEP_NS / STORE_MS_NS + 5000;
    struct store_options o = store_options_default();
    o.segment_bytes = SEGMENT_BYTES / 4;
    o.wal_max_bytes = 16 * o.segment_bytes;
    o.archive_required = false;
    o.checkpoint_bytes = 1 << 30;
    o.checkpoint_ms = 3600000;
    cluster_init(&c, 43, &o);
    cluster_create_group(&c);
    cluster_create_group_as(&c, GID + 1);
    cluster_run(&c, 10000); /* until both groups have logged an election */
    int leader = cluster_wait_leader(&c);
    char *value = large_value();
    for (uint64_t i = 0; i <= o.segment_bytes / VALUE_BYTES; i++)
        cluster_put(&c, 0, value);
    cluster_stop(&c, leader, /* power_loss= */ false); /* to replace the group's state records */
    cluster_start(&c, leader);
    leader = cluster_wait_leader(&c);
    for (int i = 0; i < NODES; i++) {
        store__find(c.nodes[i].store, GID + 1)->data.checkpoint.retry_ns = UINT64_MAX;
        store__find(c.nodes[i].store, GID)->data.checkpoint.wanted = true;
    }
    cluster_run(&c, retry_window_ms);

    const struct op put = {.op = PUT, .value = value};
    while (store_counters(c.nodes[leader].store)->refused_full == 0)
        TC_IGNORE(cluster_do(&c, leader, &put)); /* only the log's size matters */
    cluster_run(&c, retry_window_ms);
    assert_int_equal(cluster_do(&c, leader, &put), TC_OK);
    free(value);
    cluster_deinit(&c);
}

int bound_tests(void);

int bound_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(memory_stays_within_the_budget),
        cmocka_unit_test(a_round_admits_only_writes_that_fit_the_log),
        cmocka_unit_test(a_full_log_does_not_wait_for_a_periodic_checkpoint),
    };
    return cmocka_run_group_tests_name("bounds", tests, NULL, NULL);
}
