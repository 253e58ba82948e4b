#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "transfer/layout.h"

static void names_and_checksums(void **state) {
    (void)state;
    char id[TRANSFER_ID_BYTES], name[TRANSFER_DATA_NAME_BYTES], md5[TRANSFER_MD5_BYTES],
        etag[TRANSFER_ETAG_BYTES];
    transfer_export_id(1693685827463, 0x2d8752fd, id);
    assert_string_equal(id, "01693685827463-2d8752fd");
    transfer_data_name((const uint8_t *)"0123456789abcdef", name);
    assert_string_equal(name, "gaytemzugu3doobzmfrggzdfmy");
    transfer_md5(TC_SLICE_EMPTY, md5);
    assert_string_equal(md5, "1B2M2Y8AsgTpgAmY7PhCfg==");
    transfer_etag(TC_SLICE_EMPTY, etag); /* MD5 of that MD5's bytes */
    assert_string_equal(etag, "59adb24ef3cdbe0297f05b395827453f-1");
}

static void data_files(void **state) {
    (void)state;
    struct tc_arena arena = {0};
    struct tc_buf out = {0};
    struct transfer_data_file f;
    const char *line = "{\"itemCount\":8,\"md5Checksum\":\"sQMSpEILNgoQmarvDFonGQ==\",\"etag\":"
                       "\"af83d6f217c19b8b0fff8023d8ca4716-1\",\"dataFileS3Key\":\"AWSDynamoDB/"
                       "01693685827463-2d8752fd/data/asdl123dasas.json.gz\"}\n";
    assert_int_equal(transfer_data_file_read(tc_slice_str(line), &arena, &f), TC_OK);
    assert_int_equal(f.items, 8);
    transfer_data_file_write(&out, &f);
    assert_true(tc_slice_eq(tc_buf_slice(&out), tc_slice_str(line)));
    assert_int_equal(transfer_data_file_read(TC_SLICE_LIT("{}"), &arena, &f), TC_EINVAL);
    assert_int_equal(transfer_data_file_read(TC_SLICE_LIT("x"), &arena, &f), TC_EINVAL);
    tc_buf_deinit(&out);
    tc_arena_deinit(&arena);
}

static void summaries_round_trip(void **state) {
    (void)state;
    struct tc_arena arena = {0};
    struct tc_buf out = {0};
    struct transfer_summary s = {
        .export_arn = TC_SLICE_LIT("arn:e"),
        .table_arn = TC_SLICE_LIT("arn:t"),
        .table_id = TC_SLICE_LIT("id"),
        .started_ms = 1604474914028,
        .ended_ms = 1604475223897,
        .at_ms = 1604474914028,
        .bucket = TC_SLICE_LIT("b"),
        .sse_algorithm = TC_SLICE_LIT("AES256"),
        .files_key = TC_SLICE_LIT("AWSDynamoDB/x/manifest-files.json"),
        .items = 8,
        .format = TC_SLICE_LIT("DYNAMODB_JSON"),
    };
    transfer_summary_write(&out, &s);
    assert_true(tc_slice_eq(
        tc_buf_slice(&out),
        TC_SLICE_LIT("{\"version\":\"2020-06-30\",\"exportArn\":\"arn:e\",\"startTime\":"
                     "\"2020-11-04T07:28:34.028Z\",\"endTime\":\"2020-11-04T07:33:43.897Z\","
                     "\"tableArn\":\"arn:t\",\"tableId\":\"id\",\"exportTime\":"
                     "\"2020-11-04T07:28:34.028Z\",\"s3Bucket\":\"b\",\"s3Prefix\":null,"
                     "\"s3SseAlgorithm\":\"AES256\",\"s3SseKmsKeyId\":null,"
                     "\"manifestFilesS3Key\":\"AWSDynamoDB/x/manifest-files.json\","
                     "\"billedSizeBytes\":0,\"itemCount\":8,\"outputFormat\":\"DYNAMODB_JSON\","
                     "\"exportType\":\"FULL_EXPORT\"}")));
    struct transfer_summary back;
    assert_int_equal(transfer_summary_read(tc_buf_slice(&out), &arena, &back), TC_OK);
    assert_int_equal(back.items, 8);
    assert_int_equal(back.to_ms, 0);
    s.from_ms = 1604474914028;
    s.to_ms = 1604475223897;
    tc_buf_clear(&out);
    transfer_summary_write(&out, &s);
    assert_non_null(memmem(out.data, out.len, "\"outputView\":\"NEW_IMAGE\"", 24));
    assert_int_equal(transfer_summary_read(tc_buf_slice(&out), &arena, &back), TC_OK);
    assert_int_not_equal(back.to_ms, 0);
    assert_int_equal(transfer_summary_read(TC_SLICE_LIT("{}"), &arena, &back), TC_EINVAL);
    tc_buf_deinit(&out);
    tc_arena_deinit(&arena);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_and_checksums),
        cmocka_unit_test(data_files),
        cmocka_unit_test(summaries_round_trip),
    };
    return cmocka_run_group_tests_name("transfer layout", tests, NULL, NULL);
}
