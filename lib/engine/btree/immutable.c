#include "engine/btree/immutable.h"

#include "engine/btree/btree_private.h"

enum {
    SYNC_TRIES = 100000,
};

bool btree_is_immutable(const struct btree *t) {
    return t->immutable;
}

void btree_checkpoint_make_last(struct btree_checkpoint *c) {
    c->version->super.version = BTREE_IMMUTABLE_VERSION;
}

tc_err btree_sync_rename(struct tc_fs *fs, const char *path) {
    tc_err err = TC_ENOMEM; /* another thread may have taken the free descriptor for a moment */
    for (int i = 0; i < SYNC_TRIES && err == TC_ENOMEM; i++)
        err = btree__sync_parent(fs, path);
    return err == TC_OK ? TC_OK : TC_EIO;
}

void btree_join_pool(struct btree *t, const struct btree_opts *opts) {
    TC_ASSERT(t->pool_owned && t->file != NULL && t->file_users == 0);
    tc_list_remove(&t->file_link);
    t->pool->open_files--;
    btree_pool_free(t->pool);
    t->pool = opts->pool;
    t->user = opts->user;
    btree__set_limits(t, opts);
    t->pool_owned = false;
    t->touched = true;
    t->pool->open_files++;
    t->file_users = 1;
    btree__file_release(t); /* applies the pool's limit on open files */
}

void btree_charge(struct btree *t, size_t bytes, size_t frozen_bytes) {
    TC_ASSERT(frozen_bytes <= bytes);
    if (bytes > t->charged_bytes)
        btree__dirty_add(t, bytes - t->charged_bytes);
    else if (bytes < t->charged_bytes)
        btree__dirty_sub(t, t->charged_bytes - bytes);
    t->pool->frozen_bytes = t->pool->frozen_bytes - t->charged_frozen_bytes + frozen_bytes;
    t->charged_bytes = bytes;
    t->charged_frozen_bytes = frozen_bytes;
    btree__evict_pages(t->pool);
}
