/* Tests of backup, restore, export and import requests: validation before any lookup, and ARNs. */
#include "test_api.h"

#include "router/api/decode/api_decode.h"
#include "router/api/transfer/api_write_transfer.h"
#include "router/exec/exec_operations.h"
#include "schema/arn.h"

#include <stdio.h>
#include <string.h>

#define INVALID "One or more parameter values were invalid: "
#define ARN     "arn:aws:dynamodb:us-east-1:000000000000:table/tab"
#define BACKUP  "\"BackupArn\":\"" ARN "/backup/01733155200123-0a1b2c3d\""
#define POINT   "{\"TargetTableName\":\"new\",\"SourceTableName\":\"tab\""
#define FIVE    "{\"ReadCapacityUnits\":5,\"WriteCapacityUnits\":5}"
#define UNITS   "\"ProvisionedThroughputOverride\":" FIVE
#define EXPORT  "{\"TableArn\":\"" ARN "\",\"S3Bucket\":\"b\""
#define FROM    "\"IncrementalExportSpecification\":{\"ExportFromTime\":1733155200}"
#define IMPORT                                                                                     \
    "{\"S3BucketSource\":{\"S3Bucket\":\"b\"},\"TableCreationParameters\":{\"TableName\":\"tab\"," \
    "\"AttributeDefinitions\":[{\"AttributeName\":\"h\",\"AttributeType\":\"S\"}],\"KeySchema\":[" \
    "{\"AttributeName\":\"h\",\"KeyType\":\"HASH\"}],\"BillingMode\":\"PAY_PER_REQUEST\"}"

static const struct {
    const char *op, *body;
    const char *text; /* NULL: it is accepted */
} cases[] = {
    {"RestoreTableToPointInTime", POINT "}", NULL}, /* the executor reports the missing time */
    {"RestoreTableToPointInTime", "{\"TargetTableName\":\"new\"}",
     "One of SourceTableArn and SourceTableName must be given"},
    {"RestoreTableToPointInTime", POINT ",\"SourceTableArn\":\"" ARN "\"}",
     "Only one of SourceTableArn and SourceTableName can be given"},
    {"RestoreTableToPointInTime", POINT ",\"BillingModeOverride\":\"PAY_PER_REQUEST\"," UNITS "}",
     INVALID "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode "
             "is PAY_PER_REQUEST"},
    {"RestoreTableToPointInTime", POINT ",\"BillingModeOverride\":\"PROVISIONED\"}", NULL},
    {"RestoreTableToPointInTime", POINT ",\"SSESpecificationOverride\":{\"Enabled\":true}}", NULL},
    {"RestoreTableToPointInTime", POINT ",\"SSESpecificationOverride\":{\"Enabled\":false}}", NULL},
    {"RestoreTableToPointInTime", POINT ",\"GlobalSecondaryIndexOverride\":[]}", NULL},
    {"RestoreTableFromBackup", "{\"TargetTableName\":\"new\"," BACKUP "}", NULL},
    {"RestoreTableFromBackup", "{\"TargetTableName\":\"n\"," BACKUP "}",
     "1 validation error detected: Value 'n' at 'targetTableName' failed to satisfy constraint"},
    {"DescribeBackup",
     "{\"BackupArn\":\"arn:aws:dynamodb:us-east-1:123456789012:table/tab/backup/01-a\"}",
     "Access is denied"},
    {"ExportTableToPointInTime", EXPORT "}", NULL},
    {"ExportTableToPointInTime", EXPORT ",\"ExportFormat\":\"ION\"}", NULL},
    {"ExportTableToPointInTime", EXPORT ",\"ExportType\":\"INCREMENTAL_EXPORT\"}",
     INVALID "ExportType INCREMENTAL_EXPORT needs the ExportFromTime"},
    {"ExportTableToPointInTime", EXPORT ",\"ExportType\":\"INCREMENTAL_EXPORT\"," FROM "}", NULL},
    {"ExportTableToPointInTime",
     EXPORT ",\"ExportType\":\"INCREMENTAL_EXPORT\",\"ExportTime\":1," FROM "}",
     INVALID "ExportTime is not for INCREMENTAL_EXPORT"},
    {"ExportTableToPointInTime", EXPORT "," FROM "}",
     INVALID "IncrementalExportSpecification is for ExportType INCREMENTAL_EXPORT only"},
    {"ImportTable", IMPORT ",\"InputFormat\":\"DYNAMODB_JSON\"}", NULL},
    {"ImportTable", IMPORT ",\"InputFormat\":\"ION\"}", NULL},
    {"ImportTable",
     IMPORT ",\"InputFormat\":\"DYNAMODB_JSON\",\"InputFormatOptions\":{\"Csv\":{}}}",
     INVALID "InputFormatOptions are for InputFormat CSV only"},
    {"ImportTable",
     IMPORT ",\"InputFormat\":\"CSV\",\"InputFormatOptions\":{\"Csv\":{\"Delimiter\":\"x\"}}}",
     INVALID "Delimiter must be one of , ; : | tab and space"},
    {"ImportTable",
     IMPORT ",\"InputFormat\":\"CSV\",\"InputFormatOptions\":{\"Csv\":{\"Delimiter\":\"\\t\","
            "\"HeaderList\":[\"h\",\"a\",\"h\"]}}}",
     INVALID "HeaderList has a name twice: h"},
};

static void requests_are_checked(void **state) {
    (void)state;
    struct api_decoder decoder = {0};
    struct tc_arena arena;
    tc_arena_init(&arena, 1 << 20);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char target[128];
        (void)snprintf(target, sizeof target, "DynamoDB_20120810.%s", cases[i].op);
        tc_arena_reset(&arena);
        const void *input = api_decode(&decoder, api_op_find(tc_slice_str(target)),
                                       tc_slice_str(cases[i].body), &arena);
        struct tc_slice text = tc_buf_slice(&decoder.text);
        if ((input != NULL) != (cases[i].text == NULL) ||
            (input == NULL && !tc_slice_has_prefix(text, tc_slice_str(cases[i].text))))
            fail_msg("%s %s: %.*s", cases[i].op, cases[i].body, TC_SLICE_ARGS(text));
    }
    tc_arena_deinit(&arena);
    api_decoder_deinit(&decoder);
}

static void arns_of_table_resources(void **state) {
    (void)state;
    struct api_arn arn;
    struct tc_buf out = {0};
    struct tc_slice text = TC_SLICE_LIT(ARN "/backup/01-a");
    assert_true(api_arn_read(text, "backup", &arn));
    assert_true(tc_slice_eq(arn.table, TC_SLICE_LIT("tab")));
    assert_true(tc_slice_eq(arn.id, TC_SLICE_LIT("01-a")));
    api_arn_write(&out, arn);
    assert_true(tc_slice_eq(tc_buf_slice(&out), text));
    tc_buf_deinit(&out);
    static const char *const none[] = {
        "",
        "01-a",
        ARN,
        ARN "/backup",
        ARN "/backup/",
        ARN "/export/01-a",
        "arn:aws:s3:us-east-1:000000000000:table/tab/backup/01-a",
        "arn:aws:dynamodb:us-east-1:000000000000:table/t/backup/01-a"};
    for (size_t i = 0; i < sizeof none / sizeof none[0]; i++)
        assert_false(api_arn_read(tc_slice_str(none[i]), "backup", &arn));
    static const char *const names[][2] = {
        {ARN, "tab"}, {ARN "/export/01-a", "tab"}, {"tab", "tab"}, {"", ""}};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        assert_true(
            tc_slice_eq(api_arn_name(tc_slice_str(names[i][0])), tc_slice_str(names[i][1])));
}

static void failed_export_is_described(void **state) {
    (void)state;
    struct tc_buf out = {0};
    struct api_export_description e = {
        .job = {.arn = {TC_SLICE_LIT("us-east-1"), TC_SLICE_LIT("tab"), "export",
                        TC_SLICE_LIT("01-a")},
                .status = TC_SLICE_LIT("FAILED"),
                .started_ms = 1000,
                .ended_ms = 2500,
                .bucket = TC_SLICE_LIT("b"),
                .failure_code = TC_SLICE_LIT("S3NoSuchBucket"),
                .failure_text = TC_SLICE_LIT("no \"b\"")},
        .table_uuid = TC_SLICE_LIT("u"),
        .at_ms = 900,
        .from_ms = 100,
    };
    api_write_export(&out, &e);
    tc_buf_append_u8(&out, 0);
    assert_string_equal((const char *)out.data,
                        "{\"ExportDescription\":{\"ExportArn\":\"" ARN "/export/01-a\","
                        "\"ExportStatus\":\"FAILED\",\"StartTime\":1,\"EndTime\":2.5,"
                        "\"TableArn\":\"" ARN "\",\"TableId\":\"u\",\"S3Bucket\":\"b\","
                        "\"FailureCode\":\"S3NoSuchBucket\",\"FailureMessage\":\"no \\\"b\\\"\","
                        "\"ExportFormat\":\"DYNAMODB_JSON\",\"BilledSizeBytes\":0,\"ItemCount\":0,"
                        "\"ExportType\":\"INCREMENTAL_EXPORT\",\"IncrementalExportSpecification\":{"
                        "\"ExportFromTime\":0.1,\"ExportToTime\":0.9,"
                        "\"ExportViewType\":\"NEW_IMAGE\"}}}");
    tc_buf_deinit(&out);
}

const struct CMUnitTest api_recovery_tests[API_RECOVERY_TESTS] = {
    cmocka_unit_test(requests_are_checked),
    cmocka_unit_test(arns_of_table_resources),
    cmocka_unit_test(failed_export_is_described),
};
