/* Limits on the writes that a store admits in one round, and on the memory of its B-trees. */
#include "cluster.h"

#include "engine/btree/pool.h"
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

int bound_tests(void);

int bound_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(memory_stays_within_the_budget),
        cmocka_unit_test(a_round_admits_only_writes_that_fit_the_log),
    };
    return cmocka_run_group_tests_name("bounds", tests, NULL, NULL);
}
