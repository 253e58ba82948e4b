#include "objstore/dir.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/reader.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define FOOTER_MAGIC 0x4a424f54u
/* The directory of replacements in progress. Its name is not a valid key. */
#define STAGING "~replacing"

enum {
    FOOTER_BYTES = 16,
    PUTS_MAX = 5,
    ABANDONED_AFTER_PUTS = 16,
    DURABLE_MAX = 1 << 16, /* directories that are remembered as durable */
};

void dir__path(const struct objstore_dir *d, const char *key, char *to) {
    int n = snprintf(to, TC_FS_PATH_MAX, "%s/%s", d->root, key);
    TC_ASSERT(n > 0 && n < TC_FS_PATH_MAX);
}

/* A directory that exists is not necessarily durable: its creator may have been killed. */
static tc_err sync_in_parent(struct objstore_dir *d, const char *dir, const char *parent) {
    if (tc_map_get(&d->durable, tc_slice_str(dir)) != NULL)
        return TC_OK;
    TC_TRY(tc_fs_sync_dir(d->fs, parent));
    if (d->durable.count >= DURABLE_MAX) {
        tc_map_deinit(&d->durable);
        d->durable = (struct tc_map){0};
    }
    (void)tc_map_put(&d->durable, tc_slice_str(dir), d);
    return TC_OK;
}

/* Make each directory that leads to path durable in its parent. create: make missing ones. */
static tc_err sync_parents(struct objstore_dir *d, const char *path, bool create) {
    char dir[TC_FS_PATH_MAX];
    char parent[TC_FS_PATH_MAX];
    memcpy(parent, d->root, strlen(d->root) + 1);
    const char *slash = path + strlen(d->root);
    while ((slash = strchr(slash + 1, '/')) != NULL) {
        memcpy(dir, path, (size_t)(slash - path));
        dir[slash - path] = 0;
        tc_err err = create ? tc_fs_mkdir(d->fs, dir) : TC_EEXISTS;
        if (err == TC_OK)
            (void)tc_map_del(&d->durable, tc_slice_str(dir)); /* it was removed meanwhile */
        else if (err != TC_EEXISTS)
            return err;
        TC_TRY(sync_in_parent(d, dir, parent));
        memcpy(parent, dir, sizeof dir);
    }
    return TC_OK;
}

/* An existing file belongs to another writer, or is a second link to a stored object that a killed
 * process left behind (tc_fs_rename_new). It is therefore never opened or replaced. */
static tc_err create_temporary(struct objstore_dir *d, char *ret_path, struct tc_file **ret_file) {
    tc_err err = TC_EEXISTS;
    while (err == TC_EEXISTS) {
        char name[64];
        (void)snprintf(name, sizeof name, DIR_TEMPORARY ".%" PRIx64 ".%" PRIx64, d->seed,
                       d->next_temporary++);
        dir__path(d, name, ret_path);
        err = tc_fs_open(d->fs, ret_path, TC_FS_CREATE | TC_FS_EXCLUSIVE, ret_file);
    }
    return err;
}

static void note_temporary(void *user, const char *name) {
    if (strncmp(name, DIR_TEMPORARY, strlen(DIR_TEMPORARY)) == 0 &&
        strlen(name) < OBJSTORE_KEY_BYTES_MAX)
        tc_buf_append(user, name, strlen(name) + 1);
}

/* Killed writers leave temporary files. Remove those that were there at this store's first put and
 * have outlasted several more. A writer that was only slow finds its file gone and writes again. */
static void remove_abandoned(struct objstore_dir *d) {
    if (d->put_count++ == 0)
        /* Or retry at the next start. */
        TC_IGNORE(tc_fs_list(d->fs, d->root, note_temporary, &d->abandoned));
    if (d->put_count != ABANDONED_AFTER_PUTS)
        return;
    for (size_t at = 0; at < d->abandoned.len;) {
        char path[TC_FS_PATH_MAX];
        const char *name = (const char *)d->abandoned.data + at;
        dir__path(d, name, path);
        TC_IGNORE(tc_fs_unlink(d->fs, path)); /* usually its writer has finished */
        at += strlen(name) + 1;
    }
}

/* Closes f. */
static tc_err write_file(struct tc_file *f, struct tc_slice bytes) {
    struct tc_buf footer = {0};
    tc_buf_append_u32(&footer, FOOTER_MAGIC);
    tc_buf_append_u32(&footer, tc_crc32c(0, bytes.data, bytes.len));
    tc_buf_append_u64(&footer, bytes.len);
    tc_err err = bytes.len > 0 ? tc_file_write_at(f, 0, bytes.data, bytes.len) : TC_OK;
    if (err == TC_OK)
        err = tc_file_write_at(f, bytes.len, footer.data, footer.len);
    if (err == TC_OK)
        err = tc_file_sync(f);
    tc_file_close(f);
    tc_buf_deinit(&footer);
    return err;
}

static bool file_exists(struct objstore_dir *d, const char *path) {
    struct tc_file *f = NULL;
    if (tc_fs_open(d->fs, path, TC_FS_READ_ONLY, &f) != TC_OK)
        return false;
    tc_file_close(f);
    return true;
}

/* Sync the object's directory, because a process may have died right after renaming the file. */
static tc_err sync_object_dir(struct objstore_dir *d, char *path) {
    *strrchr(path, '/') = 0;
    return tc_fs_sync_dir(d->fs, path);
}

/* Rename without replacing, so that only one of several writers of a key succeeds. A file system
 * that cannot do this (FAT on an old kernel) supports a single writer only. A plain rename is then
 * enough, because the caller has just checked that the key does not exist. */
static tc_err publish_file(struct objstore_dir *d, const char *temporary, const char *path) {
    tc_err err = tc_fs_rename_new(d->fs, temporary, path);
    return err == TC_EUNSUPPORTED ? tc_fs_rename(d->fs, temporary, path) : err;
}

static tc_err put_new(struct objstore_dir *d, const char *path, struct tc_slice bytes) {
    char temporary[TC_FS_PATH_MAX];
    struct tc_file *f = NULL;
    TC_TRY(sync_parents(d, path, /* create= */ true));
    TC_TRY(create_temporary(d, temporary, &f));
    tc_err err = write_file(f, bytes);
    if (err == TC_OK)
        err = publish_file(d, temporary, path);
    if (err != TC_OK)
        TC_IGNORE(tc_fs_unlink(d->fs, temporary)); /* else remove_abandoned does it */
    return err;
}

static tc_err dir_put(struct objstore *o, const char *key, struct tc_slice bytes) {
    struct objstore_dir *d = dir__self(o);
    char path[TC_FS_PATH_MAX];
    if (!objstore_key_ok(key))
        return TC_EINVAL;
    if (bytes.len > OBJSTORE_OBJECT_BYTES_MAX)
        return TC_ELIMIT;
    remove_abandoned(d);
    dir__path(d, key, path);
    tc_err err = file_exists(d, path) ? TC_EEXISTS : TC_ENOTFOUND;
    for (int i = 0; i < PUTS_MAX && err == TC_ENOTFOUND; i++)
        err = put_new(d, path, bytes); /* not found: its directory or file was removed */
    if (err != TC_OK && err != TC_EEXISTS)
        return err;
    TC_TRY(sync_object_dir(d, path));
    return err == TC_EEXISTS ? objstore__compare_existing(o, key, bytes) : TC_OK;
}

static tc_err open_object(struct objstore_dir *d, const char *key, struct tc_file **ret_file,
                          uint64_t *ret_len) {
    char path[TC_FS_PATH_MAX];
    if (!objstore_key_ok(key))
        return TC_EINVAL;
    dir__path(d, key, path);
    struct tc_file *f = NULL;
    TC_TRY(tc_fs_open(d->fs, path, TC_FS_READ_ONLY, &f));
    uint64_t size = 0;
    tc_err err = tc_file_size(f, &size);
    if (err == TC_OK && (size < FOOTER_BYTES || size - FOOTER_BYTES > OBJSTORE_OBJECT_BYTES_MAX))
        err = TC_ECORRUPT;
    if (err != TC_OK) {
        tc_file_close(f);
        return err;
    }
    *ret_file = f;
    *ret_len = size - FOOTER_BYTES;
    return TC_OK;
}

static bool footer_ok(const uint8_t *footer, struct tc_slice content) {
    struct tc_reader r = tc_reader(tc_slice(footer, FOOTER_BYTES));
    return tc_reader_u32(&r) == FOOTER_MAGIC &&
           tc_reader_u32(&r) == tc_crc32c(0, content.data, content.len) &&
           tc_reader_u64(&r) == content.len;
}

static tc_err dir_get(struct objstore *o, const char *key, struct tc_buf *out) {
    struct tc_file *f = NULL;
    uint64_t len = 0;
    TC_TRY(open_object(dir__self(o), key, &f, &len));
    size_t before = out->len;
    uint8_t *to = tc_buf_extend(out, (size_t)len + FOOTER_BYTES);
    tc_err err = tc_file_read_at(f, 0, to, (size_t)len + FOOTER_BYTES);
    tc_file_close(f);
    if (err == TC_OK && !footer_ok(to + len, tc_slice(to, (size_t)len)))
        err = TC_ECORRUPT;
    out->len = err == TC_OK ? before + (size_t)len : before;
    return err;
}

static tc_err get_range(struct objstore *o, const char *key, uint64_t offset, size_t len,
                        struct tc_buf *out) {
    struct tc_file *f = NULL;
    uint64_t total = 0;
    TC_TRY(open_object(dir__self(o), key, &f, &total));
    tc_err err = offset <= total && len <= total - offset ? TC_OK : TC_EEND;
    size_t before = out->len;
    if (err == TC_OK)
        err = tc_file_read_at(f, offset, tc_buf_extend(out, len), len);
    if (err != TC_OK)
        out->len = before;
    tc_file_close(f);
    return err;
}

static tc_err dir_head(struct objstore *o, const char *key, uint64_t *ret_size_bytes) {
    struct tc_file *f = NULL;
    TC_TRY(open_object(dir__self(o), key, &f, ret_size_bytes));
    tc_file_close(f);
    return TC_OK;
}

/* Remove the parent directories that have become empty. Callers cannot, since they are not
 * objects. */
static void remove_empty_parents(struct objstore_dir *d, char *path) {
    char *slash = strrchr(path, '/');
    while (slash > path + strlen(d->root)) {
        *slash = 0;
        if (tc_fs_unlink(d->fs, path) != TC_OK)
            return;
        slash = strrchr(path, '/');
    }
}

/* ---- replacement and removal
 *
 * File systems have no conditional rename. A replacement is therefore staged in a file, checks the
 * object only after that, and is then renamed into place. A removal unlinks the object, then the
 * staged files, and then the object again. A replacement that has seen the object thus either loses
 * its file, or is renamed before the second unlink. */

struct staged {
    char prefix[16]; /* of the names of one key's staged files */
    struct tc_buf names;
};

static struct staged staged_for(const char *key) {
    struct staged s = {0};
    (void)snprintf(s.prefix, sizeof s.prefix, "%08" PRIx32 ".", tc_crc32c(0, key, strlen(key)));
    return s;
}

static void note_staged(void *user, const char *name) {
    struct staged *s = user;
    if (strncmp(name, s->prefix, strlen(s->prefix)) != 0)
        return;
    tc_buf_printf(&s->names, STAGING "/%s", name);
    tc_buf_append_u8(&s->names, 0);
}

static tc_err unlink_if_present(struct objstore_dir *d, const char *path) {
    tc_err err = tc_fs_unlink(d->fs, path);
    return err == TC_ENOTFOUND ? TC_OK : err;
}

/* Fails with TC_ENOTFOUND if no replacement has ever been staged in this store. */
static tc_err cancel_replacements(struct objstore_dir *d, const char *key) {
    char path[TC_FS_PATH_MAX];
    struct staged s = staged_for(key);
    dir__path(d, STAGING, path);
    tc_err err = tc_fs_list(d->fs, path, note_staged, &s);
    for (size_t at = 0; err == TC_OK && at < s.names.len;) {
        const char *name = (const char *)s.names.data + at;
        dir__path(d, name, path);
        err = unlink_if_present(d, path);
        at += strlen(name) + 1;
    }
    tc_buf_deinit(&s.names);
    return err;
}

static tc_err stage_replacement(struct objstore_dir *d, const char *key, struct tc_slice bytes,
                                char *ret_path) {
    char name[80];
    struct tc_file *f = NULL;
    const struct staged s = staged_for(key);
    (void)snprintf(name, sizeof name, STAGING "/%s%" PRIx64 ".%" PRIx64, s.prefix, d->seed,
                   d->next_temporary++);
    dir__path(d, name, ret_path);
    TC_TRY(sync_parents(d, ret_path, /* create= */ true));
    TC_TRY(cancel_replacements(d, key)); /* a killed process may have left one */
    TC_TRY(tc_fs_open(d->fs, ret_path, TC_FS_CREATE | TC_FS_EXCLUSIVE, &f));
    return write_file(f, bytes);
}

static tc_err expect_content(struct objstore *o, const char *key, struct tc_slice expected) {
    tc_err err = objstore__compare_existing(o, key, expected);
    return err == TC_EEXISTS || err == TC_EUNAVAILABLE ? TC_ESTALE : err;
}

static tc_err replace_object(struct objstore *o, const char *key, const struct tc_slice *expected,
                             struct tc_slice bytes) {
    struct objstore_dir *d = dir__self(o);
    char path[TC_FS_PATH_MAX], staged[TC_FS_PATH_MAX];
    if (!objstore_key_ok(key))
        return TC_EINVAL;
    if (bytes.len > OBJSTORE_OBJECT_BYTES_MAX)
        return TC_ELIMIT;
    dir__path(d, key, path);
    tc_err err = stage_replacement(d, key, bytes, staged);
    if (err == TC_OK && expected)
        err = expect_content(o, key, *expected);
    if (err == TC_OK)
        err = tc_fs_rename(d->fs, staged, path);
    if (err == TC_OK)
        err = sync_object_dir(d, path);
    else
        TC_IGNORE(tc_fs_unlink(d->fs, staged)); /* else the next replacement or removal does it */
    return err == TC_ENOTFOUND ? TC_ESTALE : err;
}

static tc_err remove_object(struct objstore *o, const char *key) {
    struct objstore_dir *d = dir__self(o);
    char path[TC_FS_PATH_MAX];
    if (!objstore_key_ok(key))
        return TC_EINVAL;
    dir__path(d, key, path);
    tc_err err = tc_fs_unlink(d->fs, path);
    if (err == TC_ENOTFOUND)
        return TC_OK;
    TC_TRY(err);
    err = cancel_replacements(d, key);
    if (err != TC_ENOTFOUND) {
        TC_TRY(err);
        TC_TRY(unlink_if_present(d, path));
    }
    TC_TRY(sync_object_dir(d, path));
    dir__path(d, key, path);
    remove_empty_parents(d, path);
    return TC_OK;
}

static tc_err sync_object(struct objstore *o, const char *key) {
    struct objstore_dir *d = dir__self(o);
    char path[TC_FS_PATH_MAX];
    if (!objstore_key_ok(key))
        return TC_EINVAL;
    dir__path(d, key, path);
    tc_err err = sync_parents(d, path, /* create= */ false);
    if (err == TC_OK)
        err = sync_object_dir(d, path);
    return err == TC_ENOTFOUND ? TC_OK : err;
}

static void free_store(struct objstore *o) {
    tc_map_deinit(&dir__self(o)->durable);
    tc_buf_deinit(&dir__self(o)->abandoned);
    free(dir__self(o));
}

static const struct objstore_ops DIR_OPS = {
    .put = dir_put,
    .get = dir_get,
    .get_range = get_range,
    .head = dir_head,
    .list = dir__list,
    .remove = remove_object,
    .free = free_store,
    .sync = sync_object,
    .replace = replace_object,
};

tc_err objstore_dir_open(struct tc_fs *fs, const char *dir, uint64_t seed,
                         struct objstore **ret_store) {
    struct objstore_dir *d = calloc(1, sizeof *d);
    if (d == NULL)
        return TC_ENOMEM;
    if (strlen(dir) + 8 > sizeof d->root) {
        free(d);
        return TC_EINVAL;
    }
    d->store.ops = &DIR_OPS;
    d->fs = fs;
    memcpy(d->root, dir, strlen(dir) + 1);
    d->seed = seed;
    *ret_store = &d->store;
    return TC_OK;
}
