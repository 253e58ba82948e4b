/* Markers that record when the catalog stopped referring to some data in the archive.
 *
 * A restore point before that time may still need the data, so garbage collection waits. The time
 * is stored in the archive because the wait can outlast a scrubber process.
 *
 *   unused/<name>    u64 time in ms since 1970, u64 state; both little-endian
 *
 * `state` is a value that changes when the data is used again, such as the last chain hash of a
 * log. A marker is rewritten if it is missing or damaged, or if its `state` differs from the
 * current one. Rewriting a marker only delays deletion.
 */
#ifndef TC_SCRUB_RUN_UNUSED_H
#define TC_SCRUB_RUN_UNUSED_H

#include "objstore/objstore.h"

#define UNUSED_PREFIX "unused/"

enum {
    UNUSED_ANY_STATE = 0,
};

/* Get the marker's time. If there is no valid marker, first store one with now_ms and set
 * *ret_is_new. A marker dated in the future is not valid.
 *
 * Errors  those of objstore
 */
TC_MUST_USE tc_err unused_since(struct objstore *store, const char *name, uint64_t state,
                                uint64_t now_ms, uint64_t *ret_since_ms, bool *ret_is_new);
/* Store or replace the marker. */
TC_MUST_USE tc_err unused_store(struct objstore *store, const char *name, uint64_t state,
                                uint64_t since_ms);
TC_MUST_USE tc_err unused_clear(struct objstore *store, const char *name);
/* Among the markers whose name begins with `prefix`, keep those for which is_unused returns true
 * and remove the others. */
TC_MUST_USE tc_err unused_retain(struct objstore *store, const char *prefix,
                                 bool (*is_unused)(void *user, const char *name), void *user);

/* Append all keys that begin with `prefix`, each followed by a zero byte. */
TC_MUST_USE tc_err unused_list_keys(struct objstore *store, const char *prefix,
                                    struct tc_buf *ret_keys);

#endif
