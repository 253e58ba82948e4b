#include "objstore/walk.h"

#include "base/reader.h"

#include <stdio.h>

static void add_to_page(void *page, const char *key, uint64_t size_bytes) {
    tc_buf_append_u64(page, size_bytes);
    tc_buf_append_varint(page, strlen(key));
    tc_buf_append_str(page, key);
}

tc_err objstore_walk(struct objstore *o, const char *prefix, objstore_walk_visit *visit,
                     void *user) {
    char key[OBJSTORE_SHARED_KEY_BYTES_MAX + 1] = "";
    struct tc_buf page = {0};
    tc_err err = TC_OK;
    for (bool more = true; more && err == TC_OK; tc_buf_clear(&page)) {
        err = objstore_list(o, prefix, key[0] ? key : NULL, add_to_page, &page, &more);
        struct tc_reader r = tc_reader(tc_buf_slice(&page));
        while (err == TC_OK && !tc_reader_at_end(&r)) {
            const uint64_t size_bytes = tc_reader_u64(&r);
            const struct tc_slice name = tc_reader_lenbytes(&r);
            (void)snprintf(key, sizeof key, "%.*s", TC_SLICE_ARGS(name));
            if (objstore_key_ok(key))
                err = visit(user, key, size_bytes);
        }
    }
    tc_buf_deinit(&page);
    return err;
}

static tc_err remove_object(void *user, const char *key, uint64_t size_bytes) {
    (void)size_bytes;
    return objstore_remove(user, key);
}

tc_err objstore_remove_all(struct objstore *o, const char *prefix) {
    return objstore_walk(o, prefix, remove_object, o);
}
