#include "flaky.h"

#include "base/assert.h"

static struct flaky *flaky_of(struct objstore *o) {
    return TC_CONTAINER(o, struct flaky, store);
}

static bool should_fail(struct flaky *f) {
    void (*before)(void *user) = f->before_change;
    f->changes++;
    f->before_change = NULL; /* the hook's own changes must not trigger it */
    if (before)
        before(f->user);
    f->before_change = before;
    return f->fails_from != 0 && f->changes >= f->fails_from;
}

static tc_err put_object(struct objstore *o, const char *key, struct tc_slice bytes) {
    return should_fail(flaky_of(o)) ? TC_EUNAVAILABLE
                                    : objstore_put(flaky_of(o)->inner, key, bytes);
}

static tc_err get_object(struct objstore *o, const char *key, struct tc_buf *out) {
    return objstore_get(flaky_of(o)->inner, key, out);
}

static tc_err get_range(struct objstore *o, const char *key, uint64_t offset, size_t len,
                        struct tc_buf *out) {
    return objstore_get_range(flaky_of(o)->inner, key, offset, len, out);
}

static tc_err head_object(struct objstore *o, const char *key, uint64_t *ret_size_bytes) {
    return objstore_head(flaky_of(o)->inner, key, ret_size_bytes);
}

static tc_err list_objects(struct objstore *o, const char *prefix, const char *after,
                           objstore_visit *visit, void *user, bool *ret_more) {
    return objstore_list(flaky_of(o)->inner, prefix, after, visit, user, ret_more);
}

static tc_err remove_object(struct objstore *o, const char *key) {
    return should_fail(flaky_of(o)) ? TC_EUNAVAILABLE : objstore_remove(flaky_of(o)->inner, key);
}

static const struct objstore_ops OPS = {
    .put = put_object,
    .get = get_object,
    .get_range = get_range,
    .head = head_object,
    .list = list_objects,
    .remove = remove_object,
};

void flaky_init(struct flaky *f, struct objstore *inner) {
    *f = (struct flaky){.store = {&OPS}, .inner = inner};
}
