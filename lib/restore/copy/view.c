/* Reads a copy as archive_copy_finish would leave it, except that older versions stay visible.
 *
 * Staged objects are read first, because another process may be moving them into place. */
#include "restore/copy/copy_private.h"

#include <stdio.h>

enum {
    KEY_BYTES = 2 * OBJSTORE_KEY_BYTES_MAX + 1,
};

static const char *staged_key(const struct copy_view *v, const char *key, char ret[KEY_BYTES]) {
    (void)snprintf(ret, KEY_BYTES, "%s%s", v->prefix, key);
    return ret;
}

static tc_err view_get(struct objstore *o, const char *key, struct tc_buf *out) {
    const struct copy_view *v = (struct copy_view *)o;
    char staged[KEY_BYTES];
    const tc_err err = objstore_get(v->inner, staged_key(v, key, staged), out);
    return err == TC_ENOTFOUND ? objstore_get(v->inner, key, out) : err;
}

/* ---- listing */

struct listed {
    char key[OBJSTORE_KEY_BYTES_MAX + 1];
    uint64_t size_bytes;
};

struct page {
    struct tc_buf listed; /* struct listed[] */
    size_t prefix_len;    /* removed from each key */
    size_t next;
    bool has_more;
};

static void add_to_page(void *user, const char *key, uint64_t size_bytes) {
    struct page *p = user;
    struct listed l = {.size_bytes = size_bytes};
    (void)snprintf(l.key, sizeof l.key, "%s", key + p->prefix_len);
    tc_buf_append(&p->listed, &l, sizeof l);
}

static const struct listed *peek(const struct page *p) {
    const struct listed *all = (const void *)p->listed.data;
    return p->next < p->listed.len / sizeof *all ? &all[p->next] : NULL;
}

/* Visit the keys in order, until the next one may be on another page. Return true in that case. */
static bool merge_pages(struct page *a, struct page *b, objstore_visit *visit, void *user) {
    for (size_t count = 0; count < OBJSTORE_LIST_COUNT_MAX; count++) {
        const struct listed *x = peek(a), *y = peek(b);
        if ((x == NULL && a->has_more) || (y == NULL && b->has_more))
            return true;
        if (x == NULL && y == NULL)
            return false;
        const int order = x == NULL ? 1 : y == NULL ? -1 : strcmp(x->key, y->key);
        const struct listed *first = order <= 0 ? x : y;
        visit(user, first->key, first->size_bytes);
        a->next += order <= 0;
        b->next += order >= 0;
    }
    return true;
}

static tc_err view_list(struct objstore *o, const char *prefix, const char *after,
                        objstore_visit *visit, void *user, bool *ret_more) {
    const struct copy_view *v = (struct copy_view *)o;
    char staged_prefix[KEY_BYTES], staged_after[KEY_BYTES];
    struct page staged = {.prefix_len = strlen(v->prefix)}, placed = {0};
    tc_err err = objstore_list(v->inner, staged_key(v, prefix, staged_prefix),
                               after ? staged_key(v, after, staged_after) : NULL, add_to_page,
                               &staged, &staged.has_more);
    if (err == TC_OK)
        err = objstore_list(v->inner, prefix, after, add_to_page, &placed, &placed.has_more);
    if (err == TC_OK)
        *ret_more = merge_pages(&staged, &placed, visit, user);
    tc_buf_deinit(&staged.listed);
    tc_buf_deinit(&placed.listed);
    return err;
}

tc_err copy__open_view(struct copy_view *v, struct objstore *o, struct objstore **ret_store) {
    static const struct objstore_ops ops = {.get = view_get, .list = view_list};
    *v = (struct copy_view){.store.ops = &ops, .inner = o};
    const tc_err err = copy__find_committed(o, v->prefix);
    if (err != TC_OK && err != TC_ENOTFOUND)
        return err;
    *ret_store = err == TC_OK ? &v->store : o;
    return TC_OK;
}
