/* Converts CSV rows to items. */
#include "transfer/format/csv_private.h"

#include "base/alloc.h"
#include "base/ascii.h"
#include "base/encode.h"

const char *transfer_csv_extend(struct transfer_csv_config *config,
                                const struct transfer_csv_options *options) {
    struct tc_slice list = tc_slice_str(options->types ? options->types : ""), name;
    enum csv_type type;
    while (list.len > 0)
        if (!csv__next_type(&list, &name, &type))
            return "--types takes a list such as price:N,sold:BOOL; the types are S, N, B, BOOL "
                   "and JSON";
    if (options->decimal) {
        const bool point = strcmp(options->decimal, "point") == 0;
        if (!point && strcmp(options->decimal, "comma") != 0)
            return "--decimal is either point or comma";
        config->decimal = point ? TRANSFER_DECIMAL_POINT : TRANSFER_DECIMAL_COMMA;
    }
    if (options->apostrophes) {
        const bool keep = strcmp(options->apostrophes, "keep") == 0;
        if (!keep && strcmp(options->apostrophes, "remove") != 0)
            return "--apostrophes is either keep or remove";
        config->apostrophes = keep ? TRANSFER_APOSTROPHES_KEEP : TRANSFER_APOSTROPHES_REMOVE;
    }
    config->types = options->types;
    config->extended = true;
    return NULL;
}

struct transfer_csv *transfer_csv_new(struct transfer_text *text,
                                      const struct transfer_csv_config *config) {
    struct transfer_csv *c = tc_calloc(1, sizeof *c);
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
    tc_buf_deinit(&c->scratch);
    tc_arena_deinit(&c->arena);
    json_item_deinit(&c->json);
    item_builder_deinit(&c->builder);
    free(c->columns);
    free(c);
}

const char *transfer_csv_why(const struct transfer_csv *c) {
    return c->why;
}

/* ---- values */

static tc_err put_binary(struct transfer_csv *c, const struct csv_column *column,
                         struct tc_slice text) {
    size_t len = 0;
    uint8_t *to = tc_buf_reserve(&c->scratch, text.len + 1);
    if (!tc_base64_decode(csv__unescape(text), to, &len))
        return csv__reject_cell(c, column, text, "is not valid base64, but the column has type B");
    item_put_binary(&c->values, tc_slice(to, len));
    return TC_OK;
}

static tc_err put_bool(struct transfer_csv *c, const struct csv_column *column,
                       struct tc_slice text) {
    static const char *const WORDS[] = {"false", "true", "no", "yes", "0", "1", "f", "t"};
    for (size_t i = 0; i < sizeof WORDS / sizeof *WORDS; i++)
        if (tc_ascii_eq(text, tc_slice_str(WORDS[i]))) {
            item_put_bool(&c->values, i % 2 == 1);
            return TC_OK;
        }
    return csv__reject_cell(c, column, text,
                            "is neither true nor false, but the column has type BOOL");
}

static tc_err put_json(struct transfer_csv *c, const struct csv_column *column,
                       struct tc_slice text) {
    struct json_diag diag = {0};
    tc_arena_reset(&c->arena);
    struct json_reader r = json_reader(text, &c->arena, JSON_ITEM_DEPTH);
    if (json_item_read_value(&c->json, &r, &c->values, &diag) == TC_OK && json_end(&r) == TC_OK)
        return TC_OK;
    const bool explained = diag.kind == JSON_DIAG_VALIDATION;
    return csv__reject(
        c, TC_EINVAL, "%s: \"%s\" is not a valid DynamoDB JSON value, such as {\"SS\":[\"a\"]}%s%s",
        csv__quote(column->name).text, csv__quote(text).text, explained ? ": " : "",
        explained ? diag.text : "");
}

/* Append the cell's value to c->values, or nothing if the cell is empty. */
static tc_err put_value(struct transfer_csv *c, struct csv_column *column, struct tc_slice cell) {
    const struct tc_slice text = column->type == CSV_S ? cell : csv__trim(cell);
    if (cell.len == 0 || (text.len == 0 && c->config.extended))
        return TC_OK;
    switch (column->type) {
    case CSV_N:
        return csv__put_number(c, column, text);
    case CSV_B:
        return put_binary(c, column, text);
    case CSV_BOOL:
        return put_bool(c, column, text);
    case CSV_JSON:
        return put_json(c, column, text);
    case CSV_S:
        break;
    }
    item_put_string(&c->values, c->escaped ? csv__unescape(text) : text);
    return TC_OK;
}

/* ---- rows */

static bool row_is_empty(const struct transfer_csv *c) {
    for (size_t i = 0; i < csv__cell_count(c); i++)
        if ((csv__cell_info(c, i)->quoted ? csv__cell(c, i) : csv__trim(csv__cell(c, i))).len > 0)
            return false;
    return true;
}

static bool row_fits_columns(const struct transfer_csv *c) {
    const size_t cells = csv__cell_count(c);
    for (size_t i = c->column_count; i < cells; i++)
        if (csv__cell(c, i).len > 0)
            return false;
    return cells >= c->column_count && cells <= c->row_cells;
}

/* A table that was copied from Markdown ends with this line. */
static bool row_is_code_fence(const struct transfer_csv *c) {
    return c->config.extended && c->column_count > 1 && csv__cell_count(c) == 1 &&
           tc_slice_eq(csv__cell(c, 0), TC_SLICE_LIT("```"));
}

/* Concatenated files repeat their header, possibly with a byte-order mark. */
static bool row_repeats_header(const struct transfer_csv *c) {
    const struct tc_slice mark = TC_SLICE_LIT("\xef\xbb\xbf");
    /* A single untyped heading may just as well be a key, as in a list of words. */
    if (!c->config.extended || (c->column_count == 1 && !c->typed) || !row_fits_columns(c))
        return false;
    for (size_t i = 0; i < c->column_count; i++) {
        struct tc_slice text = csv__trim(csv__cell(c, i));
        if (i == 0 && tc_slice_has_prefix(text, mark)) {
            text = tc_slice_from(text, mark.len);
            if (text.len >= 2 && text.data[0] == '"') /* the mark hid the quotes from the parser */
                text = tc_slice(text.data + 1, text.len - 2);
        }
        if (!tc_slice_eq(text, c->columns[i].heading))
            return false;
    }
    return true;
}

/* Many programs quote all text. `tercet export` does not, so such a file is not one of its own. */
static bool row_has_needless_quotes(const struct transfer_csv *c) {
    for (size_t i = 0; i < csv__cell_count(c); i++)
        if (csv__cell_info(c, i)->quoted && !csv__needs_quotes(csv__unescape(csv__cell(c, i))))
            return true;
    return false;
}

/* Look at the first rows to learn the format of the numbers, and whether all rows end with extra
 * separators. If only some do, their cells were probably shifted by an unquoted separator. */
static void survey_rows(struct transfer_csv *c) {
    size_t fewest_cells = SIZE_MAX, lines, bytes = 0;
    for (size_t ahead = 0; ahead < CSV_LOOKAHEAD_LINES && bytes < CSV_LOOKAHEAD_BYTES;
         ahead += lines) {
        const tc_err err = csv__parse_row(c, ahead, c->separator, &lines);
        if (err != TC_OK && !csv__is_row_error(err))
            break; /* the reader gets the same error when it reaches this row */
        bytes = c->held.len;
        if (err != TC_OK || row_is_empty(c) || !row_fits_columns(c) || row_repeats_header(c))
            continue;
        if (c->config.apostrophes == TRANSFER_APOSTROPHES_DETECT && !c->typed &&
            row_has_needless_quotes(c))
            c->escaped = false;
        if (csv__cell_count(c) < fewest_cells)
            fewest_cells = csv__cell_count(c);
        for (size_t i = 0; i < c->column_count; i++)
            if (c->columns[i].type == CSV_N)
                (void)csv__observe_number(c, &c->columns[i], csv__trim(csv__cell(c, i)));
    }
    c->row_cells = c->header_cells;
    if (fewest_cells != SIZE_MAX && fewest_cells > c->header_cells) {
        c->row_cells = fewest_cells;
        csv__note(c, 0,
                  "the rows have more cells than the header; ignoring the empty ones at the end");
    }
}

static tc_err row_to_item(struct transfer_csv *c) {
    if (!row_fits_columns(c))
        return csv__reject(c, TC_EINVAL,
                           "the row has %zu cells, but there are %zu columns; check for a missing "
                           "separator or an unquoted one inside a cell",
                           csv__cell_count(c), c->column_count);
    if (c->config.extended)
        csv__report_doubts(c);
    tc_buf_clear(&c->values);
    tc_buf_clear(&c->item);
    c->builder.count = 0;
    size_t name_bytes = 0;
    for (size_t i = 0; i < c->column_count; i++) {
        const size_t at = c->values.len;
        if (c->columns[i].name.len > 0)
            TC_TRY(put_value(c, &c->columns[i], csv__cell(c, i)));
        c->columns[i].value_bytes = c->values.len - at;
        name_bytes += c->columns[i].value_bytes > 0 ? c->columns[i].name.len : 0;
    }
    if (name_bytes + c->values.len > ITEM_ENCODED_BYTES_MAX)
        return csv__reject(c, TC_ELIMIT, "Item size has exceeded the maximum allowed size");
    /* The builder points into `values`, which no longer grows. */
    for (size_t i = 0, at = 0; i < c->column_count; at += c->columns[i++].value_bytes)
        if (c->columns[i].value_bytes > 0)
            item_builder_add(&c->builder, c->columns[i].name,
                             tc_slice(c->values.data + at, c->columns[i].value_bytes));
    if (item_builder_finish(&c->builder, &c->item) != TC_OK)
        return csv__reject(c, TC_EINVAL,
                           "two columns of the same attribute have values; clear one of them");
    return TC_OK;
}

/* Read the next row that has data. */
static tc_err next_row(struct transfer_csv *c) {
    if (!c->begun) {
        c->begun = true;
        c->row_cells = SIZE_MAX;
        TC_TRY(csv__read_header(c));
        if (c->config.extended)
            survey_rows(c);
    }
    for (;;) {
        size_t lines;
        c->line = c->text->lines + 1; /* in case the file cannot be read any further */
        const tc_err err = csv__parse_row(c, 0, c->separator, &lines);
        if (err == TC_OK || csv__is_row_error(err))
            csv__consume(c, lines);
        TC_TRY(err);
        if (row_repeats_header(c)) {
            if (c->repeated_headers++ == 0)
                csv__note(c, c->line, "skipping each line that repeats the column names");
        } else if (!row_is_empty(c) && !row_is_code_fence(c)) {
            return TC_OK;
        }
    }
}

tc_err transfer_csv_next(struct transfer_csv *c, struct tc_slice *ret_item, uint64_t *ret_line) {
    const tc_err err = c->failed != TC_OK ? c->failed : next_row(c);
    *ret_line = c->line;
    if (!csv__is_row_error(err))
        c->failed = err;
    TC_TRY(err);
    TC_TRY(row_to_item(c));
    *ret_item = tc_buf_slice(&c->item);
    return TC_OK;
}
