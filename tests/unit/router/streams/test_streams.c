/* The router's streams without a network: ARNs, captures in a table record, and responses. */
#include "core/entry/change.h"
#include "router/api/decode/api_decode.h"
#include "router/exec/exec_operations.h"
#include "router/exec/streams/exec_capture.h"
#include "router/exec/streams/exec_streams_reply.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define PREFIX      "arn:aws:dynamodb:eu-west-1:000000000000:table/tab/stream/"
#define ARN         PREFIX "2024-11-18T14:36:44.149"
#define NOW_MS      UINT64_C(1731940604149)
#define STATE(name) TERCET__PB__CAPTURE_STATE__CAPTURE_##name

static struct tc_buf text;
static const struct exec_settings settings = {.diag = &text, .now_ms = NOW_MS};
static const struct api_stream_specification on = {API_TRUE, 1}, off = {API_FALSE, 0};

static int new_table(void **state) {
    Tercet__Pb__TableDescriptor *d = malloc(sizeof *d);
    exec__begin_table(&settings, TC_SLICE_LIT("tab"), d);
    *state = d;
    return 0;
}

static int free_table(void **state) {
    tercet__pb__table_descriptor__free_unpacked(*state, NULL);
    tc_buf_deinit(&text);
    return 0;
}

static void expect_text(const char *expected) {
    tc_buf_append_u8(&text, 0);
    assert_string_equal((const char *)text.data, expected);
    tc_buf_clear(&text);
}

static void arns_and_iterators_are_parsed(void **state) {
    (void)state;
    static const char *const unknown[] = {PREFIX "latest", PREFIX "2024-06-31T14:36:44.149",
                                          PREFIX "1969-11-18T14:36:44.149",
                                          PREFIX "2024-11-18 14:36:44.149", ARN "0"};
    static const char *const invalid[] = {
        "", "ab", "|1|ab", ARN, ARN "|1|", ARN "|2|ab", ARN "|1|xab", PREFIX "latest|1|ab"};
    struct api_stream_arn arn;
    struct tc_slice token;
    assert_true(api_iterator_read(TC_SLICE_LIT(ARN "|1|00ff"), &arn, &token));
    assert_int_equal(arn.id, NOW_MS);
    assert_true(tc_slice_eq(arn.text, TC_SLICE_LIT(ARN)));
    assert_true(tc_slice_eq(token, TC_SLICE_LIT("00ff")));
    for (size_t i = 0; i < sizeof unknown / sizeof *unknown; i++) {
        assert_true(api_stream_arn_read(tc_slice_str(unknown[i]), &arn));
        assert_int_equal(arn.id, 0);
    }
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_false(api_iterator_read(tc_slice_str(invalid[i]), &arn, &token));
}

static void expect_description(const Tercet__Pb__TableDescriptor *d, enum api_table_status status,
                               uint64_t id, const char *view) {
    struct api_table_description t = {.status = API_TABLE_ACTIVE};
    exec__describe_table_stream(d, &t);
    assert_int_equal(t.status, status);
    assert_int_equal(t.stream_id, id);
    assert_string_equal(t.stream_view ? t.stream_view : "", view);
}

static void stream_is_enabled_and_disabled(void **state) {
    Tercet__Pb__TableDescriptor *d = *state;
    for (uint64_t round = 0; round < 3; round++) { /* the clock stands still */
        assert_int_equal(exec__set_stream(&settings, &off, d), API_VALIDATION);
        expect_text("Table has no stream to disable: TableName: tab");
        assert_int_equal(exec__set_stream(&settings, &on, d), API_OK);
        assert_int_equal(d->n_captures, 1);
        expect_description(d, API_TABLE_UPDATING, NOW_MS + round, "NEW_IMAGE");
        assert_int_equal(exec__set_stream(&settings, &off, d), API_RESOURCE_IN_USE);
        d->captures[0]->state = STATE(ENABLED);
        expect_description(d, API_TABLE_ACTIVE, NOW_MS + round, "NEW_IMAGE");
        assert_int_equal(exec__set_stream(&settings, &on, d), API_VALIDATION);
        expect_text("Table already has an enabled stream: TableName: tab");
        assert_int_equal(exec__set_stream(&settings, &off, d), API_OK);
        expect_description(d, API_TABLE_UPDATING, NOW_MS + round, "");
        assert_int_equal(exec__set_stream(&settings, &on, d), API_RESOURCE_IN_USE);
        d->captures[0]->state = STATE(DISABLED);
        expect_description(d, API_TABLE_ACTIVE, NOW_MS + round, "");
        assert_int_equal(d->schema_version, 2 * (round + 1));
    }
}

static void rewound_stream_is_ignored_and_kept(void **state) {
    Tercet__Pb__TableDescriptor *d = *state;
    assert_int_equal(exec__enable_destination(&settings, &(struct api_kinesis){0}, d), API_OK);
    assert_int_equal(exec__set_stream(&settings, &on, d), API_OK);
    d->captures[0]->kind = TERCET__PB__CAPTURE_KIND__CAPTURE_STREAM;
    d->captures[0]->state = STATE(DISABLING);
    d->captures[1]->state = STATE(ENABLED);
    expect_description(d, API_TABLE_ACTIVE, NOW_MS + 1, "NEW_IMAGE");
    assert_true(exec__has_changing_capture(d));
    assert_int_equal(exec__set_stream(&settings, &off, d), API_OK);
    d->captures[1]->state = STATE(DISABLED);
    assert_int_equal(exec__set_stream(&settings, &on, d), API_OK);
    assert_int_equal(d->n_captures, 2);
    assert_int_equal(d->captures[0]->id, NOW_MS);
}

static void old_destinations_are_pruned(void **state) {
    Tercet__Pb__TableDescriptor *d = *state;
    const struct api_kinesis one = {.arn = TC_SLICE_LIT("one")}, two = {.arn = TC_SLICE_LIT("two")};
    assert_int_equal(exec__set_stream(&settings, &on, d), API_OK);
    d->captures[0]->state = STATE(DISABLED);
    for (int round = 0; round < 2 * EXEC_OLD_DESTINATIONS_MAX; round++) {
        assert_int_equal(exec__enable_destination(&settings, &one, d), API_OK);
        Tercet__Pb__Capture *k = d->captures[d->n_captures - 1];
        expect_description(d, API_TABLE_ACTIVE, NOW_MS, "");
        assert_int_equal(exec__disable_destination(&settings, &one, d), API_VALIDATION);
        k->state = STATE(ENABLED);
        assert_int_equal(exec__enable_destination(&settings, &two, d), API_VALIDATION);
        assert_int_equal(exec__disable_destination(&settings, &two, d), API_VALIDATION);
        assert_int_equal(exec__disable_destination(&settings, &one, d), API_OK);
        k->state = STATE(DISABLED);
    }
    assert_int_equal(d->n_captures, EXEC_OLD_DESTINATIONS_MAX + 2);
}

static struct tc_slice example_item(struct tc_arena *arena) {
    struct api_decoder decoder = {0};
    const struct api_get_item *in = api_decode(
        &decoder, api_op_find(TC_SLICE_LIT("DynamoDB_20120810.GetItem")),
        TC_SLICE_LIT("{\"TableName\":\"tab\",\"Key\":{\"id\":{\"S\":\"Fred\"}}}"), arena);
    api_decoder_deinit(&decoder);
    TC_ASSERT(in != NULL);
    return in->key;
}

static void records_are_written_and_checked(void **state) {
    (void)state;
    struct tc_arena arena = {0};
    struct api_stream_arn arn;
    char digits[] = "12";
    Tercet__Pb__ChangeRecord record = TERCET__PB__CHANGE_RECORD__INIT, *records = &record;
    Tercet__Pb__GetRecordsReply reply = TERCET__PB__GET_RECORDS_REPLY__INIT;
    assert_true(api_stream_arn_read(TC_SLICE_LIT(ARN), &arn));
    assert_true(exec__write_records(&text, &arn, &reply));
    expect_text("{\"Records\":[]}");
    record.sequence = record.event_id = reply.next_token = digits;
    record.kind = ENTRY_REMOVE;
    record.cause = ENTRY_BY_TTL;
    record.time_us = 5000042;
    record.keys = record.old_image = proto_bytes(example_item(&arena));
    reply.records = &records;
    reply.n_records = 1;
    reply.view = TERCET__PB__CAPTURE_VIEW__VIEW_OLD_IMAGE;
    reply.kind = TERCET__PB__CAPTURE_KIND__CAPTURE_KINESIS;
    assert_true(exec__write_records(&text, &arn, &reply));
    expect_text("{\"Records\":[{\"eventID\":\"12\",\"eventName\":\"REMOVE\","
                "\"eventVersion\":\"1.1\",\"eventSource\":\"aws:dynamodb\","
                "\"awsRegion\":\"eu-west-1\",\"dynamodb\":{"
                "\"ApproximateCreationDateTime\":5.000042,\"Keys\":{\"id\":{\"S\":\"Fred\"}},"
                "\"OldImage\":{\"id\":{\"S\":\"Fred\"}},\"SequenceNumber\":\"12\","
                "\"SizeBytes\":12,\"StreamViewType\":\"OLD_IMAGE\"},\"userIdentity\":{"
                "\"PrincipalId\":\"dynamodb.amazonaws.com\",\"Type\":\"Service\"}}],"
                "\"NextShardIterator\":\"" ARN "|1|12\"}");
    record.old_image.len--;
    assert_false(exec__write_records(&text, &arn, &reply));
    record.old_image.len++;
    record.kind = ENTRY_REMOVE + 1;
    assert_false(exec__write_records(&text, &arn, &reply));
    tc_arena_deinit(&arena);
}

/* ---- GetRecords, with the daemon, the clock and the HTTP response replaced by the linker */

static tc_err daemon_err;
static Tercet__Pb__StreamFault daemon_fault;
static enum api_error client_error;

void __wrap_streams_client_call(struct streams_client *client, const struct streams_call *call) {
    Tercet__Pb__GetRecordsReply reply = TERCET__PB__GET_RECORDS_REPLY__INIT;
    struct tc_buf bytes = {0};
    (void)client;
    reply.fault = daemon_fault;
    reply.issued_ms = NOW_MS - 3600000;
    proto_append(&bytes, &reply.base);
    call->done(call->user, daemon_err, tc_buf_slice(&bytes));
    tc_buf_deinit(&bytes);
}

uint64_t __wrap_route_wall_ms(struct route *r) {
    (void)r;
    return NOW_MS;
}

void __wrap_api_fail_with(struct api_request *req, enum api_error error, struct tc_slice message,
                          struct tc_slice more_members) {
    (void)req;
    client_error = error;
    tc_buf_clear(&text);
    tc_buf_append_slice(&text, message);
    tc_buf_append_slice(&text, more_members);
}

static enum api_error error_after(tc_err err, Tercet__Pb__StreamFault fault) {
    static struct exec exec = {.streams = (struct streams_client *)&exec};
    struct tc_arena arena = {0};
    const struct api_get_records in = {.iterator = TC_SLICE_LIT(ARN "|1|00ff")};
    struct api_request req = {.input = &in, .arena = &arena};
    daemon_err = err;
    daemon_fault = fault;
    client_error = API_OK;
    exec__get_records(exec__op_new(&exec, &req));
    tc_arena_deinit(&arena);
    return client_error;
}

#define FAULT(name) TERCET__PB__STREAM_FAULT__FAULT_##name

static void only_known_faults_are_client_errors(void **state) {
    (void)state;
    assert_int_equal(error_after(TC_OK, FAULT(ITERATOR_EXPIRED)), API_EXPIRED_ITERATOR);
    expect_text("Iterator expired. The iterator was created at time Mon Nov 18 13:36:44 UTC 2024 "
                "while right now it is Mon Nov 18 14:36:44 UTC 2024 which is further in the "
                "future than the tolerated delay of 900000 milliseconds.");
    assert_int_equal(error_after(TC_OK, FAULT(TRIMMED)), API_TRIMMED_DATA_ACCESS);
    expect_text("The data you are trying to access has been trimmed,\"TercetShardEnded\":true");
    assert_int_equal(error_after(TC_OK, FAULT(NO_SHARD)), API_RESOURCE_NOT_FOUND);
    assert_int_equal(error_after(TC_ENOTFOUND, FAULT(NO_SHARD)), API_INTERNAL_SERVER_ERROR);
    assert_int_equal(error_after(TC_OK, (Tercet__Pb__StreamFault)99), API_INTERNAL_SERVER_ERROR);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, new_table, free_table)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(arns_and_iterators_are_parsed),      TEST(stream_is_enabled_and_disabled),
        TEST(rewound_stream_is_ignored_and_kept), TEST(old_destinations_are_pruned),
        TEST(records_are_written_and_checked),    TEST(only_known_faults_are_client_errors),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
