/* The restore plan of a backup, and the restore point of a cluster. */
#include "golden.h"

#include "engine/archive/plan.h"
#include "engine/archive/positions.h"
#include "proto/bytes.h"
#include "restore/plan/plan.h"

static void encode_example(struct tc_buf *object) {
    Tercet__Pb__TableDescriptor table = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    Tercet__Pb__PlanSnapshot snapshot = TERCET__PB__PLAN_SNAPSHOT__INIT;
    Tercet__Pb__PlanSegment segment = TERCET__PB__PLAN_SEGMENT__INIT, *segments[] = {&segment};
    Tercet__Pb__PlanGroup group = TERCET__PB__PLAN_GROUP__INIT, *groups[] = {&group};
    Tercet__Pb__RestorePlan plan = TERCET__PB__RESTORE_PLAN__INIT;
    ProtobufCBinaryData committed = proto_bytes(TC_SLICE_LIT("key"));
    uint64_t next[] = {8, 9};
    struct tc_buf packed = {0};
    table.table_id = 3;
    snapshot = (Tercet__Pb__PlanSnapshot){snapshot.base, .index = 20, .chain = 21, .crc = 22};
    segment = (Tercet__Pb__PlanSegment){segment.base,       .first = 21,       .last = 30,
                                        .chain_before = 21, .chain_after = 31, .crc = 32};
    group = (Tercet__Pb__PlanGroup){group.base,
                                    .group_id = 7,
                                    .holds = true,
                                    .start = proto_bytes(TC_SLICE_LIT("a")),
                                    .end = proto_bytes(TC_SLICE_LIT("q")),
                                    .parent_group_id = 5,
                                    .right_group_id = 6,
                                    .base_index = 10,
                                    .base_chain = 11,
                                    .n_next = 2,
                                    .next = next,
                                    .snapshot = &snapshot,
                                    .n_segments = 1,
                                    .segments = segments,
                                    .tail = proto_bytes(TC_SLICE_LIT("entries")),
                                    .last = 29};
    plan = (Tercet__Pb__RestorePlan){
        plan.base,        .table = &table,  .at_ms = 1700000000000u, .n_groups = 1,
        .groups = groups, .n_committed = 1, .committed = &committed, .items = 40,
        .checksum = 41};
    proto_append(&packed, &plan.base);
    OK(archive_plan_encode(tc_buf_slice(&packed), /* compress= */ false, object));
    tc_buf_deinit(&packed);
}

static void test_restore_plan(void **state) {
    struct tc_buf object = {0};
    Tercet__Pb__RestorePlan *plan = NULL;
    (void)state;
    encode_example(&object);
    golden_same("archive/archive-plan-v1", tc_buf_slice(&object));
    OK(restore_plan_decode(tc_buf_slice(&object), &plan));
    assert_true(plan->items == 40 && plan->groups[0]->segments[0]->crc == 32);
    restore_plan_free(plan);
    tc_buf_deinit(&object);
}

static void test_restore_point(void **state) {
    struct archive_position at[] = {{1, 0, 70000}, {101, 2, 9}, {1800000000, 0, 0}};
    struct archive_positions decoded;
    struct tc_buf object = {0};
    (void)state;
    archive_positions_encode(&(struct archive_positions){.at = at, .count = 3},
                             /* compress= */ false, &object);
    golden_same("archive/archive-positions-v1", tc_buf_slice(&object));
    OK(archive_positions_decode(tc_buf_slice(&object), &decoded));
    assert_int_equal(decoded.count, 3);
    assert_memory_equal(decoded.at, at, sizeof at);
    archive_positions_deinit(&decoded);
    tc_buf_deinit(&object);
}

int plan_formats(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_restore_plan),
                                       cmocka_unit_test(test_restore_point)};
    return cmocka_run_group_tests_name("plan", tests, NULL, NULL);
}
