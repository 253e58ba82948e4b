/* What a global table adds to a group: version rows and the replication row. */
#include "golden.h"

#include "core/global/group.h"
#include "schema/settings.h"

static void test_version_row(void **state) {
    (void)state;
    struct global_version version;
    struct tc_buf key = {0}, value = {0};
    global_version_key(TC_SLICE_LIT("item key"), &key);
    global_version_encode((struct global_version){UINT64_C(1700000000123456789), 3}, &value);
    golden_same("index/version-row-key-v1", tc_buf_slice(&key));
    golden_same("index/version-row-v1", tc_buf_slice(&value));
    OK(global_version_decode(tc_buf_slice(&value), &version));
    assert_true(version.time_ns == UINT64_C(1700000000123456789) && version.member == 3);
    for (size_t len = 1; len < value.len; len++)
        assert_int_equal(global_version_decode(tc_slice(value.data, len), &version), TC_ECORRUPT);
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
}

static void test_horizon(void **state) {
    (void)state;
    const struct global_group left = {
        .phase = GLOBAL_SERVING, .expires = true, .member = 3, .epoch = 5, .horizon_ns = 300};
    struct global_group right = left, g;
    struct tc_buf value = {0};
    right.horizon_ns = 0;
    g = global_group_merge(left, right);
    assert_true(g.horizon_ns == 0 && !g.expires);
    right.horizon_ns = 400;
    right.expires = false;
    g = global_group_merge(left, right);
    global_group_encode(&g, &value);
    golden_same("index/replication-row-v2", tc_buf_slice(&value));
    OK(global_group_decode(tc_buf_slice(&value), &g));
    assert_true(g.horizon_ns == 400 && !g.expires);
    for (size_t len = 1; len < value.len; len++)
        assert_int_equal(global_group_decode(tc_slice(value.data, len), &g), TC_ECORRUPT);
    tc_buf_deinit(&value);
}

/* Replicas of different versions must compute the same row for a merged group. */
static void test_replication_row(void **state) {
    (void)state;
    const struct global_group left = {.phase = GLOBAL_SERVING,
                                      .suspect = true,
                                      .member = 3,
                                      .epoch = 5,
                                      .floor_ns = 200,
                                      .group_id = 7,
                                      .generation = 1,
                                      .recovered_ns = 300};
    const struct global_group right = {.phase = GLOBAL_SERVING,
                                       .closed = true,
                                       .member = 3,
                                       .epoch = 6,
                                       .floor_ns = 100,
                                       .group_id = 8,
                                       .generation = 2};
    struct global_group g = global_group_merge(left, right);
    struct tc_buf value = {0};
    global_group_encode(&g, &value);
    golden_same("index/replication-row-key-v1", global_group_key());
    golden_same("index/replication-row-v1", tc_buf_slice(&value));
    OK(global_group_decode(tc_buf_slice(&value), &g));
    assert_true(g.phase == GLOBAL_SERVING && g.suspect && g.closed && !g.expires && g.member == 3);
    assert_true(g.epoch == 6 && g.floor_ns == 200 && g.generation == 1 && g.recovered_ns == 300);
    for (size_t len = 1; len < value.len; len++)
        assert_int_equal(global_group_decode(tc_slice(value.data, len), &g), TC_ECORRUPT);
    tc_buf_deinit(&value);
}

static void test_settings_with_nul_names(void **state) {
    Tercet__Pb__KeyAttribute key = TERCET__PB__KEY_ATTRIBUTE__INIT, *keys = &key;
    Tercet__Pb__TableDescriptor table = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    struct tc_arena arena = {0};
    (void)state;
    key.name = proto_bytes(TC_SLICE_LIT("id"));
    key.type = (char[]){"S"};
    table.keys = &keys;
    table.n_keys = 1;
    table.billing = TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND;
    /* Earlier releases unpack the settings as a plain message. */
    assert_non_null(
        proto_arena_unpack(&arena, table.base.descriptor, schema_settings_of(&table, &arena)));
    key.name = proto_bytes(TC_SLICE_LIT("id\0x"));
    table.ttl_enabled = true;
    table.ttl_attribute = proto_bytes(TC_SLICE_LIT("\0at"));
    const struct tc_slice settings = schema_settings_of(&table, &arena);
    golden_same("index/settings-nul-names-v1", settings);
    assert_null(proto_arena_unpack(&arena, table.base.descriptor, settings));
    assert_true(schema_settings_are_valid(settings, NULL));
    const Tercet__Pb__TableDescriptor *got = schema_settings_decode(settings, &arena);
    assert_true(tc_slice_eq(proto_slice(got->keys[0]->name), TC_SLICE_LIT("id\0x")));
    assert_true(tc_slice_eq(proto_slice(got->ttl_attribute), TC_SLICE_LIT("\0at")));
    tc_arena_deinit(&arena);
}

static void test_settings_with_a_target(void **state) {
    Tercet__Pb__KeyAttribute key = TERCET__PB__KEY_ATTRIBUTE__INIT, *keys = &key;
    Tercet__Pb__ScalingPolicy policy = TERCET__PB__SCALING_POLICY__INIT, *policies = &policy;
    Tercet__Pb__ScalableTarget target = TERCET__PB__SCALABLE_TARGET__INIT;
    Tercet__Pb__TableDescriptor table = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    struct tc_arena arena = {0};
    (void)state;
    key.name = proto_bytes(TC_SLICE_LIT("id"));
    key.type = (char[]){"S"};
    policy.name = (char[]){"track"};
    policy.target_percent = 70;
    target.min_units = 5;
    target.max_units = 100;
    target.policies = &policies;
    target.n_policies = 1;
    table.keys = &keys;
    table.n_keys = 1;
    table.billing = TERCET__PB__BILLING_MODE__BILLING_PROVISIONED;
    table.rcu = table.wcu = 5;
    table.write_scaling = &target;
    const struct tc_slice settings = schema_settings_of(&table, &arena);
    golden_same("index/settings-scaling-v1", settings);
    /* An earlier release must fail to unpack them, or its next change would drop the target. */
    assert_null(proto_arena_unpack(&arena, table.base.descriptor, settings));
    assert_true(schema_settings_are_valid(settings, NULL));
    assert_int_equal(schema_settings_decode(settings, &arena)->write_scaling->max_units, 100);
    tc_arena_deinit(&arena);
}

static void test_settings_with_a_vector_index(void **state) {
    Tercet__Pb__KeyAttribute key = TERCET__PB__KEY_ATTRIBUTE__INIT, *keys = &key;
    Tercet__Pb__VectorDefinition vector = TERCET__PB__VECTOR_DEFINITION__INIT;
    Tercet__Pb__IndexDescriptor index = TERCET__PB__INDEX_DESCRIPTOR__INIT, *indexes = &index;
    Tercet__Pb__TableDescriptor table = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    struct tc_arena arena = {0};
    (void)state;
    key.name = proto_bytes(TC_SLICE_LIT("id"));
    key.type = (char[]){"S"};
    vector.attribute = proto_bytes(TC_SLICE_LIT("v"));
    vector.dimensions = 3;
    vector.distance = TERCET__PB__VECTOR_DISTANCE__DISTANCE_DOT_PRODUCT;
    index.name = (char[]){"near"};
    index.global = true;
    index.vector = &vector;
    table.keys = index.hash_keys = &keys;
    table.n_keys = index.n_hash_keys = 1;
    table.indexes = &indexes;
    table.n_indexes = 1;
    table.billing = TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND;
    const struct tc_slice settings = schema_settings_of(&table, &arena);
    golden_same("index/settings-vector-v1", settings);
    /* An earlier release must fail to unpack them, or it would build an ordinary global index. */
    assert_null(proto_arena_unpack(&arena, table.base.descriptor, settings));
    assert_true(schema_settings_are_valid(settings, NULL));
    assert_int_equal(schema_settings_decode(settings, &arena)->indexes[0]->vector->dimensions, 3);
    tc_arena_deinit(&arena);
}

int global_formats(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_settings_with_nul_names),
        cmocka_unit_test(test_settings_with_a_target),
        cmocka_unit_test(test_settings_with_a_vector_index),
        cmocka_unit_test(test_version_row),
        cmocka_unit_test(test_horizon),
        cmocka_unit_test(test_replication_row),
    };
    return cmocka_run_group_tests_name("global table formats", tests, NULL, NULL);
}
