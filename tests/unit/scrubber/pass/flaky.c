#include "flaky.h"

#include "base/assert.h"

static struct flaky *self(struct objstore *o) {
    return TC_CONTAINER(o, struct flaky, store);
}

static bool fails(struct flaky *f) {
    void (*before)(void *user) = f->before_change;
    f->changes++;
    f->before_change = NULL; /* the hook's own changes must not trigger it */
    if (before)
        before(f->user);
    f->before_change = before;
    return f->fails_from != 0 && f->changes >= f->fails_from;
}

static tc_err put(struct objstore *o, const char *key, struct tc_slice bytes) {
    return fails(self(o)) ? TC_EUNAVAILABLE : objstore_put(self(o)->inner, key, bytes);
}

static tc_err get(struct objstore *o, const char *key, struct tc_buf *out) {
    return objstore_get(self(o)->inner, key, out);
}

static tc_err get_range(struct objstore *o, const char *key, uint64_t offset, size_t len,
                        struct tc_buf *out) {
    return objstore_get_range(self(o)->inner, key, offset, len, out);
}

static tc_err head(struct objstore *o, const char *key, uint64_t *ret_size_bytes) {
    return objstore_head(self(o)->inner, key, ret_size_bytes);
}

static tc_err list(struct objstore *o, const char *prefix, const char *after, objstore_visit *visit,
                   void *user, bool *ret_more) {
    return objstore_list(self(o)->inner, prefix, after, visit, user, ret_more);
}

static tc_err remove_object(struct objstore *o, const char *key) {
    return fails(self(o)) ? TC_EUNAVAILABLE : objstore_remove(self(o)->inner, key);
}

static const struct objstore_ops OPS = {
    .put = put,
    .get = get,
    .get_range = get_range,
    .head = head,
    .list = list,
    .remove = remove_object,
};

void flaky_init(struct flaky *f, struct objstore *inner) {
    *f = (struct flaky){.store = {&OPS}, .inner = inner};
}
