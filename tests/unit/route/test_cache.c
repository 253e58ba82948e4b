/* Compares the cache of tables and partitions with a model that divides the key space into cells
 * and records the group of each. */
#include "base/prng.h"
#include "cluster/route/route_private.h"
#include "proto/bytes.h"
#include "test_route.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum {
    TABLES = 3,
    CELLS = 12, /* cell c holds the keys in [c, c + 1); the first cell starts at "" */
};

struct cell {
    uint64_t group_id; /* 0: unknown */
    uint64_t epoch, round;
};

struct model {
    struct cell cells[TABLES][CELLS];
};

static Tercet__Pb__Partition make_partition(uint64_t group_id, uint64_t table, uint8_t *bounds) {
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    p.group_id = group_id;
    p.table_id = table;
    p.start = (ProtobufCBinaryData){bounds[0] ? 1 : 0, &bounds[0]};
    p.end = (ProtobufCBinaryData){bounds[1] < CELLS ? 1 : 0, &bounds[1]};
    return p;
}

static bool is_newer(const Tercet__Pb__Partition *p, const struct cell *c) {
    return p->epoch > c->epoch || (p->epoch == c->epoch && p->leader_round > c->round);
}

static void forget_group(struct cell *row, uint64_t group_id) {
    for (size_t c = 0; c < CELLS; c++)
        if (row[c].group_id == group_id)
            row[c] = (struct cell){0};
}

static void model_put(struct model *m, const Tercet__Pb__Partition *p, const uint8_t *bounds) {
    struct cell *row = m->cells[p->table_id];
    for (size_t c = bounds[0]; c < bounds[1]; c++)
        if (row[c].group_id && !is_newer(p, &row[c]))
            return;
    for (size_t c = bounds[0]; c < bounds[1]; c++) {
        if (row[c].group_id)
            forget_group(row, row[c].group_id);
        row[c] = (struct cell){p->group_id, p->epoch, p->leader_round};
    }
}

static uint64_t cached_group_id(struct route *r, uint64_t table, struct tc_slice key, bool before) {
    struct route_partition *p = route__partition_get(r, table, key, before);
    uint64_t group_id = p ? p->pb->group_id : 0;
    route__partition_unref(p);
    return group_id;
}

static void compare_with_model(struct route *r, const struct model *m) {
    for (size_t t = 0; t < TABLES; t++) {
        const struct cell *row = m->cells[t];
        assert_int_equal(cached_group_id(r, t, TC_SLICE_EMPTY, false), row[0].group_id);
        assert_int_equal(cached_group_id(r, t, TC_SLICE_EMPTY, true), row[CELLS - 1].group_id);
        for (uint8_t c = 0; c < CELLS; c++) {
            const uint8_t inside[2] = {c, 7};
            assert_int_equal(cached_group_id(r, t, tc_slice(inside, 2), false), row[c].group_id);
            assert_int_equal(cached_group_id(r, t, tc_slice(inside, 2), true), row[c].group_id);
            if (c == 0)
                continue;
            assert_int_equal(cached_group_id(r, t, tc_slice(&c, 1), false), row[c].group_id);
            assert_int_equal(cached_group_id(r, t, tc_slice(&c, 1), true), row[c - 1].group_id);
        }
    }
}

static void partitions_follow_the_model(void **state) {
    (void)state;
    struct tc_prng prng = tc_prng(11);
    for (int round = 0; round < 60; round++) {
        struct route r = {0};
        struct model m = {0};
        for (uint64_t group_id = 1; group_id < 40; group_id++) {
            uint8_t bounds[2];
            bounds[0] = (uint8_t)tc_prng_below(&prng, CELLS);
            bounds[1] = (uint8_t)tc_prng_between(&prng, bounds[0] + 1u, CELLS);
            Tercet__Pb__Partition p =
                make_partition(group_id, tc_prng_below(&prng, TABLES), bounds);
            p.epoch = tc_prng_between(&prng, 1, 4 + group_id / 4);
            p.leader_round = tc_prng_below(&prng, 3);
            route__partition_put(&r, route__partition_dup(&p));
            model_put(&m, &p, bounds);
            compare_with_model(&r, &m);
        }
        route__cache_clear(&r);
    }
}

/* The cache accepts a newer leader of a group, but not an older one. */
static void leaders_of_one_group(void **state) {
    (void)state;
    struct route r = {0};
    uint8_t bounds[2] = {0, CELLS};
    Tercet__Pb__Partition p = make_partition(5, SYSTEM_TABLE_ID, bounds);
    static const uint64_t rounds[] = {3, 2, 4, 4}, expected[] = {3, 3, 4, 4};
    for (size_t i = 0; i < 4; i++) {
        p.epoch = 1;
        p.leader_round = rounds[i];
        route__partition_put(&r, route__partition_dup(&p));
        struct route_partition *got =
            route__partition_get(&r, SYSTEM_TABLE_ID, TC_SLICE_LIT("k"), false);
        assert_non_null(got);
        assert_int_equal(got->pb->leader_round, expected[i]);
        route__partition_unref(got);
    }
    assert_true(r.ready); /* the system group is known */
    route__cache_clear(&r);
}

static uint64_t put_table(struct route *r, const char *name, uint64_t version) {
    Tercet__Pb__TableDescriptor *d = malloc(sizeof *d);
    assert_non_null(d);
    tercet__pb__table_descriptor__init(d);
    d->name = strdup(name);
    d->version = version;
    struct route_table *t = route__table_put(r, d);
    assert_non_null(t);
    assert_string_equal(t->descriptor->name, name);
    uint64_t got = t->descriptor->version;
    route_table_unref(t);
    return got;
}

static void newer_table_wins(void **state) {
    (void)state;
    struct route r = {0};
    assert_null(route__table_get(&r, TC_SLICE_LIT("t")));
    assert_int_equal(put_table(&r, "t", 2), 2);
    struct route_table *held = route__table_get(&r, TC_SLICE_LIT("t"));
    assert_int_equal(put_table(&r, "t", 1), 2);
    assert_int_equal(put_table(&r, "t", 3), 3);
    assert_int_equal(put_table(&r, "u", 1), 1);
    /* An existing reference keeps the old version. */
    assert_int_equal(held->descriptor->version, 2);
    route_table_unref(held);
    route__cache_clear(&r);
}

static struct route_table *learn_table(struct route *r, Tercet__Pb__KeyAttribute **keys,
                                       size_t count) {
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    Tercet__Pb__TableRecord record = TERCET__PB__TABLE_RECORD__INIT;
    struct tc_buf bytes = {0}, packed = {0};
    char name[] = "t";
    d.name = record.name = name;
    d.version = record.version = 1;
    d.keys = keys;
    d.n_keys = count;
    proto_append(&bytes, &d.base);
    record.descriptor = proto_bytes(tc_buf_slice(&bytes));
    proto_append(&packed, &record.base);
    struct route_table *t = route__table_learn(r, TC_SLICE_LIT("t"), tc_buf_slice(&packed));
    tc_buf_deinit(&bytes);
    tc_buf_deinit(&packed);
    return t;
}

/* Every user of a descriptor relies on it having one or two key attributes. */
static void a_record_without_valid_keys_is_rejected(void **state) {
    (void)state;
    struct route r = {0};
    Tercet__Pb__KeyAttribute key = TERCET__PB__KEY_ATTRIBUTE__INIT, *keys[] = {&key, &key, &key};
    char name[] = "pk", type[] = "S", unknown[] = "M";
    key.name = proto_bytes(tc_slice_str(name));
    key.type = unknown;
    assert_null(learn_table(&r, keys, 1));
    key.type = type;
    assert_null(learn_table(&r, keys, 0));
    assert_null(learn_table(&r, keys, 3));
    struct route_table *t = learn_table(&r, keys, 2);
    assert_non_null(t);
    route_table_unref(t);
    route__cache_clear(&r);
}

/* When the cache is full, a table is still returned but is not cached. */
static void a_full_cache_still_returns_tables(void **state) {
    (void)state;
    struct route r = {0};
    char name[16];
    for (int i = 0; i < ROUTE_TABLES_MAX + 2; i++) {
        snprintf(name, sizeof name, "t%d", i);
        assert_int_equal(put_table(&r, name, 1), 1);
    }
    assert_int_equal(r.tables.count, ROUTE_TABLES_MAX);
    assert_null(route__table_get(&r, tc_slice_str(name)));
    assert_int_equal(put_table(&r, "t0", 2), 2); /* cached tables are still updated */
    route__cache_clear(&r);
}

/* ---- eviction */

enum {
    BOUND = 100,
};

static void put_partition(struct route *r, uint64_t table_id, uint64_t epoch) {
    uint8_t bounds[2] = {0, CELLS};
    Tercet__Pb__Partition p = make_partition(table_id + 1, table_id, bounds);
    p.epoch = epoch;
    route__partition_put(r, route__partition_dup(&p));
}

/* Cache a table with global indexes that have the given table IDs; 0 means no index. */
static void put_indexed(struct route *r, uint64_t table_id, uint64_t version, uint64_t first,
                        uint64_t second) {
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    Tercet__Pb__IndexDescriptor x[2] = {TERCET__PB__INDEX_DESCRIPTOR__INIT,
                                        TERCET__PB__INDEX_DESCRIPTOR__INIT},
                                *indexes[] = {&x[0], &x[1]};
    char name[] = "t";
    d.name = name;
    d.table_id = table_id;
    d.version = version;
    d.indexes = indexes;
    d.n_indexes = (size_t)(first != 0) + (second != 0);
    x[0].table_id = first;
    x[1].table_id = second;
    route_table_unref(route__table_put(r, (Tercet__Pb__TableDescriptor *)proto_dup(&d.base)));
}

static bool has_partition(struct route *r, uint64_t table_id) {
    return cached_group_id(r, table_id, TC_SLICE_LIT("k"), false) != 0;
}

static void partitions_are_evicted_with_their_table(void **state) {
    (void)state;
    struct route r = {0};
    for (uint64_t id = 6; id <= 9; id++)
        put_partition(&r, id, 1);
    put_indexed(&r, 7, 1, 8, 9);
    assert_int_equal(r.partition_count, 4);
    put_indexed(&r, 7, 2, 9, 0); /* one index was dropped */
    assert_true(has_partition(&r, 7) && !has_partition(&r, 8) && has_partition(&r, 9));
    struct route_partition *held = route__partition_get(&r, 7, TC_SLICE_LIT("k"), false);
    put_indexed(&r, 6, 3, 0, 0); /* a new table with the same name */
    assert_true(has_partition(&r, 6) && !has_partition(&r, 7) && !has_partition(&r, 9));
    assert_int_equal(held->pb->group_id, 8); /* a call in flight keeps its partition */
    route__partition_unref(held);
    route__table_forget(&r, TC_SLICE_LIT("other"));
    assert_int_equal(r.partition_count, 1);
    route__table_forget(&r, TC_SLICE_LIT("t"));
    assert_int_equal(r.partition_count, 0);
    assert_int_equal(r.tables.count, 0);
    route__cache_clear(&r);
}

/* Count the cached partitions independently of r->partition_count. */
static size_t count_partitions(const struct route *r) {
    size_t at = 0, count = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&r->partitions, &at, &key, &value))
        count += ((struct route__partitions *)value)->count;
    return count;
}

static void the_partition_count_is_limited(void **state) {
    (void)state;
    struct route r = {.config = {.partitions_max = BOUND}};
    put_partition(&r, SYSTEM_TABLE_ID, 1);
    for (uint64_t id = 100; id < 100 + BOUND - 1; id++)
        put_partition(&r, id, 1);
    assert_int_equal(r.partition_count, BOUND);
    for (uint64_t id = 100; id < 100 + BOUND - 1; id++)
        assert_true(has_partition(&r, id)); /* at the limit: nothing is evicted */
    put_partition(&r, 150, 2);              /* updating a cached partition does not add one */
    assert_int_equal(r.partition_count, BOUND);
    put_partition(&r, 1000, 1);
    assert_in_range(r.partition_count, BOUND / 2, BOUND - BOUND / 4);
    assert_true(has_partition(&r, 1000) && has_partition(&r, SYSTEM_TABLE_ID));
    for (uint64_t id = 2000; id < 2000 + 10 * BOUND; id++) {
        put_partition(&r, id, 1);
        assert_true(r.partition_count <= BOUND && has_partition(&r, id) && has_partition(&r, 1000));
    }
    assert_true(has_partition(&r, SYSTEM_TABLE_ID));
    assert_int_equal(count_partitions(&r), r.partition_count);
    route__cache_clear(&r);
    assert_int_equal(r.partition_count, 0);
}

/* The fill may have ended, so the cached record must not cause ResourceNotFoundException. */
static void a_filling_replica_is_looked_up_again(void **state) {
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    Tercet__Pb__GlobalState global = TERCET__PB__GLOBAL_STATE__INIT;
    const struct route_table table = {.descriptor = &d};
    (void)state;
    d.status = TERCET__PB__TABLE_STATUS__TABLE_ACTIVE;
    d.global = &global;
    global.stage = TERCET__PB__GLOBAL_STAGE__STAGE_FILLING;
    assert_true(route__table_is_changing(&table));
    global.stage = TERCET__PB__GLOBAL_STAGE__STAGE_SERVING;
    assert_false(route__table_is_changing(&table));
}

/* The table may have received its first resource policy in the meantime. */
static void an_idle_record_is_looked_up_again(void **state) {
    (void)state;
    static struct route r;
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    d.status = TERCET__PB__TABLE_STATUS__TABLE_ACTIVE;
    struct route_table t = {.descriptor = &d, .refreshed_ns = daemon_now_ns()};
    const struct route_find by_root = {0}, by_user = {.wants_recent = true};
    t.refreshed_ns -= ROUTE_RECORD_AGE_MS * UINT64_C(1000000);
    assert_true(route__table_satisfies(&r, &t, &by_root));
    assert_false(route__table_satisfies(&r, &t, &by_user));
    t.refreshed_ns -= ROUTE_IDLE_RECORD_AGE_MS * UINT64_C(1000000);
    assert_false(route__table_satisfies(&r, &t, &by_root));
    r.failed_ns = daemon_now_ns();
    assert_true(route__table_satisfies(&r, &t, &by_root));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(partitions_follow_the_model),
        cmocka_unit_test(leaders_of_one_group),
        cmocka_unit_test(newer_table_wins),
        cmocka_unit_test(an_idle_record_is_looked_up_again),
        cmocka_unit_test(a_filling_replica_is_looked_up_again),
        cmocka_unit_test(a_record_without_valid_keys_is_rejected),
        cmocka_unit_test(a_full_cache_still_returns_tables),
        cmocka_unit_test(partitions_are_evicted_with_their_table),
        cmocka_unit_test(the_partition_count_is_limited),
        cmocka_unit_test(only_readable_records_confirm_a_deletion),
        cmocka_unit_test(calls_while_route_stops),
        cmocka_unit_test(a_slow_response_does_not_set_the_time_back),
        cmocka_unit_test(own_writes_are_remembered_briefly),
        cmocka_unit_test(rows_that_span_partitions_fail_with_emoved),
        cmocka_unit_test(partition_end_is_reported),
        cmocka_unit_test(a_heavy_table_fails_over_to_the_first_connection),
        cmocka_unit_test(memds_load_is_the_same_for_cold_caches),
        cmocka_unit_test(one_response_releases_all_its_waiters),
        cmocka_unit_test(lookups_are_encoded_as_protobuf),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
