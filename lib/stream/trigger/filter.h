/* The event patterns of Lambda's FilterCriteria; docs/using/triggers.md lists the operators.
 *
 * The functions do no I/O and keep no memory. JSON_DEPTH_MAX bounds their recursion. */
#ifndef TC_STREAM_TRIGGER_FILTER_H
#define TC_STREAM_TRIGGER_FILTER_H

#include "base/slice.h"

enum {
    TRIGGER_FILTER_BYTES_MAX = 4096,
};

/* Return NULL if the pattern is valid, and otherwise a static text that says what is wrong. */
const char *trigger_filter_check(struct tc_slice pattern);
/* Check in the same way that a valid pattern names only fields that stream records have. A
 * misplaced field would silently discard every record. */
const char *trigger_filter_check_fields(struct tc_slice pattern);
/* Return true if the JSON text of a stream record matches a valid pattern. */
bool trigger_filter_matches(struct tc_slice pattern, struct tc_slice record);

#endif
