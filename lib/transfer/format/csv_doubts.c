/* Reports cells that are valid, but may not mean what their author intended. */
#include "transfer/format/csv_private.h"

#include "base/ascii.h"
#include "base/bytes.h"

static const char *const MESSAGES[] = {
    [CSV_DOUBT_DECIMAL_POINT] =
        "is read in the format 1,234.5; use --decimal comma if that is wrong",
    [CSV_DOUBT_DECIMAL_COMMA] =
        "is read in the format 1.234,5; use --decimal point if that is wrong",
    [CSV_DOUBT_ROUNDED] = "looks like a long number that a spreadsheet has rounded; if so, format "
                          "the column as text and save the file again",
    [CSV_DOUBT_LEADING_ZEROS] = "loses its leading zeros as a number; use type S to keep them",
    [CSV_DOUBT_SPACES] = "is imported with the whitespace around it",
    [CSV_DOUBT_BYTE_ORDER_MARK] = "is imported with an invisible byte-order mark; if files were "
                                  "concatenated, import them separately",
    [CSV_DOUBT_ERROR_VALUE] = "looks like a spreadsheet's error value, and is imported as text",
    [CSV_DOUBT_TEXT_FORMULA] = "is a spreadsheet formula, and is imported with its = and quotes",
    [CSV_DOUBT_SWALLOWED_ROWS] = "seems to contain other rows; check for a stray quote",
    [CSV_DOUBT_TOTAL] =
        "looks like the label of a row of totals, but the row is treated as an item",
    [CSV_DOUBT_HEADER] = "looks like part of another header, but the row is treated as an item and "
                         "the columns stay the same",
    [CSV_DOUBT_APOSTROPHE_KEPT] =
        "keeps its apostrophe; use --apostrophes remove if it only escapes a formula",
    [CSV_DOUBT_APOSTROPHE_REMOVED] = "is imported without the apostrophe that escapes a formula; "
                                     "use --apostrophes keep if it is part of the text",
};

void csv__doubt(const struct transfer_csv *c, struct csv_column *column, enum csv_doubt doubt,
                struct tc_slice cell) {
    if (column->doubts & (1u << doubt))
        return;
    column->doubts |= 1u << doubt;
    csv__note(c, c->line, "%s: \"%s\" %s (reported once per column)", csv__quote(column->name).text,
              csv__quote(cell).text, MESSAGES[doubt]);
}

/* Spreadsheets save numbers of 12 or more digits in the form 1.23457E+15. */
static bool is_rounded(struct tc_slice s) {
    s = tc_slice_from(s, tc_slice_has_prefix(s, TC_SLICE_LIT("-")));
    if (s.data == NULL || csv__count_digits(s) != 1)
        return false;
    s = tc_slice_from(s, 1);
    if (s.len > 0 && (s.data[0] == '.' || s.data[0] == ','))
        s = tc_slice_from(s, 1 + csv__count_digits(tc_slice_from(s, 1)));
    if (s.len < 4 || (s.data[0] != 'E' && s.data[0] != 'e') || s.data[1] != '+')
        return false;
    s = tc_slice_from(s, s.data[2] == '0' ? 3 : 2);
    return s.len == 2 && csv__count_digits(s) == 2 && tc_slice_cmp(s, TC_SLICE_LIT("11")) >= 0;
}

static bool is_one_of(struct tc_slice s, const char *const *words) {
    for (; *words; words++)
        if (tc_ascii_eq(s, tc_slice_str(*words)))
            return true;
    return false;
}

static bool is_error_value(struct tc_slice s) {
    static const char *const ERRORS[] = {"#N/A",  "#REF!",  "#VALUE!", "#DIV/0!", "#NAME?",
                                         "#NUM!", "#NULL!", "#SPILL!", "#ERROR!", NULL};
    return tc_slice_has_prefix(s, TC_SLICE_LIT("#")) && is_one_of(s, ERRORS);
}

static bool is_total(struct tc_slice s) {
    static const char *const LABELS[] = {"total", "totals", "subtotal", "grand total", "sum",
                                         "summe", "gesamt", "totale",   "totaal",      "Итого",
                                         "合計",  "合计",   "합계",     NULL};
    if (s.len > 0 && s.data[s.len - 1] == ':')
        s.len--;
    return is_one_of(s, LABELS);
}

/* Two stray quotes in one column join the rows between them into a cell, which then has a row's
 * worth of separators for each line break. */
static bool has_swallowed_rows(const struct transfer_csv *c, struct tc_slice s) {
    const uint8_t line_end = tc_slice_has_byte(s, '\n') ? '\n' : '\r';
    size_t breaks = 0, separators = 0;
    for (size_t i = 0; i < s.len; i++) {
        breaks += s.data[i] == line_end;
        separators += s.data[i] == c->separator;
    }
    return breaks > 0 && separators == breaks * (c->header_cells - 1);
}

static void check_string(const struct transfer_csv *c, size_t i) {
    struct csv_column *column = &c->columns[i];
    const struct tc_slice cell = csv__cell(c, i), text = csv__trim(cell);
    const bool quoted = csv__cell_info(c, i)->quoted;
    if (!quoted && text.len != cell.len)
        csv__doubt(c, column, CSV_DOUBT_SPACES, cell);
    if (quoted && has_swallowed_rows(c, cell))
        csv__doubt(c, column, CSV_DOUBT_SWALLOWED_ROWS, cell);
    if (tc_slice_has_prefix(cell, TC_SLICE_LIT("\xef\xbb\xbf")))
        csv__doubt(c, column, CSV_DOUBT_BYTE_ORDER_MARK, cell);
    if (is_error_value(text))
        csv__doubt(c, column, CSV_DOUBT_ERROR_VALUE, cell);
    if (tc_slice_has_prefix(text, TC_SLICE_LIT("=\"")))
        csv__doubt(c, column, CSV_DOUBT_TEXT_FORMULA, cell);
    if (c->config.apostrophes == TRANSFER_APOSTROPHES_DETECT && !c->typed &&
        csv__unescape(cell).len != cell.len)
        csv__doubt(c, column, c->escaped ? CSV_DOUBT_APOSTROPHE_REMOVED : CSV_DOUBT_APOSTROPHE_KEPT,
                   cell);
}

void csv__report_doubts(const struct transfer_csv *c) {
    for (size_t i = 0; i < c->column_count; i++) {
        struct csv_column *column = &c->columns[i];
        const struct tc_slice text = csv__trim(csv__cell(c, i));
        if ((i == 0 || column->is_key) && is_total(text))
            csv__doubt(c, column, CSV_DOUBT_TOTAL, text);
        if (column->name.len == 0)
            continue;
        if (tc_slice_eq(text, c->key_heading) && text.len > 0)
            csv__doubt(c, column, CSV_DOUBT_HEADER, text);
        if (is_rounded(text))
            csv__doubt(c, column, CSV_DOUBT_ROUNDED, text);
        if (column->type == CSV_N && csv__count_digits(text) > 1 && text.data[0] == '0')
            csv__doubt(c, column, CSV_DOUBT_LEADING_ZEROS, text);
        if (column->type == CSV_S)
            check_string(c, i);
    }
}
