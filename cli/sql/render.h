/* Turns DynamoDB JSON into text that is safe to print on a terminal. It does no I/O.
 *
 * Numbers keep all their digits. The input must have passed json_view_document, which also
 * limits its nesting. Widths are correct only if LC_CTYPE is a UTF-8 locale. */
#ifndef TC_CLI_SQL_RENDER_H
#define TC_CLI_SQL_RENDER_H

#include "base/buf.h"

enum sql_format {
    SQL_FORMAT_TABLE,         /* PartiQL literals: <<'a', 'b'>> */
    SQL_FORMAT_JSON,          /* ["a","b"] */
    SQL_FORMAT_DYNAMODB_JSON, /* {"SS":["a","b"]} */
};

#define SQL_FORMAT_NAMES "table, json or dynamodb-json"

bool sql_format_parse(struct tc_slice name, enum sql_format *ret_format);

/* Append any bytes. Control characters, characters that reorder text, and invalid UTF-8 become
 * JSON escapes. */
void sql_render_text(struct tc_buf *out, struct tc_slice text);
/* Append an attribute value or an item, on one line. */
void sql_render_value(struct tc_buf *out, struct tc_slice value, enum sql_format format);
void sql_render_item(struct tc_buf *out, struct tc_slice item, enum sql_format format);
/* Return the number of terminal columns that rendered text occupies. */
size_t sql_render_width(struct tc_slice text);

#endif
