/* A place backed by an S3 bucket. */
#include "transfer/io/place.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/hash.h"

#include <stdio.h>

enum {
    DELAY_FIRST_MS = 100,
    DELAY_MAX_MS = 10000,
};

struct place_store {
    struct transfer_place place;
    struct objstore *store;
    char why[512];
};

static struct place_store *to_place_store(struct transfer_place *p) {
    return TC_CONTAINER(p, struct place_store, place);
}

/* Record the result of an attempt, because the store's own message lives only until its next call.
 * Return true, after a delay, if the request should be sent again. waited_ms starts at 0. */
static bool should_retry(struct place_store *s, tc_err err, uint64_t *waited_ms) {
    const struct transfer_retry *retry = &s->place.retry;
    (void)snprintf(s->why, sizeof s->why, "%s",
                   err == TC_OK ? "" : objstore_error_text(s->store, err));
    s->place.transient = objstore_is_transient(s->store, err);
    if (!s->place.transient || *waited_ms >= retry->budget_ms)
        return false;
    uint64_t delay_ms = *waited_ms + DELAY_FIRST_MS;
    if (delay_ms > DELAY_MAX_MS)
        delay_ms = DELAY_MAX_MS;
    *waited_ms += delay_ms;
    return retry->wait(retry->user, (uint32_t)delay_ms, s->why);
}

static uint64_t version_of(const char *etag) {
    return etag && etag[0] ? tc_hash64(tc_slice_str(etag), 0) : 0;
}

struct listing {
    struct place_store *from;
    transfer_place_visit *visit;
    void *user;
    struct tc_buf last; /* last key seen, NUL-terminated */
};

/* Skip keys that end with a slash; S3 consoles create them to represent directories. */
static void visit_key(void *user, const char *key, uint64_t size_bytes) {
    struct listing *l = user;
    size_t len = strlen(key);
    tc_buf_clear(&l->last);
    tc_buf_append(&l->last, key, len + 1);
    l->from->place.listed_etag = objstore_listed_etag(l->from->store);
    l->from->place.version = version_of(l->from->place.listed_etag);
    if (len > 0 && key[len - 1] != '/')
        l->visit(l->user, key, size_bytes);
    l->from->place.listed_etag = NULL;
}

static tc_err list_objects(struct transfer_place *p, const char *prefix,
                           transfer_place_visit *visit, void *user) {
    struct place_store *s = to_place_store(p);
    struct listing l = {.from = s, .visit = visit, .user = user};
    struct tc_buf after = {0};
    tc_err err = TC_OK;
    for (bool more = true; more && err == TC_OK;) {
        uint64_t waited_ms = 0;
        do {
            more = false;
            err = objstore_list(s->store, prefix, after.len ? (const char *)after.data : NULL,
                                visit_key, &l, &more);
            tc_buf_clear(&after);
            tc_buf_append_slice(&after, tc_buf_slice(&l.last));
        } while (should_retry(s, err, &waited_ms));
    }
    tc_buf_deinit(&after);
    tc_buf_deinit(&l.last);
    return err;
}

static tc_err get_object_size(struct transfer_place *p, const char *name, uint64_t *ret_bytes) {
    struct place_store *s = to_place_store(p);
    uint64_t waited_ms = 0;
    tc_err err;
    do
        err = objstore_head(s->store, name, ret_bytes);
    while (should_retry(s, err, &waited_ms));
    p->version = version_of(objstore_read_etag(s->store));
    return err;
}

static tc_err get_range(struct place_store *s, const char *name, uint64_t offset, size_t len,
                        struct tc_buf *out) {
    const size_t before = out->len;
    uint64_t waited_ms = 0;
    tc_err err;
    do {
        out->len = before;
        err = objstore_get_range(s->store, name, offset, len, out);
    } while (should_retry(s, err, &waited_ms));
    s->place.version = version_of(objstore_read_etag(s->store));
    return err;
}

/* The object store fails with TC_EEND instead of returning a short read. In that case, fetch the
 * object's size and read what exists. */
static tc_err read_range(struct transfer_place *p, const char *name, uint64_t offset, size_t len,
                         struct tc_buf *out) {
    struct place_store *s = to_place_store(p);
    uint64_t bytes;
    tc_err err = get_range(s, name, offset, len, out);
    if (err != TC_EEND)
        return err;
    TC_TRY(get_object_size(p, name, &bytes));
    if (offset >= bytes)
        return TC_OK;
    if (bytes - offset < len)
        len = (size_t)(bytes - offset);
    return get_range(s, name, offset, len, out);
}

static tc_err write_object(struct transfer_place *p, const char *name, struct tc_slice bytes) {
    struct place_store *s = to_place_store(p);
    uint64_t waited_ms = 0;
    tc_err err;
    do
        err = objstore_put(s->store, name, bytes);
    while (should_retry(s, err, &waited_ms));
    return err;
}

static tc_err remove_file(struct transfer_place *p, const char *name) {
    struct place_store *s = to_place_store(p);
    uint64_t waited_ms = 0;
    tc_err err;
    do
        err = objstore_remove(s->store, name);
    while (should_retry(s, err, &waited_ms));
    return err;
}

static const char *error_text(struct transfer_place *p) {
    return to_place_store(p)->why;
}

static bool require_terms(struct transfer_place *p, const struct objstore_terms *terms) {
    return objstore_require(to_place_store(p)->store, terms);
}

static void free_place(struct transfer_place *p) {
    objstore_free(to_place_store(p)->store);
    free(to_place_store(p));
}

struct transfer_place *transfer_place_store(struct objstore *store) {
    static const struct transfer_place_ops OPS = {
        .list = list_objects,
        .size = get_object_size,
        .read = read_range,
        .write = write_object,
        .remove = remove_file,
        .why = error_text,
        .free = free_place,
        .require = require_terms,
    };
    struct place_store *s = tc_calloc(1, sizeof *s);
    s->place.ops = &OPS;
    s->store = store;
    return &s->place;
}
