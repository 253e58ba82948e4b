#include "engine/btree/btree_private.h"

#include <stdlib.h>

void btree__super_stamp(struct btree_super *s, const struct btree_stamp *stamp) {
    s->index = stamp->index;
    s->ballot = stamp->ballot;
    s->chain = stamp->chain;
    s->blob_len = (uint32_t)stamp->blob.len;
    if (stamp->blob.len > 0)
        memcpy(s->blob, stamp->blob.data, stamp->blob.len);
}

void btree__super_seal(struct btree_super *s, const struct btree_form *form) {
    s->group_id = form->group_id;
    s->key_generation = form->key_generation;
    s->magic = BTREE_SUPER_MAGIC;
    if (s->version != BTREE_IMMUTABLE_VERSION)
        s->version = BTREE_SUPER_VERSION;
    s->page_bytes = BTREE_PAGE_BYTES;
    s->crc = btree__super_crc(s);
}

const char *btree__super_check(const struct btree_super *s, uint64_t group_id) {
    if (s->crc != btree__super_crc(s))
        return "superblock checksum mismatch";
    if (s->magic != BTREE_SUPER_MAGIC || s->page_bytes != BTREE_PAGE_BYTES ||
        (s->version != BTREE_SUPER_VERSION && s->version != BTREE_IMMUTABLE_VERSION))
        return "unknown superblock format";
    if (s->group_id != group_id)
        return "superblock belongs to another group";
    if (s->page_count < BTREE_SUPER_COUNT || s->page_count > BTREE_PAGE_COUNT_MAX || s->slot > 1 ||
        s->blob_len > BTREE_BLOB_BYTES_MAX || s->gen == 0)
        return "superblock field out of range";
    if (s->root >= s->page_count || (s->root == 0) != (s->levels == 0) ||
        s->levels > BTREE_DEPTH_MAX || s->map_page >= s->page_count)
        return "superblock field out of range";
    if (s->filter_root >= s->page_count || (s->filter_root == 0) != (s->filter_levels == 0) ||
        s->filter_levels > BTREE_DEPTH_MAX)
        return "superblock field out of range";
    return NULL;
}

/* Copies beyond the end of the file are left zeroed, so they fail validation. */
tc_err btree__super_read(struct tc_file *file, const struct btree_form *form, bool wait,
                         struct btree_super *copies) {
    uint64_t size = 0;
    const uint64_t all = (uint64_t)BTREE_SUPER_COUNT * BTREE_PAGE_BYTES;
    const char *what = NULL;
    TC_TRY(tc_file_size(file, &size));
    TC_TRY(btree__try_pages(file, 0, (uint8_t *)copies, (size_t)(size < all ? size : all), wait,
                            &what));
    struct btree_codec codec = {.form = *form};
    tc_err err = TC_OK;
    for (uint32_t i = 0; i < BTREE_SUPER_COUNT && err == TC_OK; i++)
        err = btree__super_decode(&codec, &copies[i]);
    btree__codec_deinit(&codec);
    return err;
}

const struct btree_super *btree__super_newest(const struct btree_super *copies, uint64_t group_id) {
    const struct btree_super *newest = NULL;
    for (uint32_t i = 0; i < BTREE_SUPER_COUNT; i++) {
        const struct btree_super *s = &copies[i];
        if (btree__super_check(s, group_id) == NULL && s->slot == i % 2 &&
            (newest == NULL || s->gen > newest->gen))
            newest = s;
    }
    return newest;
}

/* Write the copies of `s` in the pages [from, to), and sync. */
static tc_err write_copies(struct tc_file *file, const struct btree_form *form,
                           const struct btree_super *s, uint32_t from, uint32_t to) {
    struct btree_codec codec = {.form = *form};
    struct btree_super *stored = malloc(sizeof *stored);
    TC_ASSERT(stored != NULL);
    *stored = *s;
    btree__super_encode(&codec, stored);
    btree__codec_deinit(&codec);
    tc_err err = TC_OK;
    for (uint32_t i = from; i < to && err == TC_OK; i += 2)
        err = tc_file_write_at(file, (uint64_t)i * BTREE_PAGE_BYTES, stored, sizeof *stored);
    free(stored);
    return err == TC_OK ? tc_file_sync(file) : err;
}

/* An interrupted checkpoint `s` leaves its second copy as it was: older, or still empty. */
static bool is_unwritten(const struct btree_super *copy, const struct btree_super *s) {
    if (copy->magic == 0)
        return s->gen == 2; /* the first use of this slot */
    return btree__super_check(copy, s->group_id) == NULL && copy->gen < s->gen;
}

/* The intact copy is left alone. A new salt changes all its bytes, so a crash could tear it. */
tc_err btree__super_repair(struct tc_file *file, const struct btree_form *form,
                           const struct btree_super *copies, const struct btree_super *s,
                           bool *ret_repaired) {
    for (uint32_t i = s->slot; i < BTREE_SUPER_COUNT; i += 2) {
        if (memcmp(&copies[i], s, sizeof *s) == 0)
            continue;
        TC_TRY(tc_file_sync(file)); /* see btree__super_replace */
        TC_TRY(write_copies(file, form, s, i, i + 1));
        *ret_repaired |= i == s->slot || !is_unwritten(&copies[i], s);
    }
    return TC_OK;
}

tc_err btree__super_write(struct tc_file *file, const struct btree_form *form,
                          const struct btree_super *s) {
    return write_copies(file, form, s, s->slot, BTREE_SUPER_COUNT);
}

tc_err btree__super_replace(struct tc_file *file, const struct btree_form *form,
                            const struct btree_super *s) {
    for (uint32_t i = s->slot; i < BTREE_SUPER_COUNT; i += 2)
        TC_TRY(write_copies(file, form, s, i, i + 1));
    return TC_OK;
}

struct btree_version *btree__version_new(struct btree *t) {
    TC_ASSERT(t->version_count < BTREE_VERSION_MAX);
    struct btree_version *v = calloc(1, sizeof *v);
    TC_ASSERT(v != NULL);
    v->refs = 1;
    t->versions[t->version_count++] = v;
    return v;
}

/* Once a superblock is on disk, free its unused blob space, which is most of its size. */
struct btree_version *btree__version_shrink(struct btree *t, struct btree_version *v) {
    uint32_t i = 0;
    while (t->versions[i] != v)
        i++;
    TC_ASSERT(v->refs == 1);
    size_t bytes = offsetof(struct btree_version, super.blob) + v->super.blob_len;
    struct btree_version *small = realloc(v, bytes);
    TC_ASSERT(small != NULL);
    t->versions[i] = small;
    return small;
}

struct btree_version *btree__version_ref(struct btree_version *v) {
    TC_ASSERT(v->refs > 0);
    v->refs++;
    return v;
}

void btree__version_unref(struct btree *t, struct btree_version *v) {
    TC_ASSERT(v->refs > 0);
    if (--v->refs > 0)
        return;
    uint32_t i = 0;
    while (i < t->version_count && t->versions[i] != v)
        i++;
    TC_ASSERT(i < t->version_count);
    t->versions[i] = t->versions[--t->version_count];
    free(v);
    btree__space_sweep(t);
}

tc_err btree__sync_parent(struct tc_fs *fs, const char *path) {
    char dir[TC_FS_PATH_MAX];
    const char *slash = strrchr(path, '/');
    if (!slash)
        return tc_fs_sync_dir(fs, ".");
    size_t len = slash == path ? 1 : (size_t)(slash - path);
    memcpy(dir, path, len);
    dir[len] = 0;
    return tc_fs_sync_dir(fs, dir);
}

static tc_err write_empty(struct tc_file *file, const struct btree_form *form) {
    struct btree_super *s = calloc(1, sizeof *s);
    TC_ASSERT(s != NULL);
    s->gen = 1;
    s->page_count = BTREE_SUPER_COUNT;
    btree__super_seal(s, form);
    tc_err err = tc_file_truncate(file, 0);
    if (err == TC_OK)
        err = btree__super_write(file, form, s);
    free(s);
    return err;
}

tc_err btree__create(struct tc_fs *fs, const char *path, const struct btree_form *form) {
    static const char suffix[] = ".new";
    char temporary[TC_FS_PATH_MAX];
    size_t len = strlen(path);
    if (len + sizeof suffix > sizeof temporary)
        return TC_EINVAL;
    memcpy(temporary, path, len);
    memcpy(temporary + len, suffix, sizeof suffix);
    struct tc_file *file = NULL;
    TC_TRY(tc_fs_open(fs, temporary, TC_FS_CREATE, &file));
    tc_err err = write_empty(file, form);
    tc_file_close(file);
    if (err == TC_OK)
        err = tc_fs_rename(fs, temporary, path);
    return err == TC_OK ? btree__sync_parent(fs, path) : err;
}
