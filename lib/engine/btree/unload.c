#include "engine/btree/btree_private.h"

#include <stdlib.h>

/* Unloading and reloading of idle trees. An unloaded tree keeps only its checkpoint's metadata, so
 * that a node can hold thousands of them cheaply. Everything else is reread from the file. */

void btree__keep_stamp(struct btree *t, const struct btree_version *v) {
    const struct btree_super *s = &v->super;
    free(t->stamp_blob);
    t->stamp_blob = malloc(s->blob_len + 1u);
    TC_ASSERT(t->stamp_blob != NULL);
    memcpy(t->stamp_blob, s->blob, s->blob_len);
    t->stamp = (struct btree_stamp){.index = s->index,
                                    .ballot = s->ballot,
                                    .chain = s->chain,
                                    .blob = tc_slice(t->stamp_blob, s->blob_len)};
    t->super_crc = s->crc;
}

static void drop_durable(struct btree *t) {
    TC_ASSERT(t->version_count == 1 && t->versions[0] == t->durable);
    free(t->durable);
    t->durable = NULL;
    t->version_count = 0;
}

static tc_err read_durable(struct btree *t) {
    bool repaired = false;
    t->durable = btree__version_new(t);
    tc_err err = btree__super_read(t->file, t->group_id, &t->durable->super, &repaired);
    if (repaired)
        btree__record_damage(t, t->durable->super.slot,
                             "damaged superblock copy was repaired from the other");
    if (err != TC_OK)
        drop_durable(t);
    return err;
}

tc_err btree__read_metadata(struct btree *t) {
    TC_TRY(read_durable(t));
    const struct btree_super *s = &t->durable->super;
    t->gen = s->gen + 1;
    t->root = s->root;
    t->levels = s->levels;
    t->item_count = s->item_count;
    t->item_bytes = s->item_bytes;
    t->space.page_count = t->space.busy_count = s->page_count; /* the page map is not read yet */
    btree__keep_stamp(t, t->durable);
    drop_durable(t);
    return TC_OK;
}

/* ---- reloading */

static tc_err load_tree_state(struct btree *t) {
    const struct btree_super *s = &t->durable->super;
    if (s->crc != t->super_crc) {
        btree__record_damage(t, s->slot, "superblock does not match the last checkpoint");
        return TC_ECORRUPT;
    }
    btree__space_reload(&t->space, s->page_count);
    TC_TRY(btree__map_load(t));
    btree__table_cover(t, s->page_count);
    t->root_crc = s->root_crc;
    t->sums = malloc(sizeof *t->sums);
    TC_ASSERT(t->sums != NULL);
    memcpy(t->sums, s->sums, sizeof *t->sums);
    t->durable = btree__version_shrink(t, t->durable);
    return TC_OK;
}

tc_err btree_reload(struct btree *t) {
    if (t->sums)
        return TC_OK;
    tc_err err = btree__file_open(t);
    if (err == TC_ENOTFOUND) {
        btree__record_damage(t, 0, "the B-tree file is missing");
        err = TC_ECORRUPT;
    }
    TC_TRY(err);
    TC_TRY(read_durable(t));
    err = load_tree_state(t);
    if (err != TC_OK) {
        btree__space_unload(&t->space);
        drop_durable(t);
    }
    return err;
}

tc_err btree__begin_operation(struct btree *t) {
    t->touched = true;
    btree__evict_pages(t->pool);
    return btree_reload(t);
}

/* ---- unloading */

/* A tree can be unloaded if all changes are checkpointed and its file is not in use. */
static bool can_unload(const struct btree *t) {
    return t->sums && t->file_users == 0 && t->version_count == 1 && t->failed == TC_OK &&
           tc_list_empty(&t->dirty) && t->change == t->saved_change;
}

void btree_unload_if_idle(struct btree *t) {
    if (t->ckpt || t->touched) {
        t->touched = false;
        return;
    }
    while (!tc_list_empty(&t->clean))
        btree__frame_drop(t, TC_CONTAINER(t->clean.next, struct btree_frame, link));
    if (!can_unload(t))
        return;
    TC_ASSERT(t->clean_bytes == 0 && t->dirty_bytes == 0 && t->snapshot_count == 0);
    btree__table_deinit(&t->table);
    btree__space_unload(&t->space);
    drop_durable(t);
    free(t->sums);
    t->sums = NULL;
    tc_buf_deinit(&t->separator);
    btree__file_close(t);
}
