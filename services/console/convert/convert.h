/* Gives the pages the file formats of `tercet import` and `tercet export`, and the PartiQL planner.
 *
 * A conversion is a pure function from JSON to JSON. It never contacts the cluster, so it needs no
 * permission. A large file can take a second of CPU time.
 *
 *    import  {file, keys, table, format, encoding, separator, types, decimal, apostrophes,
 *             columns, sourceTable}  ->  {writes, invalid, notes, partial}
 *            `writes` has BatchWriteItem's requests in file order, each with its `line`. `invalid`
 *            and `notes` are {count, first: [{line, text}]}. A damaged file fails as a whole.
 *    export  {file, keys, format}  ->  {text}
 *            The file has one {"Item": ...} per line. The format is csv, typed-csv or ion.
 *    plan    {statement, keys}  ->  {verb, table, index, scans}
 *            `keys` belong to the statement's table or index. Without them, `scans` is absent.
 *
 * `file` is base64 and may be compressed. `keys` is [{name, type, role}], where the role is HASH,
 * RANGE, INLINE_FILTER for a filter of a vector index, or absent for a key that only an index uses.
 * An empty option selects the default.
 */
#ifndef TC_CONSOLE_CONVERT_H
#define TC_CONSOLE_CONVERT_H

#include "base/buf.h"

/* A small file can expand to a great deal of work, so a conversion keeps asking whether to stop. */
struct convert_watch {
    /* Return NULL to continue, or the message with which to fail. It is called for each row, column
     * and chunk of input, so it must be cheap. */
    const char *(*why_stop)(struct convert_watch *watch);
};

/* Append the result or {__type, message} to `out`, and return the HTTP status. `watch` may be NULL.
 */
unsigned convert_run(struct tc_slice name, struct tc_slice body, struct convert_watch *watch,
                     struct tc_buf *out);

#endif
