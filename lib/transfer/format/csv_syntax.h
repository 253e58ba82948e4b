/* Pure functions on the text of CSV cells, shared by the reader and the writer. */
#ifndef TC_TRANSFER_FORMAT_CSV_SYNTAX_H
#define TC_TRANSFER_FORMAT_CSV_SYNTAX_H

#include "base/slice.h"

enum csv_type {
    CSV_S,
    CSV_N,
    CSV_B,
    CSV_BOOL,
    CSV_JSON, /* any value, as DynamoDB JSON */
};

/* Return what follows the name in a typed heading, such as ":N". */
const char *csv__type_suffix(enum csv_type type);
/* Shorten NAME:TYPE to NAME. Returns false, and changes nothing, if it has another form. */
bool csv__cut_type(struct tc_slice *heading, enum csv_type *ret_type);

/* Return true if the text needs a leading apostrophe to remain text in a spreadsheet. Text that
 * already has such apostrophes needs one more, which makes escaping reversible. */
bool csv__needs_escape(struct tc_slice text);
/* Return the text without the apostrophe that escaping adds. */
struct tc_slice csv__unescape(struct tc_slice text);

/* A cell's text for use in a message: truncated, with control characters replaced by spaces. */
struct csv_quote {
    char text[84];
};
struct csv_quote csv__quote(struct tc_slice cell);
/* Return s without leading and trailing whitespace. */
struct tc_slice csv__trim(struct tc_slice s);
/* Return the number of digits at the start of s. */
size_t csv__count_digits(struct tc_slice s);
/* Return true if a reader could misparse the text as an unquoted cell. */
bool csv__needs_quotes(struct tc_slice text);

#endif
