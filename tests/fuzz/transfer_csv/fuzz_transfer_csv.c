/* Reads arbitrary bytes as `tercet import` reads CSV, with options chosen by the first two bytes.
 * Each row must either fail with a message or be an item that survives a trip through typed CSV. */
#include "base/assert.h"
#include "transfer/format/csv.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static const struct transfer_attribute KEY = {
    {(const uint8_t *)"id", 2}, ITEM_S, TRANSFER_KEY_HASH, false};

static void check_note(void *user, uint64_t line, const char *text) {
    (void)user, (void)line;
    TC_ASSERT(text[0] && !strchr(text, '\33'));
}

static void check_round_trip(struct tc_slice item) {
    const struct transfer_csv_config config = {
        .attributes = &KEY, .attribute_count = 1, .extended = true};
    struct transfer_columns columns = {.style = TRANSFER_CSV_TYPED};
    struct tc_buf file = {0};
    struct transfer_memory m;
    struct transfer_text text;
    struct tc_slice back;
    uint64_t line;
    transfer_columns_add_name(&columns, KEY.name);
    transfer_columns_add(&columns, item);
    transfer_csv_write_header(&file, &columns);
    transfer_csv_write_row(&file, &columns, item);
    transfer_memory_init(&m, tc_buf_slice(&file));
    transfer_text_init(&text, &m.source, 0);
    struct transfer_csv *c = transfer_csv_new(&text, &config);
    TC_ASSERT(transfer_csv_next(c, &back, &line) == TC_OK && tc_slice_eq(back, item));
    TC_ASSERT(transfer_csv_next(c, &back, &line) == TC_EEND);
    transfer_csv_free(c);
    transfer_text_deinit(&text);
    transfer_columns_deinit(&columns);
    tc_buf_deinit(&file);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    static const char *const ENCODINGS[] = {NULL,     "utf8",   "sjis",   "cp1251",
                                            "cp1258", "utf-16", "euc-kr", "iso-2022-jp"};
    if (len < 2)
        return 0;
    const struct tc_slice names[] = {KEY.name, TC_SLICE_LIT("n")};
    const struct transfer_csv_config config = {
        .names = data[0] & 8 ? names : NULL,
        .name_count = data[0] & 8 ? 2 : 0,
        .attributes = &KEY,
        .attribute_count = 1,
        .note = check_note,
        .extended = true,
        .types = data[0] & 16 ? "n:N,j:JSON" : NULL,
        .decimal = (enum transfer_decimal)(data[1] % 3),
        .apostrophes = (enum transfer_apostrophes)(data[1] / 3 % 3),
    };
    struct transfer_memory m;
    struct transfer_text text;
    struct tc_slice item;
    struct item_value v;
    uint64_t line, previous = 0;
    tc_err err;
    transfer_memory_init(&m, tc_slice(data + 2, len - 2));
    transfer_text_init(&text, &m.source, 0);
    transfer_text_set_encoding(&text, ENCODINGS[data[0] & 7], check_note, NULL);
    struct transfer_csv *c = transfer_csv_new(&text, &config);
    while ((err = transfer_csv_next(c, &item, &line)) != TC_EEND && err != TC_ETYPE) {
        TC_ASSERT(line > previous);
        previous = line;
        TC_ASSERT(err == TC_OK ? item_check(item) == TC_OK : transfer_csv_why(c)[0] != 0);
        if (err == TC_OK && item_get(item, KEY.name, &v))
            check_round_trip(item);
    }
    TC_ASSERT(transfer_csv_next(c, &item, &line) == err);
    transfer_csv_free(c);
    transfer_text_deinit(&text);
    return 0;
}
