#include "engine/btree/btree_private.h"

tc_err btree__try_pages(struct tc_file *file, uint32_t page, uint8_t *data, size_t len, bool wait,
                        const char **ret_what) {
    const uint64_t offset = (uint64_t)page * BTREE_PAGE_BYTES;
    if (!wait)
        return tc_file_read_cached_at(file, offset, data, len);
    tc_err err = tc_file_read_at(file, offset, data, len);
    if (err != TC_EEND)
        return err;
    *ret_what = "the file ends before the page";
    return TC_ECORRUPT;
}

tc_err btree__frame_read(struct tc_file *file, const struct btree_form *form,
                         const struct btree_target *target, uint8_t *data, bool wait,
                         const char **ret_what) {
    const size_t len = btree__stored_bytes(form, target->run_bytes);
    TC_TRY(btree__try_pages(file, target->page, data, len, wait, ret_what));
    struct btree_codec codec = {.form = *form};
    tc_err err = btree__page_decode(&codec, target, data, ret_what);
    btree__codec_deinit(&codec);
    return err;
}

void btree__damage_set(struct btree_damage *d, uint32_t page, const char *what,
                       const struct btree_page *const *pages, const uint32_t *ats, uint32_t depth) {
    d->page = page;
    d->what = what;
    tc_buf_clear(&d->start);
    tc_buf_clear(&d->end);
    bool start = false, end = false;
    for (uint32_t k = depth; k-- > 0 && !(start && end);) {
        if (!start && ats[k] > 0) {
            tc_buf_append_slice(&d->start, btree_page_key(pages[k], ats[k]));
            start = true;
        }
        if (!end && ats[k] + 1 < pages[k]->count) {
            tc_buf_append_slice(&d->end, btree_page_key(pages[k], ats[k] + 1));
            end = true;
        }
    }
}
