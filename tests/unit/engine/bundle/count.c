#include "count.h"

#include "base/assert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct object {
    char *key;
    struct tc_buf bytes;
};

struct count_directory {
    struct object *objects; /* ascending */
    size_t count;
    size_t cap;
};

static struct count_store *as_count_store(struct objstore *o) {
    return TC_CONTAINER(o, struct count_store, store);
}

static struct count_directory *folder_of(struct count_store *c, const char *key) {
    const struct tc_slice name = tc_slice(key, (size_t)(strrchr(key, '/') - key));
    struct count_directory *f = tc_map_get(&c->directories, name);
    if (f == NULL) {
        f = calloc(1, sizeof *f);
        TC_ASSERT(f != NULL);
        (void)tc_map_put(&c->directories, name, f);
    }
    return f;
}

/* Return the position of the first object whose key is not below `key`. */
static size_t lower_bound(const struct count_directory *f, const char *key) {
    size_t lo = 0, hi = f->count;
    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        if (strcmp(f->objects[mid].key, key) < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

static bool is_at(const struct count_directory *f, size_t at, const char *key) {
    return at < f->count && strcmp(f->objects[at].key, key) == 0;
}

static tc_err count_put(struct objstore *o, const char *key, struct tc_slice bytes) {
    struct count_store *c = as_count_store(o);
    struct count_directory *f = folder_of(c, key);
    size_t at = lower_bound(f, key);
    c->puts++;
    if (is_at(f, at, key))
        return tc_slice_eq(tc_buf_slice(&f->objects[at].bytes), bytes) ? TC_OK : TC_EEXISTS;
    if (f->count == f->cap) {
        f->cap = f->cap ? f->cap * 2 : 4;
        f->objects = realloc(f->objects, f->cap * sizeof *f->objects);
        TC_ASSERT(f->objects != NULL);
    }
    memmove(f->objects + at + 1, f->objects + at, (f->count - at) * sizeof *f->objects);
    f->objects[at] = (struct object){.key = strdup(key)};
    tc_buf_append_slice(&f->objects[at].bytes, bytes);
    f->count++;
    c->objects++;
    return TC_OK;
}

static tc_err count_get(struct objstore *o, const char *key, struct tc_buf *out) {
    struct count_store *c = as_count_store(o);
    const struct count_directory *f = folder_of(c, key);
    size_t at = lower_bound(f, key);
    c->gets++;
    if (!is_at(f, at, key))
        return TC_ENOTFOUND;
    tc_buf_append_slice(out, tc_buf_slice(&f->objects[at].bytes));
    return TC_OK;
}

static tc_err count_list(struct objstore *o, const char *prefix, const char *after,
                         objstore_visit *visit, void *user, bool *ret_more) {
    struct count_store *c = as_count_store(o);
    const struct count_directory *f = folder_of(c, prefix);
    size_t at = after ? lower_bound(f, after) : 0, end;
    at += after && is_at(f, at, after);
    end = f->count - at > OBJSTORE_LIST_COUNT_MAX ? at + OBJSTORE_LIST_COUNT_MAX : f->count;
    c->lists++;
    *ret_more = end < f->count;
    for (; at < end; at++)
        visit(user, f->objects[at].key, f->objects[at].bytes.len);
    return TC_OK;
}

static void free_object(struct object *x) {
    free(x->key);
    tc_buf_deinit(&x->bytes);
}

static tc_err remove_object(struct objstore *o, const char *key) {
    struct count_store *c = as_count_store(o);
    struct count_directory *f = folder_of(c, key);
    size_t at = lower_bound(f, key);
    c->removes++;
    if (!is_at(f, at, key))
        return TC_OK;
    free_object(&f->objects[at]);
    f->count--;
    c->objects--;
    memmove(f->objects + at, f->objects + at + 1, (f->count - at) * sizeof *f->objects);
    return TC_OK;
}

static const struct objstore_ops OPS = {
    .put = count_put, .get = count_get, .list = count_list, .remove = remove_object};

void count_store_init(struct count_store *c) {
    *c = (struct count_store){.store.ops = &OPS};
}

void count_store_deinit(struct count_store *c) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&c->directories, &at, &key, &value)) {
        struct count_directory *f = value;
        for (size_t i = 0; i < f->count; i++)
            free_object(&f->objects[i]);
        free(f->objects);
        free(f);
    }
    tc_map_deinit(&c->directories);
}
