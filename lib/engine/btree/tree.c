#include "engine/btree/btree_private.h"

#include <stdlib.h>

uint32_t btree__page_max(const struct btree_opts *o) {
    const uint32_t reserve = BTREE_PAGE_COUNT_MAX / 64; /* reserved for deletes in a full file */
    uint64_t pages = o->file_bytes_max / BTREE_PAGE_BYTES;
    if (pages == 0 || pages > BTREE_PAGE_COUNT_MAX - reserve)
        return BTREE_PAGE_COUNT_MAX - reserve;
    return (uint32_t)pages;
}

void btree__set_limits(struct btree *t, const struct btree_opts *o) {
    t->dirty_bytes_max = o->dirty_bytes_max ? o->dirty_bytes_max : (size_t)1 << 30;
    t->space.page_max = btree__page_max(o);
}

static void set_options(struct btree *t, const struct btree_opts *o) {
    t->form = btree__form_new(o);
    t->user = o->user;
    t->pool_owned = o->pool == NULL;
    t->pool = o->pool ? o->pool
                      : btree_pool_new(&(struct btree_pool_opts){.memory_bytes = o->cache_bytes});
    t->scratch = o->scratch;
    btree__set_limits(t, o);
}

static tc_err open_file(struct btree *t, bool create) {
    tc_err err = btree__file_open(t);
    if (err != TC_ENOTFOUND || !create)
        return err;
    TC_TRY(btree__create(t->fs, t->path, &t->form));
    return btree__file_open(t);
}

void btree__record_damage(struct btree *t, uint32_t page, const char *what) {
    t->damaged = true;
    t->damage.page = page;
    t->damage.what = what;
    tc_buf_clear(&t->damage.start);
    tc_buf_clear(&t->damage.end);
}

tc_err btree_open(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                  struct btree **ret_tree) {
    size_t len = strlen(path);
    if (len == 0 || len >= TC_FS_PATH_MAX)
        return TC_EINVAL;
    struct btree *t = calloc(1, sizeof *t);
    TC_ASSERT(t != NULL);
    t->fs = fs;
    t->path = strdup(path);
    TC_ASSERT(t->path != NULL);
    tc_list_init(&t->clean);
    tc_list_init(&t->dirty);
    tc_list_init(&t->file_link);
    tc_list_init(&t->dirty_link);
    set_options(t, opts);
    tc_err err = open_file(t, opts->create);
    if (err == TC_OK)
        err = btree__read_metadata(t);
    if (err == TC_OK && t->pool_owned)
        err = btree_reload(t);
    if (err != TC_OK) {
        btree_close(t);
        return err;
    }
    if (!t->pool_owned)
        btree__file_close(t);
    *ret_tree = t;
    return TC_OK;
}

static void drop_frames(struct btree *t, struct tc_list *list) {
    while (!tc_list_empty(list))
        btree__frame_drop(t, TC_CONTAINER(list->next, struct btree_frame, link));
}

void btree_set_pool(struct btree *t, struct btree_pool *pool) {
    TC_ASSERT(!t->pool_owned && t->file == NULL && t->sums == NULL);
    t->pool = pool;
}

void btree_set_user(struct btree *t, void *user) {
    t->user = user;
}

void btree_close(struct btree *t) {
    if (!t)
        return;
    TC_ASSERT(t->ckpt == NULL && t->snapshot_count == 0 && t->version_count <= 1);
    btree__cancel_reads(t);
    drop_frames(t, &t->clean);
    drop_frames(t, &t->dirty);
    TC_ASSERT(t->clean_bytes == 0 && t->dirty_bytes == 0);
    free(t->durable);
    free(t->sums);
    free(t->stamp_blob);
    btree__table_deinit(&t->table);
    btree__space_deinit(&t->space);
    tc_buf_deinit(&t->damage.start);
    tc_buf_deinit(&t->damage.end);
    tc_buf_deinit(&t->separator);
    t->closed = true;
    btree__free_if_unused(t);
}

void btree__free_if_unused(struct btree *t) {
    if (t->file_users > 0)
        return;
    btree__file_close(t);
    if (t->pool_owned)
        btree_pool_free(t->pool);
    free(t->path);
    free(t);
}

struct btree_stamp btree_durable_stamp(const struct btree *t) {
    return t->stamp;
}

struct btree_stamp btree_snapshot_stamp(const struct btree_snapshot *snap) {
    const struct btree_super *s = &snap->version->super;
    return (struct btree_stamp){.index = s->index,
                                .ballot = s->ballot,
                                .chain = s->chain,
                                .blob = tc_slice(s->blob, s->blob_len)};
}

struct btree_stats btree_stats(const struct btree *t) {
    const struct btree_space *s = &t->space;
    return (struct btree_stats){
        .item_count = t->item_count,
        .item_bytes = t->item_bytes,
        .dirty_bytes = t->dirty_bytes,
        .cached_bytes = t->dirty_bytes + t->clean_bytes,
        .file_bytes = (uint64_t)s->page_count * BTREE_PAGE_BYTES,
        .free_bytes = (uint64_t)(s->page_count - s->busy_count) * BTREE_PAGE_BYTES,
        .page_reads = t->page_reads,
        .depth = t->levels,
    };
}

uint32_t btree_key_generation(const struct btree *t) {
    return t->form.key_generation;
}

bool btree_has_changes(const struct btree *t) {
    return t->change != t->saved_change;
}

const struct btree_damage *btree_last_damage(const struct btree *t) {
    return t->damaged ? &t->damage : NULL;
}

void btree_sums(const struct btree *t, struct btree_sums *ret_sums) {
    TC_ASSERT(t->sums != NULL);
    *ret_sums = *t->sums;
}
