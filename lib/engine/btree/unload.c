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
    t->immutable = s->version == BTREE_IMMUTABLE_VERSION;
}

static void drop_durable(struct btree *t) {
    TC_ASSERT(t->version_count == 1 && t->versions[0] == t->durable);
    free(t->durable);
    t->durable = NULL;
    t->version_count = 0;
}

static tc_err read_copies(struct tc_file *file, const struct btree_form *form, bool wait,
                          struct btree_image *ret_image) {
    *ret_image = (struct btree_image){.copies = calloc(BTREE_SUPER_COUNT, BTREE_PAGE_BYTES)};
    TC_ASSERT(ret_image->copies != NULL);
    return btree__super_read(file, form, wait, ret_image->copies);
}

void btree__image_deinit(struct btree_image *image) {
    free(image->copies);
    free(image->map);
    *image = (struct btree_image){0};
}

static tc_err set_durable(struct btree *t, const struct btree_image *image) {
    const struct btree_super *newest = btree__super_newest(image->copies, t->form.group_id);
    bool repaired = false;
    if (newest == NULL)
        return TC_ECORRUPT;
    struct btree_form form = t->form;
    btree__form_set_generation(&form, newest->key_generation);
    t->durable = btree__version_new(t);
    t->durable->super = *newest;
    tc_err err = btree__super_repair(t->file, &form, image->copies, newest, &repaired);
    if (repaired)
        btree__record_damage(t, t->durable->super.slot,
                             "damaged superblock copy was repaired from the other");
    if (err != TC_OK)
        drop_durable(t);
    return err;
}

tc_err btree__read_metadata(struct btree *t) {
    struct btree_image image;
    tc_err err = read_copies(t->file, &t->form, /* wait= */ true, &image);
    if (err == TC_OK)
        err = set_durable(t, &image);
    btree__image_deinit(&image);
    TC_TRY(err);
    const struct btree_super *s = &t->durable->super;
    btree__form_set_generation(&t->form, s->key_generation);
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

tc_err btree__image_read(struct tc_file *file, const struct btree_form *form, bool wait,
                         struct btree_image *ret_image) {
    TC_TRY(read_copies(file, form, wait, ret_image));
    const struct btree_super *newest = btree__super_newest(ret_image->copies, form->group_id);
    return newest ? btree__map_read(file, form, newest, wait, ret_image) : TC_ECORRUPT;
}

tc_err btree__image_load(struct btree *t, const struct btree_image *image) {
    TC_TRY(set_durable(t, image));
    const struct btree_super *s = &t->durable->super;
    if (s->crc != t->super_crc) {
        btree__record_damage(t, s->slot, "superblock does not match the last checkpoint");
        drop_durable(t);
        return TC_ECORRUPT;
    }
    btree__space_reload(&t->space, s->page_count);
    btree__map_load(t, image);
    btree__table_cover(t, s->page_count);
    t->root_crc = s->root_crc;
    t->sums = malloc(sizeof *t->sums);
    TC_ASSERT(t->sums != NULL);
    memcpy(t->sums, s->sums, sizeof *t->sums);
    t->durable = btree__version_shrink(t, t->durable);
    return TC_OK;
}

static tc_err defer_reload(struct btree *t) {
    const char *what = NULL;
    return btree__defer(t, &(struct btree_target){.page = BTREE_RELOAD_PAGE}, &what);
}

static tc_err read_and_load(struct btree *t) {
    struct btree_image image;
    if (btree__is_deferred(t, BTREE_RELOAD_PAGE))
        return defer_reload(t);
    TC_TRY(btree__file_open(t));
    tc_err err = btree__image_read(t->file, &t->form, btree__read_blocks(t->pool), &image);
    if (err == TC_OK) {
        btree__cancel_read(t, BTREE_RELOAD_PAGE);
        err = btree__image_load(t, &image);
    }
    btree__image_deinit(&image);
    return err == TC_EPENDING ? defer_reload(t) : err;
}

tc_err btree_reload(struct btree *t) {
    if (t->sums)
        return TC_OK;
    tc_err err = read_and_load(t);
    if (err != TC_ENOTFOUND)
        return err;
    btree__record_damage(t, 0, "the B-tree file is missing");
    return TC_ECORRUPT;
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
           t->dirty_bytes == 0 && !btree_has_changes(t) && t->reads.count == 0 &&
           tc_list_empty(&t->clean);
}

void btree_unload_if_idle(struct btree *t) {
    if (t->ckpt || t->touched) {
        t->touched = false;
        return;
    }
    for (struct tc_list *at = t->clean.next, *next; at != &t->clean; at = next) {
        struct btree_frame *f = TC_CONTAINER(at, struct btree_frame, link);
        next = at->next;
        if (f->pin == NULL)
            btree__frame_drop(t, f);
    }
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
