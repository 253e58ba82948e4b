/* Converts CSV rows to items. */
#include "transfer/format/csv_private.h"

#include "base/assert.h"
#include "core/json/json.h"

#include <stdlib.h>

enum {
    VALUE_BYTES = 64, /* encoding overhead per cell: type and length, or an entire number */
};

struct transfer_csv *transfer_csv_new(struct transfer_text *text,
                                      const struct transfer_csv_config *config) {
    struct transfer_csv *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL);
    c->text = text;
    c->config = *config;
    return c;
}

void transfer_csv_free(struct transfer_csv *c) {
    if (c == NULL)
        return;
    tc_buf_deinit(&c->held);
    tc_buf_deinit(&c->lines);
    tc_buf_deinit(&c->content);
    tc_buf_deinit(&c->cells);
    tc_buf_deinit(&c->values);
    tc_buf_deinit(&c->item);
    tc_buf_deinit(&c->names);
    item_builder_deinit(&c->builder);
    free(c->columns);
    free(c);
}

const char *transfer_csv_why(const struct transfer_csv *c) {
    return c->why;
}

static tc_err put_binary(struct transfer_csv *c, struct tc_slice name, struct tc_slice text) {
    struct tc_buf bytes = {0};
    size_t len = 0, bad_at;
    uint8_t *to = tc_buf_reserve(&bytes, text.len + 1);
    enum json_base64_fault fault = json_base64_decode(text, to, &len, &bad_at);
    if (fault == JSON_BASE64_OK)
        item_put_binary(&c->values, tc_slice(to, len));
    tc_buf_deinit(&bytes);
    return fault == JSON_BASE64_OK
               ? TC_OK
               : csv__reject(
                     c, TC_EINVAL,
                     "%s: \"%s\" is not valid base64; the table defines this attribute as binary",
                     csv__quote(name).text, csv__quote(text).text);
}

static tc_err put_value(struct transfer_csv *c, const struct csv_column *column,
                        struct tc_slice cell) {
    if (column->type == ITEM_B)
        return put_binary(c, column->name, csv__trim(cell));
    if (column->type != ITEM_N) {
        item_put_string(&c->values, cell);
        return TC_OK;
    }
    tc_err err = item_put_number(&c->values, csv__trim(cell));
    if (err == TC_OK)
        return TC_OK;
    return csv__reject(
        c, TC_EINVAL,
        "%s: \"%s\" is not a valid number%s; the table defines this attribute as a number",
        csv__quote(column->name).text, csv__quote(cell).text,
        err == TC_ELIMIT ? " (more than 38 digits, or out of range)" : "");
}

static bool row_is_empty(const struct transfer_csv *c) {
    return csv__trim(tc_buf_slice(&c->content)).len == 0;
}

static tc_err row_to_item(struct transfer_csv *c) {
    const size_t cells = csv__cell_count(c);
    for (size_t i = c->column_count; i < cells; i++)
        if (csv__cell(c, i).len > 0)
            return csv__reject(c, TC_EINVAL,
                               "the row has %zu cells, but there are %zu columns; check for a "
                               "missing separator or an unquoted one inside a cell",
                               cells, c->column_count);
    if (cells < c->column_count)
        return csv__reject(c, TC_EINVAL,
                           "the row has %zu cells, but there are %zu columns; check for a missing "
                           "separator or an unquoted one inside a cell",
                           cells, c->column_count);
    tc_buf_clear(&c->values);
    tc_buf_clear(&c->item);
    c->builder.count = 0;
    /* The builder points into `values`, so reserve enough space that it is never reallocated. */
    const uint8_t *values = tc_buf_reserve(&c->values, c->content.len + cells * VALUE_BYTES);
    for (size_t i = 0; i < c->column_count; i++) {
        const struct csv_column *column = &c->columns[i];
        const struct tc_slice cell = csv__cell(c, i);
        if (cell.len == 0 || column->name.len == 0)
            continue;
        size_t at = c->values.len;
        TC_TRY(put_value(c, column, cell));
        item_builder_add(&c->builder, column->name,
                         tc_slice(c->values.data + at, c->values.len - at));
    }
    TC_ASSERT(c->values.data == values);
    if (item_builder_finish(&c->builder, &c->item) != TC_OK)
        return csv__reject(c, TC_EINVAL, "two columns have the same name; rename one of them");
    return TC_OK;
}

tc_err transfer_csv_next(struct transfer_csv *c, struct tc_slice *ret_item, uint64_t *ret_line) {
    size_t lines;
    if (c->failed == TC_OK && !c->begun)
        c->failed = csv__read_header(c);
    do {
        if (c->failed != TC_OK)
            return c->failed;
        tc_err err = csv__parse_row(c, 0, c->separator, &lines, ret_line);
        if (err == TC_EINVAL || err == TC_ELIMIT) {
            csv__consume(c, 1);
            return err;
        }
        c->failed = err;
        if (err == TC_OK)
            csv__consume(c, lines);
    } while (c->failed != TC_OK || row_is_empty(c));
    TC_TRY(row_to_item(c));
    *ret_item = tc_buf_slice(&c->item);
    return TC_OK;
}
