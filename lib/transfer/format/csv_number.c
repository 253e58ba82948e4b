/* Reads numbers in regional formats. 2.500 is 2.5 in some countries and 2500 in others, so such a
 * number is read as the unambiguous numbers in its column are. */
#include "transfer/format/csv_private.h"

#include "base/bytes.h"

enum {
    POINT = TRANSFER_DECIMAL_POINT,
    COMMA = TRANSFER_DECIMAL_COMMA,
    BOTH = POINT | COMMA,
};

static size_t copy_digits(struct tc_slice *s, struct tc_buf *out) {
    const size_t count = csv__count_digits(*s);
    tc_buf_append(out, s->data, count);
    *s = tc_slice_from(*s, count);
    return count;
}

/* Copy the groups of three digits that follow the first group. Returns false if one is malformed.
 */
static bool copy_groups(struct tc_slice *s, unsigned decimal, struct tc_buf *out) {
    const char *const separators[] = {
        decimal == POINT ? "," : ".", " ", "'", "\u00a0", "\u202f", "\u2019"};
    const size_t len = s->len;
    for (size_t i = 0; i < sizeof separators / sizeof *separators && s->len == len; i++)
        while (tc_slice_skip(s, separators[i]))
            if (copy_digits(s, out) != 3)
                return false;
    return true;
}

/* Rewrite a number in DynamoDB's syntax. Returns false if it is not a number with this decimal
 * separator. */
static bool normalize(struct tc_slice s, unsigned decimal, struct tc_buf *out) {
    tc_buf_clear(out);
    if (tc_slice_skip(&s, "-") || tc_slice_skip(&s, "\u2212"))
        tc_buf_append_u8(out, '-');
    else
        (void)tc_slice_skip(&s, "+");
    const bool zero = s.data != NULL && s.len > 0 && s.data[0] == '0';
    size_t digits = copy_digits(&s, out);
    const size_t ungrouped_len = out->len;
    if (!zero && digits >= 1 && digits <= 3 && !copy_groups(&s, decimal, out))
        return false;
    const bool grouped = out->len > ungrouped_len;
    if (tc_slice_skip(&s, decimal == POINT ? "." : ",")) {
        tc_buf_append_u8(out, '.');
        digits += copy_digits(&s, out);
    }
    if (!grouped && (tc_slice_skip(&s, "e") || tc_slice_skip(&s, "E"))) {
        tc_buf_append_u8(out, 'e');
        if (!tc_slice_skip(&s, "+") && tc_slice_skip(&s, "-"))
            tc_buf_append_u8(out, '-');
        if (copy_digits(&s, out) == 0)
            return false;
    }
    return digits > 0 && s.len == 0;
}

unsigned csv__observe_number(struct transfer_csv *c, struct csv_column *column,
                             struct tc_slice text) {
    if (!tc_slice_has_byte(text, '.') && !tc_slice_has_byte(text, ','))
        return 0;
    unsigned possible = normalize(text, POINT, &c->scratch) ? POINT : 0;
    possible |= normalize(text, COMMA, &c->scratch) ? COMMA : 0;
    if (possible != BOTH) {
        column->decimals_seen |= possible;
        c->decimals_seen |= possible;
    }
    return possible;
}

/* Return the decimal separator of an ambiguous number, or 0 if the user has to say. */
static unsigned resolve_ambiguity(const struct transfer_csv *c, const struct csv_column *column,
                                  struct tc_slice text) {
    if (column->decimals_seen != 0)
        return column->decimals_seen == BOTH ? 0 : column->decimals_seen;
    /* Spreadsheets separate cells with semicolons where the comma is the decimal separator. */
    return c->separator == ';' || (c->decimals_seen & COMMA) || tc_slice_has_byte(text, ',')
               ? 0
               : POINT;
}

static tc_err detect_decimal(struct transfer_csv *c, struct csv_column *column,
                             struct tc_slice text, unsigned *ret_decimal) {
    const unsigned possible = csv__observe_number(c, column, text);
    *ret_decimal = POINT;
    if (possible == 0)
        return TC_OK;
    const unsigned decimal = possible == BOTH ? resolve_ambiguity(c, column, text) : possible;
    if (decimal == 0)
        return csv__reject_cell(c, column, text,
                                "is ambiguous, because it may have a decimal or a thousands "
                                "separator; add --decimal point or --decimal comma");
    if (column->decimal_assumed != 0 && column->decimal_assumed != decimal)
        return csv__reject_cell(
            c, column, text,
            "contradicts the decimal separator assumed for earlier rows, which may be wrong; "
            "import again with --decimal point or --decimal comma");
    if (possible == BOTH)
        column->decimal_assumed = decimal;
    if (decimal == COMMA)
        csv__doubt(c, column, CSV_DOUBT_DECIMAL_COMMA, text);
    else if (possible == BOTH && (c->separator != ',' || tc_slice_has_byte(text, ',')))
        csv__doubt(c, column, CSV_DOUBT_DECIMAL_POINT, text);
    *ret_decimal = decimal;
    return TC_OK;
}

tc_err csv__put_number(struct transfer_csv *c, struct csv_column *column, struct tc_slice text) {
    static const char *const INVALID[] = {
        [0] = "is not a valid number, but the column has type N",
        [POINT] = "is not a valid number with --decimal point",
        [COMMA] = "is not a valid number with --decimal comma",
    };
    struct tc_slice number = text;
    if (c->config.extended) {
        unsigned decimal = c->config.decimal;
        if (decimal == 0)
            TC_TRY(detect_decimal(c, column, text, &decimal));
        if (!normalize(text, decimal, &c->scratch))
            return csv__reject_cell(c, column, text, INVALID[c->config.decimal]);
        number = tc_buf_slice(&c->scratch);
    }
    const tc_err err = item_put_number(&c->values, number);
    if (err == TC_OK)
        return TC_OK;
    return csv__reject_cell(c, column, text,
                            err == TC_ELIMIT
                                ? "is not a valid number (more than 38 digits, or out of range)"
                                : INVALID[0]);
}
