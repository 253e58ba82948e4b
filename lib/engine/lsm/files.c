/* The names of a tree's files, the head file, and the removal of files. */
#include "base/mutant.h"
#include "engine/btree/pool.h"
#include "engine/lsm/lsm_private.h"

#include <inttypes.h>
#include <stdio.h>

#define HEAD_SUFFIX ".head"

enum {
    SUFFIX_BYTES_MAX = 32, /* a run's number, and the suffix of a temporary file */
};

/* ---- names */

tc_err lsm__check_path(const char *path) {
    return path[0] != 0 && strlen(path) + SUFFIX_BYTES_MAX < TC_FS_PATH_MAX ? TC_OK : TC_EINVAL;
}

static void add_suffix(const char *base, const char *suffix, char path[TC_FS_PATH_MAX]) {
    int len = snprintf(path, TC_FS_PATH_MAX, "%s%s", base, suffix);
    TC_ASSERT(len > 0 && len < TC_FS_PATH_MAX);
}

static void layer_suffix(const struct lsm_span *span, char suffix[SUFFIX_BYTES_MAX]) {
    suffix[0] = 0;
    if (span->first > 0)
        (void)snprintf(suffix, SUFFIX_BYTES_MAX, ".%06" PRIu64, span->last);
}

void lsm__layer_path(const struct lsm_place *p, const struct lsm_span *span,
                     char path[TC_FS_PATH_MAX]) {
    char suffix[SUFFIX_BYTES_MAX];
    layer_suffix(span, suffix);
    add_suffix(p->path, suffix, path);
}

bool lsm_owns_file(const struct lsm *t, const char *suffix) {
    for (uint32_t i = 0; i < t->layer_count; i++) {
        char own[SUFFIX_BYTES_MAX];
        layer_suffix(&t->layers[i]->span, own);
        if (strcmp(suffix, own) == 0)
            return true;
    }
    return t->head.len > 0 && strcmp(suffix, HEAD_SUFFIX) == 0;
}

/* Copy the path's directory to `dir`, and return the file's name. */
static const char *split_path(const char *path, char dir[TC_FS_PATH_MAX]) {
    const char *slash = strrchr(path, '/');
    int len = slash && slash > path ? (int)(slash - path) : 1;
    (void)snprintf(dir, TC_FS_PATH_MAX, "%.*s", len, slash ? path : ".");
    return slash ? slash + 1 : path;
}

static tc_err open_file(const struct lsm_place *p, const char *path, unsigned flags,
                        struct tc_file **ret_file) {
    tc_err err = tc_fs_open(p->fs, path, flags, ret_file);
    return err == TC_ENOMEM ? TC_EUNAVAILABLE : err;
}

tc_err lsm__sync_files(const struct lsm_place *p) {
    struct tc_file *base = NULL;
    TC_TRY(open_file(p, p->path, 0, &base));
    tc_err err = tc_file_sync(base);
    tc_file_close(base);
    return err == TC_OK ? btree_sync_rename(p->fs, p->path) : err;
}

/* ---- the head */

static tc_err read_head_file(const struct lsm_place *p, struct tc_buf *out) {
    char path[TC_FS_PATH_MAX];
    struct tc_file *f = NULL;
    uint64_t size = 0;
    add_suffix(p->path, HEAD_SUFFIX, path);
    tc_err err = open_file(p, path, TC_FS_READ_ONLY, &f);
    if (err == TC_OK)
        err = tc_file_size(f, &size);
    if (err == TC_OK && (size == 0 || size > LSM_HEAD_BYTES_MAX))
        err = TC_ECORRUPT;
    if (err == TC_OK)
        err = tc_file_read_at(f, 0, tc_buf_extend(out, (size_t)size), (size_t)size);
    tc_file_close(f);
    return err == TC_ENOTFOUND || err == TC_EEND ? TC_ECORRUPT : err;
}

/* The keys are fetched last, because a tree can get them while a verification runs. */
tc_err lsm__head_read(const struct lsm_place *p, struct tc_buf *out, struct lsm_head *ret_head,
                      uint32_t *ret_generation) {
    struct tc_buf file = {0};
    tc_err err = read_head_file(p, &file);
    const struct btree_keys keys = lsm__keys(p);
    if (err == TC_OK)
        err = lsm_head_from_file(&keys, p->group_id, tc_buf_slice(&file), out, ret_generation);
    tc_buf_deinit(&file);
    TC_TRY(err);
    TC_TRY(lsm_head_decode(tc_buf_slice(out), ret_head));
    return ret_head->group_id == p->group_id ? TC_OK : TC_ECORRUPT;
}

static tc_err write_head_file(const struct lsm_place *p, struct tc_slice head) {
    char path[TC_FS_PATH_MAX], temporary[TC_FS_PATH_MAX];
    struct tc_file *f = NULL;
    add_suffix(p->path, HEAD_SUFFIX, path);
    add_suffix(path, ".new", temporary);
    TC_TRY(open_file(p, temporary, TC_FS_CREATE, &f));
    tc_err err = tc_file_write_at(f, 0, head.data, head.len);
    if (err == TC_OK)
        err = tc_file_truncate(f, head.len); /* a leftover file may be longer */
    if (err == TC_OK && !TC_MUTANT("lsm-head-not-synced"))
        err = tc_file_sync(f);
    tc_file_close(f);
    if (err == TC_OK)
        err = tc_fs_rename(p->fs, temporary, path);
    return err == TC_OK ? btree_sync_rename(p->fs, p->path) : err;
}

tc_err lsm__head_write(const struct lsm_place *p, struct tc_slice head, uint32_t *ret_generation) {
    const struct btree_keys keys = lsm__keys(p);
    struct tc_buf file = {0};
    *ret_generation = lsm_head_to_file(&keys, p->group_id, head, &file);
    tc_err err = write_head_file(p, tc_buf_slice(&file));
    tc_buf_deinit(&file);
    return err;
}

/* ---- removal */

void lsm_mark_obsolete(struct lsm *t) {
    if (t == NULL)
        return;
    for (uint32_t i = 0; i < t->layer_count; i++)
        btree_mark_obsolete(t->layers[i]->tree);
    char path[TC_FS_PATH_MAX];
    struct tc_file *head = NULL;
    add_suffix(t->place.path, HEAD_SUFFIX, path);
    if (t->head.len > 0 && open_file(&t->place, path, TC_FS_READ_ONLY, &head) == TC_OK)
        btree_pool_close_take(t->opts.pool, head);
}

struct companions {
    const char *name;       /* of the base */
    struct tc_buf suffixes; /* each ends in a NUL */
};

static void note_companion(void *user, const char *name) {
    struct companions *c = user;
    size_t len = strlen(c->name);
    if (strncmp(name, c->name, len) == 0 && name[len] == '.' &&
        strlen(name + len) < SUFFIX_BYTES_MAX)
        tc_buf_append(&c->suffixes, name + len, strlen(name + len) + 1);
}

/* The directory is listed only if there was a head, because it may hold many thousands of small
 * trees. */
tc_err lsm__remove_runs(struct tc_fs *fs, const char *path) {
    char file[TC_FS_PATH_MAX];
    add_suffix(path, HEAD_SUFFIX, file);
    tc_err err = tc_fs_unlink(fs, file);
    if (err != TC_OK)
        return err == TC_ENOTFOUND ? TC_OK : err;
    return lsm_remove_companions(fs, path);
}

tc_err lsm_remove_companions(struct tc_fs *fs, const char *path) {
    char dir[TC_FS_PATH_MAX], file[TC_FS_PATH_MAX];
    TC_TRY(lsm__check_path(path));
    struct companions found = {.name = split_path(path, dir)};
    tc_err err = tc_fs_list(fs, dir, note_companion, &found);
    for (size_t at = 0; err == TC_OK && at < found.suffixes.len;) {
        const char *suffix = (const char *)found.suffixes.data + at;
        at += strlen(suffix) + 1;
        add_suffix(path, suffix, file);
        err = tc_fs_unlink(fs, file);
    }
    tc_buf_deinit(&found.suffixes);
    return err;
}

tc_err lsm_remove(struct tc_fs *fs, const char *path) {
    TC_TRY(lsm__check_path(path));
    tc_err err = tc_fs_unlink(fs, path);
    return err == TC_OK || err == TC_ENOTFOUND ? lsm__remove_runs(fs, path) : err;
}
