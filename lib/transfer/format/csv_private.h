/* Internals of the CSV reader. csv_cells.c splits lines into cells, csv_header.c finds the header,
 * and csv.c builds items from rows. */
#ifndef TC_TRANSFER_FORMAT_CSV_PRIVATE_H
#define TC_TRANSFER_FORMAT_CSV_PRIVATE_H

#include "transfer/format/csv.h"

/* A buffered line. Lines are buffered because they may be parsed again: if a row's quote is never
 * closed, parsing restarts at the row's second line. */
struct csv_line {
    size_t at, len, end_len; /* position in transfer_csv.held */
    uint64_t number;
    tc_err err; /* TC_EINVAL or TC_ELIMIT if the line is unreadable; only ever the last one */
};

struct csv_cell {
    size_t at, len; /* position in transfer_csv.content */
};

struct csv_column {
    struct tc_slice name; /* empty: the column is ignored */
    enum item_type type;
};

struct transfer_csv {
    struct transfer_text *text;
    struct transfer_csv_config config;
    uint8_t separator;
    bool spaced; /* every separator is followed by a space that is not part of the cell */
    bool begun;
    tc_err failed;
    struct tc_buf held;
    struct tc_buf lines; /* array of struct csv_line */
    size_t next;         /* index of the first unconsumed entry in lines */
    /* The current row. */
    struct tc_buf content;
    struct tc_buf cells; /* array of struct csv_cell */
    struct tc_buf values;
    struct item_builder builder;
    struct tc_buf item;
    /* The header. */
    struct tc_buf names;
    struct csv_column *columns;
    size_t column_count;
    char why[TRANSFER_WHY_BYTES];
    char line_why[TRANSFER_WHY_BYTES]; /* error message of the line whose err is set */
};

static inline size_t csv__cell_count(const struct transfer_csv *c) {
    return c->cells.len / sizeof(struct csv_cell);
}

static inline struct tc_slice csv__cell(const struct transfer_csv *c, size_t i) {
    const struct csv_cell *cell = (const struct csv_cell *)(const void *)c->cells.data + i;
    return cell->len ? tc_slice(c->content.data + cell->at, cell->len) : TC_SLICE_EMPTY;
}

/* Split a row into cells without consuming it. The row starts `ahead` lines after the first
 * unconsumed line.
 *    ret_lines  the number of lines that the row spans
 *    Errors     TC_EEND; TC_EINVAL and TC_ELIMIT (see c->why); fatal errors of transfer_text_next
 */
TC_MUST_USE tc_err csv__parse_row(struct transfer_csv *c, size_t ahead, uint8_t separator,
                                  size_t *ret_lines, uint64_t *ret_number);
void csv__consume(struct transfer_csv *c, size_t lines);

/* Detect the separator and read the header, or use the configured column names.
 *    Errors   TC_ETYPE, and the errors of csv__parse_row */
TC_MUST_USE tc_err csv__read_header(struct transfer_csv *c);

__attribute__((format(printf, 3, 4))) tc_err csv__reject(struct transfer_csv *c, tc_err err,
                                                         const char *fmt, ...);
/* A cell's text for use in a message: truncated, with control characters replaced by spaces. */
struct csv_quote {
    char text[84];
};
struct csv_quote csv__quote(struct tc_slice cell);
/* Return s without leading and trailing whitespace. */
struct tc_slice csv__trim(struct tc_slice s);

#endif
