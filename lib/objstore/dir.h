/* Internals of the object store that is backed by a directory. */
#ifndef TC_OBJSTORE_DIR_H
#define TC_OBJSTORE_DIR_H

#include "base/assert.h"
#include "base/map.h"
#include "objstore/objstore.h"

/* The name prefix of files that are still being written. Such files are not objects. */
#define DIR_TEMPORARY ".tmp"

struct objstore_dir {
    struct objstore store;
    struct tc_fs *fs;
    char root[TC_FS_PATH_MAX - OBJSTORE_KEY_BYTES_MAX];
    uint64_t seed, next_temporary; /* the two numbers in the name of a temporary file */
    uint64_t put_count;
    struct tc_buf abandoned; /* NUL-terminated names of the temporary files at the first put */
    struct tc_map durable;   /* paths of directories that this writer has synced in their parents */
};

static inline struct objstore_dir *dir__self(struct objstore *o) {
    return TC_CONTAINER(o, struct objstore_dir, store);
}

/* Write the path of a key's file into `to`, which has TC_FS_PATH_MAX bytes. */
void dir__path(const struct objstore_dir *d, const char *key, char *to);
/* objstore_ops.list */
TC_MUST_USE tc_err dir__list(struct objstore *o, const char *prefix, const char *after,
                             objstore_visit *visit, void *user, bool *ret_more);

#endif
