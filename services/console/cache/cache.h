/* A cache of short-lived, immutable values. It is thread-safe.
 *
 * Callers that want a value while it is being loaded wait for that load and share its result, even
 * if it fails. A failure is not kept for later callers. */
#ifndef TC_CONSOLE_CACHE_H
#define TC_CONSOLE_CACHE_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"

enum {
    /* Beyond either limit, the least recently used values are dropped. */
    CACHE_ENTRIES_MAX = 1024,
    CACHE_BYTES_MAX = 256 << 20,
};

struct cache;

/* The values that a caller is using. Start with a zeroed struct. */
struct cache_holds {
    struct tc_buf entries;
};

struct cache_value {
    tc_err err;
    const void *data;
    struct tc_arena arena;    /* for `data` */
    struct cache_holds holds; /* other values that `data` points into */
};

struct cache_request {
    struct tc_slice key;
    uint64_t age_ms_max; /* from the end of the load; 0: do not even share a load in progress */
    void (*load)(void *user, struct cache_value *value); /* may get values with other keys */
    void *user;
};

struct cache *cache_new(uint64_t (*now_ns)(void));
/* All holds must have been released. NULL is a no-op. */
void cache_free(struct cache *c);
/* Return a value, which stays valid until `holds` is released. */
const struct cache_value *cache_get(struct cache *c, const struct cache_request *request,
                                    struct cache_holds *holds);
void cache_release(struct cache *c, struct cache_holds *holds);

#endif
