/* Reads arbitrary bytes in each JSON mode. Every row must consume input, every error must have a
 * message, and every item must survive a round trip through DynamoDB JSON. */
#include "base/assert.h"
#include "transfer/rows.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check_record(const struct transfer_record *record) {
    struct transfer_json json = {0};
    struct transfer_record back;
    struct tc_buf line = {0};
    transfer_json_write(&line, record);
    TC_ASSERT(transfer_json_read(&json, tc_buf_slice(&line), &back) == TC_OK);
    TC_ASSERT(tc_slice_eq(back.item, record->item) && tc_slice_eq(back.keys, record->keys));
    TC_ASSERT(record->names.len == 0 || item_check(record->names) == TC_OK);
    TC_ASSERT(record->values.len == 0 || item_check(record->values) == TC_OK);
    transfer_json_deinit(&json);
    tc_buf_deinit(&line);
}

static void read_file(struct tc_slice bytes, struct transfer_rows_config config) {
    const struct transfer_attribute attributes[] = {
        {TC_SLICE_LIT("id"), ITEM_S, TRANSFER_KEY_HASH, false},
        {TC_SLICE_LIT("raw"), ITEM_B, TRANSFER_KEY_NONE, false},
    };
    struct transfer_memory m;
    struct transfer_row row;
    tc_err err = TC_OK;
    config.csv = (struct transfer_csv_config){.attributes = attributes, .attribute_count = 2};
    transfer_memory_init(&m, bytes);
    struct transfer_rows *rows = transfer_rows_new(&m.source, &config);
    for (size_t count = 0; err == TC_OK || transfer_rows_can_continue(err); count++) {
        TC_ASSERT(count <= bytes.len);
        err = transfer_rows_next(rows, &row);
        if (err == TC_OK)
            check_record(&row.record);
        else
            TC_ASSERT(err == TC_EEND || transfer_rows_why(rows)[0]);
    }
    transfer_rows_free(rows);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    const struct transfer_rows_config configs[] = {
        {.format = TRANSFER_FORMAT_ANY, .target_table = "one"},
        {.format = TRANSFER_FORMAT_JSON, .source_table = "two"},
        {.format = TRANSFER_FORMAT_JSON, .plain_json = true},
        {.format = TRANSFER_FORMAT_JSON, .conditions = true},
    };
    for (size_t i = 0; i < sizeof configs / sizeof *configs; i++)
        read_file(tc_slice(data, len), configs[i]);
    return 0;
}
