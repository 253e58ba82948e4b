/* transfer csv: converts between rows of CSV files (RFC 4180) and items.
 *
 * Types follow DynamoDB's import: the key attributes of the table and its indexes have their
 * declared types, and all other attributes are strings. Binary values are base64. An empty cell
 * produces no attribute. The first line names the columns, unless the caller supplies the names.
 *
 * The reader also accepts files saved by spreadsheets: it detects the separator from the header,
 * and skips lines above the header and rows whose cells are all empty. It reports what it detected
 * through the `note` callback. transfer_csv_extend enables the rules of `tercet import`.
 *
 * A reader is not thread-safe. It keeps one row and the first lines of the file in memory until
 * transfer_csv_free.
 */
#ifndef TC_TRANSFER_FORMAT_CSV_H
#define TC_TRANSFER_FORMAT_CSV_H

#include "base/map.h"
#include "core/item/item.h"
#include "transfer/format/text.h"

enum {
    TRANSFER_HEADER_LINES_MAX = 64, /* how many lines are searched for the header */
};

/* An attribute's role in the table's primary key. */
enum transfer_key {
    TRANSFER_KEY_NONE, /* a key attribute of an index only */
    TRANSFER_KEY_HASH,
    TRANSFER_KEY_RANGE,
};

enum {
    TRANSFER_ATTRIBUTES_MAX = 320, /* a table with all its indexes can define 262 */
};

/* An attribute listed in the table's attribute definitions. */
struct transfer_attribute {
    struct tc_slice name;
    enum item_type type; /* ITEM_S, ITEM_N, ITEM_B */
    enum transfer_key key;
    bool is_filter; /* of a vector index; it may be empty unless it is a key of the table */
};

enum transfer_decimal {
    TRANSFER_DECIMAL_DETECT, /* from each column's unambiguous numbers */
    TRANSFER_DECIMAL_POINT,  /* 1,234.5 */
    TRANSFER_DECIMAL_COMMA,  /* 1.234,5 */
};

/* What to do with an apostrophe that keeps a spreadsheet from evaluating a cell, as in '=1+1. */
enum transfer_apostrophes {
    TRANSFER_APOSTROPHES_DETECT, /* remove it in files that look like our exports */
    TRANSFER_APOSTROPHES_KEEP,
    TRANSFER_APOSTROPHES_REMOVE,
};

struct transfer_csv_config {
    char separator;               /* 0: detect comma, semicolon, tab or | */
    const struct tc_slice *names; /* column names; NULL: read them from the header */
    size_t name_count;
    const struct transfer_attribute *attributes;
    size_t attribute_count;
    transfer_note *note; /* may be NULL */
    /* Polled while a header is interpreted, which can take long without reading any input. Once it
     * has returned true, it must keep doing so, and reading fails. May be NULL. */
    bool (*is_canceled)(void *user);
    void *user;
    /* Set by transfer_csv_extend. Without it, cells mean what they mean to ImportTable. */
    bool extended;
    const char *types;
    enum transfer_decimal decimal;
    enum transfer_apostrophes apostrophes;
};

/* The CSV options of `tercet import`, as the user typed them. NULL selects the default. */
struct transfer_csv_options {
    const char *types;       /* "price:N,sold:BOOL" */
    const char *decimal;     /* "point" or "comma" */
    const char *apostrophes; /* "keep" or "remove" */
};

/* Enable what docs/using/csv.md adds to DynamoDB's rules: typed columns, regional number formats
 * and escaped formulas. The strings are borrowed. Returns NULL, or a message about a bad option. */
const char *transfer_csv_extend(struct transfer_csv_config *config,
                                const struct transfer_csv_options *options);

struct transfer_csv;

/* `text` and everything that `config` points to must outlive the reader. */
struct transfer_csv *transfer_csv_new(struct transfer_text *text,
                                      const struct transfer_csv_config *config);
void transfer_csv_free(struct transfer_csv *c); /* NULL is a no-op */

/* Return the next row as an item, and the number of the line on which the row starts. The item is
 * valid until the next call.
 *    Errors   TC_EEND    there are no more rows
 *             TC_EINVAL  the row is invalid; the next call continues after it
 *             TC_ELIMIT  the row is too long; the next call continues after it
 *             TC_ETYPE   no line names the key columns, or the header names a column twice
 * TC_ETYPE and the fatal errors of transfer_text_next are returned by every later call too.
 * transfer_csv_why describes the error. */
TC_MUST_USE tc_err transfer_csv_next(struct transfer_csv *c, struct tc_slice *ret_item,
                                     uint64_t *ret_line);
const char *transfer_csv_why(const struct transfer_csv *c);

/* ---- writing */

enum transfer_csv_style {
    TRANSFER_CSV_PLAIN, /* no types; text that looks like a formula gets a leading apostrophe */
    TRANSFER_CSV_TYPED, /* lossless: columns are named NAME:TYPE; formulas are escaped too */
    TRANSFER_CSV_RAW,   /* no types, and text is unchanged */
};

/* Column names in order of first appearance. A zeroed struct is an empty set. */
struct transfer_columns {
    enum transfer_csv_style style; /* set before adding columns; transfer_columns_clear keeps it */
    struct tc_buf names;           /* each: u32 length, bytes */
    struct tc_buf first;           /* likewise, from transfer_columns_add_name */
    struct tc_map seen;            /* from a heading to its column's number, starting at 1 */
    size_t count;
    bool escaped; /* a plain file has escaped text, which it signals by quoting every heading */
    struct tc_buf cell, row; /* scratch space */
};
void transfer_columns_deinit(struct transfer_columns *c);
void transfer_columns_clear(struct transfer_columns *c);
/* Add a column for each of the item's attributes that does not have one yet. */
void transfer_columns_add(struct transfer_columns *c, struct tc_slice item);
/* Make the next transfer_columns_add start with this attribute. */
void transfer_columns_add_name(struct transfer_columns *c, struct tc_slice name);

/* Return true if the attribute's name or text gets an apostrophe in the styles that escape. */
bool transfer_csv_escapes(struct tc_slice name, struct item_value v);

/* Append the header, or the row for an item that was passed to transfer_columns_add. N is written
 * as decimal text, B as base64, BOOL as true or false, and maps, lists and sets as DynamoDB JSON.
 * NULL and empty values are DynamoDB JSON in the typed style, and otherwise empty cells. Lines end
 * with CRLF, as RFC 4180 requires. */
void transfer_csv_write_header(struct tc_buf *out, const struct transfer_columns *c);
void transfer_csv_write_row(struct tc_buf *out, struct transfer_columns *c, struct tc_slice item);

#endif
