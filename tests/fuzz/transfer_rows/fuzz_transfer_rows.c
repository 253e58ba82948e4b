/* Imports arbitrary bytes as a file. Reading must terminate, and each row must either fail with a
 * message or be a canonical item with its keys. */
#include "base/assert.h"
#include "transfer/rows.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    const struct transfer_attribute attributes[] = {
        {TC_SLICE_LIT("id"), ITEM_S, TRANSFER_KEY_HASH, false},
        {TC_SLICE_LIT("at"), ITEM_N, TRANSFER_KEY_RANGE, false},
        {TC_SLICE_LIT("raw"), ITEM_B, TRANSFER_KEY_NONE, false},
    };
    const struct transfer_rows_config config = {
        .format = TRANSFER_FORMAT_ANY,
        .codec = TRANSFER_ANY,
        .csv = {.attributes = attributes, .attribute_count = 3},
    };
    struct transfer_memory m;
    struct transfer_row row;
    struct tc_buf out = {0};
    uint64_t line = 0;
    tc_err err;
    transfer_memory_init(&m, tc_slice(data, len));
    struct transfer_rows *rows = transfer_rows_new(&m.source, &config);
    while ((err = transfer_rows_next(rows, &row)) == TC_OK || transfer_rows_can_continue(err)) {
        TC_ASSERT(row.line > 0 && row.line >= line); /* a line may hold several objects */
        line = row.line;
        if (err != TC_OK) {
            TC_ASSERT(transfer_rows_why(rows)[0]);
            continue;
        }
        struct item_value v;
        struct tc_slice item = row.record.is_change ? row.record.keys : row.record.item;
        TC_ASSERT(item_check(item) == TC_OK);
        TC_ASSERT(item_get(item, TC_SLICE_LIT("id"), &v) && v.type == ITEM_S);
        tc_buf_clear(&out);
        transfer_json_write(&out, &row.record);
    }
    TC_ASSERT(transfer_rows_next(rows, &row) == err);
    transfer_rows_free(rows);
    tc_buf_deinit(&out);
    return 0;
}
