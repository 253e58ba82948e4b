/* Lists a directory store by collecting and sorting the keys below the prefix's directory. File
 * names sort almost like keys (although "a-b" comes before "a/b"), so the smallest keys are found
 * early and later directories can be skipped. */
#include "objstore/dir.h"

#include "base/array.h"
#include "base/sort.h"

enum {
    DEPTH_MAX = 16,
};

struct names {
    struct tc_buf text; /* NUL-terminated names */
};

struct listing {
    struct objstore_dir *d;
    const char *prefix;
    const char *after;
    char **keys;
    size_t count;
    size_t cap;
    const char *bound; /* an element of `keys` above which keys are skipped, or NULL */
};

static void add_name(void *user, const char *name) {
    struct names *n = user;
    tc_buf_append(&n->text, name, strlen(name) + 1);
}

static int by_bytes(const void *a, const void *b) {
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Keep one key more than a page holds, to know whether another page follows. */
static void keep_smallest(struct listing *l) {
    tc_sort(l->keys, l->count, sizeof *l->keys, by_bytes);
    while (l->count > OBJSTORE_LIST_COUNT_MAX + 1)
        free(l->keys[--l->count]);
    l->bound = l->keys[l->count - 1];
}

static void add_key(struct listing *l, const char *key) {
    if (strncmp(key, l->prefix, strlen(l->prefix)) != 0 ||
        (l->after && strcmp(key, l->after) <= 0) || (l->bound && strcmp(key, l->bound) > 0))
        return;
    if (l->count == 3 * OBJSTORE_LIST_COUNT_MAX)
        keep_smallest(l);
    TC_RESERVE(l->keys, l->cap, l->count + 1, 64);
    l->keys[l->count++] = tc_strdup(key);
}

static tc_err walk_directory(struct listing *l, const char *below, int depth);

/* Return true if a key with this beginning could belong on the page. */
static bool may_be_on_page(const struct listing *l, const char *beginning) {
    size_t len = strlen(beginning);
    return (l->after == NULL || strncmp(beginning, l->after, len) >= 0) &&
           (l->bound == NULL || strncmp(beginning, l->bound, len) <= 0);
}

/* Return false if the key is too long. This runs for every file, where snprintf would dominate. */
static bool join_key(const char *below, const char *name, char *ret_key) {
    size_t at = strlen(below), name_len = strlen(name);
    if (at + (at > 0) + name_len > OBJSTORE_KEY_BYTES_MAX)
        return false;
    memcpy(ret_key, below, at + 1);
    if (at > 0)
        ret_key[at++] = '/';
    memcpy(ret_key + at, name, name_len + 1);
    return true;
}

static tc_err walk_child(struct listing *l, const char *below, const char *name, int depth) {
    char key[OBJSTORE_KEY_BYTES_MAX + 1];
    if (!join_key(below, name, key) || !may_be_on_page(l, key))
        return TC_OK;
    if (!objstore_key_ok(key) || !strncmp(name, DIR_TEMPORARY, strlen(DIR_TEMPORARY)))
        return TC_OK; /* not an object */
    tc_err err = walk_directory(l, key, depth + 1);
    if (err == TC_ENOTFOUND)
        add_key(l, key);
    return err == TC_ENOTFOUND ? TC_OK : err;
}

/* Fails with TC_ENOTFOUND if `below` is not a directory. */
static tc_err walk_directory(struct listing *l, const char *below, int depth) {
    if (depth > DEPTH_MAX)
        return TC_ELIMIT;
    size_t shared = strlen(below) < strlen(l->prefix) ? strlen(below) : strlen(l->prefix);
    if (memcmp(below, l->prefix, shared) != 0)
        return TC_OK;
    char path[TC_FS_PATH_MAX];
    if (*below)
        dir__path(l->d, below, path);
    else
        memcpy(path, l->d->root, strlen(l->d->root) + 1);
    struct names names = {0};
    tc_err err = tc_fs_list(l->d->fs, path, add_name, &names);
    for (size_t at = 0; err == TC_OK && at < names.text.len;) {
        const char *name = (const char *)names.text.data + at;
        err = walk_child(l, below, name, depth);
        at += strlen(name) + 1;
    }
    tc_buf_deinit(&names.text);
    return err;
}

/* Walk only the directory that the prefix names, because it may have thousands of siblings. */
static tc_err collect_keys(struct listing *l) {
    char below[OBJSTORE_KEY_BYTES_MAX + 1] = "";
    const char *end = strrchr(l->prefix, '/');
    size_t len = end ? (size_t)(end - l->prefix) : 0;
    if (len >= sizeof below)
        return TC_OK; /* longer than any key */
    memcpy(below, l->prefix, len);
    tc_err err = walk_directory(l, below, 0);
    if (err != TC_ENOTFOUND || len == 0)
        return err;
    struct tc_fs_space space; /* the prefix has no objects yet, but the root must exist */
    return tc_fs_space(l->d->fs, l->d->root, &space);
}

tc_err dir__list(struct objstore *o, const char *prefix, const char *after, objstore_visit *visit,
                 void *user, bool *ret_more) {
    struct listing l = {.d = dir__self(o), .prefix = prefix, .after = after};
    tc_err err = collect_keys(&l);
    if (err == TC_OK)
        tc_sort(l.keys, l.count, sizeof *l.keys, by_bytes);
    for (size_t i = 0; err == TC_OK && i < l.count && i < OBJSTORE_LIST_COUNT_MAX; i++) {
        uint64_t size = 0;
        tc_err one = objstore_head(o, l.keys[i], &size);
        if (one == TC_OK || one == TC_ECORRUPT)
            visit(user, l.keys[i], size);
        else if (one != TC_ENOTFOUND)
            err = one;
    }
    if (err == TC_OK)
        *ret_more = l.count > OBJSTORE_LIST_COUNT_MAX;
    for (size_t i = 0; i < l.count; i++)
        free(l.keys[i]);
    free(l.keys);
    return err;
}
