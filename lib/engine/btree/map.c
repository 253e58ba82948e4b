#include "engine/btree/btree_private.h"

#include <stdlib.h>

static void mark_all_pages_used(struct btree_space *s) {
    for (uint32_t page = 0; page < s->page_count; page++) {
        btree__space_set(s->busy, page, true);
        btree__space_set(s->live, page, true);
    }
    s->busy_count = s->page_count;
}

static void load_bitmap(struct btree_space *s, const uint8_t *bitmap) {
    memcpy(s->busy, bitmap, btree__map_bytes(s->page_count));
    for (uint32_t page = s->page_count; page % 64 != 0; page++)
        btree__space_set(s->busy, page, false);
    for (uint32_t page = 0; page < BTREE_SUPER_COUNT; page++)
        btree__space_set(s->busy, page, true);
    memcpy(s->live, s->busy, btree__map_bytes(s->page_count));
    for (uint32_t word = 0; word <= s->page_count / 64; word++)
        s->busy_count += (uint32_t)__builtin_popcountll(s->busy[word]);
}

tc_err btree__map_read(struct tc_file *file, const struct btree_form *form,
                       const struct btree_super *s, bool wait, struct btree_image *image) {
    uint32_t len = btree__map_bytes(s->page_count);
    struct btree_target target = {.page = s->map_page, .crc = s->map_crc, .run_bytes = len};
    if (s->map_page == 0)
        return TC_OK;
    image->map = malloc(btree__stored_bytes(form, len));
    TC_ASSERT(image->map != NULL);
    tc_err err = btree__frame_read(file, form, &target, image->map, wait, &image->map_damage);
    return image->map_damage ? TC_OK : err;
}

void btree__map_load(struct btree *t, const struct btree_image *image) {
    const struct btree_super *s = &t->durable->super;
    bool usable = image->map != NULL && image->map_damage == NULL;
    t->map_page = usable ? s->map_page : 0;
    t->map_pages = usable ? btree__run_pages(&t->form, btree__map_bytes(s->page_count)) : 0;
    t->map_birth = s->gen;
    /* A new file has no map, and contains only superblocks. With a damaged map the items are
     * intact, but the set of free pages is unknown. */
    if (usable)
        load_bitmap(&t->space, image->map + BTREE_HEADER_BYTES);
    else
        mark_all_pages_used(&t->space);
    if (image->map_damage)
        btree__record_damage(t, s->map_page, image->map_damage);
}
