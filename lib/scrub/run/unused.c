#include "scrub/run/unused.h"

#include "base/reader.h"

#include <stdio.h>

enum {
    MARKER_BYTES = 16,
};

static void marker_key(const char *name, char ret_key[OBJSTORE_KEY_BYTES_MAX + 1]) {
    (void)snprintf(ret_key, OBJSTORE_KEY_BYTES_MAX + 1, UNUSED_PREFIX "%s", name);
}

/* Return the marker's time, or 0 if the marker is not valid. */
static uint64_t marker_time(struct tc_slice marker, uint64_t state, uint64_t now_ms) {
    struct tc_reader r = tc_reader(marker);
    uint64_t since_ms = tc_reader_u64(&r), stored = tc_reader_u64(&r);
    bool same = state == UNUSED_ANY_STATE || stored == state;
    return marker.len == MARKER_BYTES && same && since_ms <= now_ms ? since_ms : 0;
}

tc_err unused_store(struct objstore *store, const char *name, uint64_t state, uint64_t since_ms) {
    char key[OBJSTORE_KEY_BYTES_MAX + 1];
    struct tc_buf marker = {0};
    marker_key(name, key);
    TC_TRY(objstore_remove(store, key));
    tc_buf_append_u64(&marker, since_ms);
    tc_buf_append_u64(&marker, state);
    tc_err err = objstore_put(store, key, tc_buf_slice(&marker));
    tc_buf_deinit(&marker);
    return err == TC_EEXISTS ? TC_OK : err; /* another scrubber has just stored one */
}

tc_err unused_since(struct objstore *store, const char *name, uint64_t state, uint64_t now_ms,
                    uint64_t *ret_since_ms, bool *ret_is_new) {
    char key[OBJSTORE_KEY_BYTES_MAX + 1];
    struct tc_buf marker = {0};
    marker_key(name, key);
    tc_err err = objstore_get(store, key, &marker);
    uint64_t since_ms = err == TC_OK ? marker_time(tc_buf_slice(&marker), state, now_ms) : 0;
    tc_buf_deinit(&marker);
    if (err != TC_OK && err != TC_ENOTFOUND && err != TC_ECORRUPT)
        return err;
    *ret_is_new = since_ms == 0;
    *ret_since_ms = since_ms != 0 ? since_ms : now_ms;
    return since_ms != 0 ? TC_OK : unused_store(store, name, state, now_ms);
}

tc_err unused_clear(struct objstore *store, const char *name) {
    char key[OBJSTORE_KEY_BYTES_MAX + 1];
    marker_key(name, key);
    return objstore_remove(store, key);
}

tc_err unused_retain(struct objstore *store, const char *prefix,
                     bool (*is_unused)(void *user, const char *name), void *user) {
    char start[OBJSTORE_KEY_BYTES_MAX + 1];
    struct tc_buf keys = {0};
    marker_key(prefix, start);
    tc_err err = unused_list_keys(store, start, &keys);
    for (size_t at = 0; at < keys.len && err == TC_OK;) {
        const char *key = (const char *)keys.data + at;
        at += strlen(key) + 1;
        if (!is_unused(user, key + strlen(UNUSED_PREFIX)))
            err = objstore_remove(store, key);
    }
    tc_buf_deinit(&keys);
    return err;
}

struct listing {
    struct tc_buf *keys;
    char last[OBJSTORE_KEY_BYTES_MAX + 1];
};

static void add_listed_key(void *user, const char *key, uint64_t size_bytes) {
    struct listing *l = user;
    (void)size_bytes;
    tc_buf_append(l->keys, key, strlen(key) + 1);
    (void)snprintf(l->last, sizeof l->last, "%s", key);
}

tc_err unused_list_keys(struct objstore *store, const char *prefix, struct tc_buf *ret_keys) {
    struct listing l = {.keys = ret_keys};
    char after[sizeof l.last] = "";
    for (bool more = true; more; memcpy(after, l.last, sizeof after))
        TC_TRY(objstore_list(store, prefix, after[0] ? after : NULL, add_listed_key, &l, &more));
    return TC_OK;
}
