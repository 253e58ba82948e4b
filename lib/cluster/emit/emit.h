/* Lays out and prints --json output and the console's views, using the writer of core/json.
 *
 * The `key` parameter is the name of a member of the enclosing object. Pass NULL for the outermost
 * value and for array elements. The document goes to standard output when its outermost container
 * is closed. Objects in an array at the first or second nesting level each start a new line, so
 * that the output also works with grep. Each thread has its own writer. */
#ifndef TC_CLUSTER_EMIT_EMIT_H
#define TC_CLUSTER_EMIT_EMIT_H

#include "base/buf.h"

#include <stdint.h>

/* Append this thread's documents to `out` instead of printing them; NULL restores the default. An
 * unfinished document is discarded. */
void emit_redirect(struct tc_buf *out);

void emit_object(const char *key);
void emit_array(const char *key);
/* Close the innermost object or array. */
void emit_end(void);

/* Bytes above 0x7f are written as they are. */
void emit_text(const char *key, const char *text);
void emit_slice(const char *key, struct tc_slice text);
/* Begin a value and return the buffer to which the caller must append exactly one JSON value. */
struct tc_buf *emit_raw(const char *key);
void emit_hex(const char *key, struct tc_slice bytes);
void emit_uint(const char *key, uint64_t value);
/* UINT64_MAX, which means unknown, is written as null. */
void emit_uint_or_null(const char *key, uint64_t value);
void emit_int(const char *key, int64_t value);
void emit_bool(const char *key, bool value);
void emit_null(const char *key);
/* Write a number with a fixed count of decimals, or null for NAN. */
void emit_fixed(const char *key, double value, int decimals);
/* Write a number with up to three decimals, or null for NAN. */
void emit_rounded(const char *key, double value);
void emit_uint_array(const char *key, const uint64_t *values, size_t count);

#endif
