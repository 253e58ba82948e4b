/* A stream's system records, and the names and numbers that consumers store. */
#include "golden.h"

#include "core/policy/policy.h"
#include "core/stream/position.h"
#include "proto/bytes.h"
#include "stream/state.h"

#define CREATED_MS UINT64_C(1700000000123)

static void assert_golden_message(const char *name, const ProtobufCMessage *message) {
    struct tc_buf packed = {0};
    proto_append(&packed, message);
    golden_same(name, tc_buf_slice(&packed));
    tc_buf_deinit(&packed);
}

static void test_stream_record(void **state) {
    Tercet__Pb__StreamRecord record = TERCET__PB__STREAM_RECORD__INIT;
    Tercet__Pb__Capture capture = TERCET__PB__CAPTURE__INIT;
    (void)state;
    capture.id = CREATED_MS;
    capture.view = TERCET__PB__CAPTURE_VIEW__VIEW_NEW_AND_OLD_IMAGES;
    capture.state = TERCET__PB__CAPTURE_STATE__CAPTURE_DISABLING;
    record.table = (char[]){"orders"};
    record.table_id = 100;
    record.capture = &capture;
    record.keep_from_ms = CREATED_MS + 1;
    record.expired_through = 9;
    record.deleted_through = 3;
    record.disabled_ms = CREATED_MS + 2;
    assert_golden_message("stream/stream-record-v1", &record.base);
}

static void test_resource_policies(void **state) {
    char document[] = "{\"Statement\":{\"Effect\":\"Deny\",\"Action\":\"*\",\"Resource\":\"*\","
                      "\"Principal\":{\"AWS\":[\"AIDAUSER\",\"AROAROLE\",\"AROAROLE:session\"]}}}";
    Tercet__Pb__ResourcePolicy policy = TERCET__PB__RESOURCE_POLICY__INIT;
    Tercet__Pb__TableDescriptor table = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    Tercet__Pb__Capture capture = TERCET__PB__CAPTURE__INIT, *captures = &capture;
    (void)state;
    policy.document = document;
    policy.revision_ms = CREATED_MS;
    table.policy = capture.policy = &policy;
    table.captures = &captures;
    table.n_captures = 1;
    assert_golden_message("stream/resource-policies-v1", &table.base);

    struct tc_arena arena = {0};
    const struct policy *compiled;
    assert_int_equal(
        policy_compile(tc_slice_str(document), POLICY_RESOURCE, &arena, &compiled, NULL), TC_OK);
    tc_arena_deinit(&arena);
}

static void test_stream_tags(void **state) {
    Tercet__Pb__Capture capture = TERCET__PB__CAPTURE__INIT;
    Tercet__Pb__Tag tag = TERCET__PB__TAG__INIT, *tags = &tag;
    (void)state;
    tag.key = (char[]){"team"};
    tag.value = (char[]){"red"};
    capture.tags = &tags;
    capture.n_tags = 1;
    assert_golden_message("stream/stream-tags-v1", &capture.base);
}

static void test_journal_record(void **state) {
    Tercet__Pb__JournalRecord record = TERCET__PB__JOURNAL_RECORD__INIT;
    Tercet__Pb__ShardStart child = TERCET__PB__SHARD_START__INIT, *children = &child;
    struct stream_state shards;
    (void)state;
    child.number = 26;
    child.start = proto_bytes(TC_SLICE_LIT("a"));
    child.end = proto_bytes(TC_SLICE_LIT("m"));
    child.group_id = 104;
    child.generation = 1;
    child.after_index = record.last_index = 77;
    child.after_chain = 0x1234;
    child.period_ms = record.time_ms = CREATED_MS;
    child.earliest_s = CREATED_MS / 1000 + 1;
    child.parent_id = (char[]){"shardId-00000001690000000000-00000019"};
    record.closed = 25;
    record.opened = &children;
    record.n_opened = 1;
    assert_golden_message("stream/journal-record-v1", &record.base);
    record.ending_index = 75;
    record.ending_number = 2;
    record.lost = true;
    record.system_generation = 1;
    record.gap_end = 70;
    assert_golden_message("stream/journal-record-v2", &record.base);
    stream_state_init(&shards, 3);
    OK(stream_state_apply(&shards, &record));
    assert_string_equal(shards.shards[0].id, "shardId-00000001700000000123-0000001a");
    stream_state_deinit(&shards);
}

static void test_names_and_sequence_numbers(void **state) {
    const struct stream_name stream = stream_name("orders", CREATED_MS);
    const struct stream_name record = stream_journal_name(&stream, 4);
    char sequence[STREAM_SEQUENCE_BYTES];
    (void)state;
    golden_same("stream/journal-name-v1", tc_slice_str(record.text));
    stream_sequence_format((struct stream_position){26, 78, 2}, sequence);
    assert_string_equal(sequence, "10000000026000000000000000000780002");
}

int stream_formats(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_stream_record),
        cmocka_unit_test(test_resource_policies),
        cmocka_unit_test(test_stream_tags),
        cmocka_unit_test(test_journal_record),
        cmocka_unit_test(test_names_and_sequence_numbers),
    };
    return cmocka_run_group_tests_name("stream formats", tests, NULL, NULL);
}
