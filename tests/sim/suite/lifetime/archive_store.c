/* The daemons' archive. It is a directory, but its requests go to the S3 server while that fails.
 */
#include "sim/suite/lifetime/object_store.h"

#include <stdlib.h>

struct archive_store {
    struct objstore store;
    struct objstore *dir;
    struct objstore *s3;   /* NULL until the first failure */
    struct objstore *last; /* the one that got the last request */
    bool is_copy;
};

static uint32_t copy_changes_left = UINT32_MAX;

void life_interrupt_copy_after(uint32_t changes) {
    copy_changes_left = changes;
}

static struct archive_store *archive_of(struct objstore *o) {
    return TC_CONTAINER(o, struct archive_store, store);
}

static struct objstore *choose_store(struct objstore *o) {
    struct archive_store *a = archive_of(o);
    if (life_s3_is_failing() && a->s3 == NULL)
        a->s3 = life_s3_open(/* shared= */ false);
    a->last = life_s3_is_failing() ? a->s3 : a->dir;
    return a->last;
}

static tc_err count_change(struct objstore *o) {
    if (!archive_of(o)->is_copy)
        return TC_OK;
    if (copy_changes_left == 0)
        return TC_EIO;
    copy_changes_left--;
    return TC_OK;
}

static tc_err put_object(struct objstore *o, const char *key, struct tc_slice bytes) {
    TC_TRY(count_change(o));
    return objstore_put(choose_store(o), key, bytes);
}

static tc_err get_object(struct objstore *o, const char *key, struct tc_buf *out) {
    return objstore_get(choose_store(o), key, out);
}

static tc_err get_range(struct objstore *o, const char *key, uint64_t offset, size_t len,
                        struct tc_buf *out) {
    return objstore_get_range(choose_store(o), key, offset, len, out);
}

static tc_err head_object(struct objstore *o, const char *key, uint64_t *ret_size_bytes) {
    return objstore_head(choose_store(o), key, ret_size_bytes);
}

static tc_err list_objects(struct objstore *o, const char *prefix, const char *after,
                           objstore_visit *visit, void *user, bool *ret_more) {
    return objstore_list(choose_store(o), prefix, after, visit, user, ret_more);
}

static tc_err remove_object(struct objstore *o, const char *key) {
    TC_TRY(count_change(o));
    return objstore_remove(choose_store(o), key);
}

static tc_err replace_object(struct objstore *o, const char *key, const struct tc_slice *expected,
                             struct tc_slice bytes) {
    return objstore_replace(choose_store(o), key, expected, bytes);
}

static tc_err sync_object(struct objstore *o, const char *key) {
    struct archive_store *a = archive_of(o);
    a->last = a->dir;
    return objstore_sync(a->dir, key);
}

static const char *last_failure(struct objstore *o) {
    struct objstore *last = archive_of(o)->last;
    return last->ops->why ? last->ops->why(last) : "";
}

static void free_store(struct objstore *o) {
    struct archive_store *a = archive_of(o);
    objstore_free(a->dir);
    objstore_free(a->s3);
    free(a);
}

tc_err __real_objstore_dir_open(struct tc_fs *fs, const char *dir, uint64_t seed,
                                struct objstore **ret_store);
tc_err __wrap_objstore_dir_open(struct tc_fs *fs, const char *dir, uint64_t seed,
                                struct objstore **ret_store);

tc_err __wrap_objstore_dir_open(struct tc_fs *fs, const char *dir, uint64_t seed,
                                struct objstore **ret_store) {
    static const struct objstore_ops ops = {.put = put_object,
                                            .get = get_object,
                                            .get_range = get_range,
                                            .head = head_object,
                                            .list = list_objects,
                                            .remove = remove_object,
                                            .replace = replace_object,
                                            .sync = sync_object,
                                            .why = last_failure,
                                            .free = free_store};
    TC_TRY(__real_objstore_dir_open(fs, dir, seed, ret_store));
    if (fs == sim_fs_fs(suite_here()->archive_fs))
        return TC_OK; /* a checker reads the disk directly */
    struct archive_store *a = calloc(1, sizeof *a);
    TC_ASSERT(a != NULL);
    *a = (struct archive_store){.store = {&ops}, .dir = *ret_store, .last = *ret_store};
    a->is_copy = strcmp(dir, LIFE_COPY_DIRECTORY) == 0;
    *ret_store = &a->store;
    return TC_OK;
}
