#include "core/entry/change.h"

enum {
    IMAGE_NONE,
    IMAGE_FOLLOWS,
    IMAGE_SHARED,
};

void entry_change_encode(const struct entry_change *c, struct tc_buf *list) {
    tc_buf_append_varint(list, c->number);
    tc_buf_append_u8(list, (uint8_t)c->kind);
    tc_buf_append_u8(list, (uint8_t)c->cause);
    if (c->old_image.len == 0 || c->shares_old_item) {
        tc_buf_append_u8(list, c->old_image.len == 0 ? IMAGE_NONE : IMAGE_SHARED);
        return;
    }
    tc_buf_append_u8(list, IMAGE_FOLLOWS);
    tc_buf_append_varint(list, c->old_image.len);
    tc_buf_append_slice(list, c->old_image);
}

struct entry_change_iter entry_change_iter(const struct entry_write *w) {
    return (struct entry_change_iter){w, tc_reader(w->changes), entry_iter(w)};
}

/* Return false if the iterator has already passed that mutation, or if there is no such one. */
static bool seek_mutation(struct entry_change_iter *it, uint64_t number,
                          struct entry_mutation *ret_mutation) {
    while (entry_next(&it->mutations, ret_mutation))
        if (it->write->mutation_count - it->mutations.left_count - 1 == number)
            return true;
    return false;
}

static bool take_change(struct entry_change_iter *it, struct entry_change *c) {
    const uint64_t number = tc_reader_varint(&it->rest);
    const uint8_t kind = tc_reader_u8(&it->rest);
    const uint8_t cause = tc_reader_u8(&it->rest);
    const uint8_t image = tc_reader_u8(&it->rest);
    if (kind < ENTRY_INSERT || kind > ENTRY_REMOVE || cause < ENTRY_BY_CLIENT ||
        cause > ENTRY_BY_REPLICATION)
        return false;
    *c = (struct entry_change){.number = (uint32_t)number,
                               .kind = (enum entry_change_kind)kind,
                               .cause = (enum entry_change_cause)cause,
                               .shares_old_item = image == IMAGE_SHARED};
    if (image == IMAGE_FOLLOWS)
        c->old_image = tc_reader_lenbytes(&it->rest);
    else if (image == IMAGE_SHARED)
        c->old_image = it->write->old_item;
    if (image != IMAGE_NONE && (c->old_image.len == 0 || kind == ENTRY_INSERT))
        return false;
    return tc_reader_ok(&it->rest) && seek_mutation(it, number, &c->mutation) &&
           (kind == ENTRY_REMOVE) == (c->mutation.op == ENTRY_DELETE);
}

bool entry_change_next(struct entry_change_iter *it, struct entry_change *ret_change) {
    if (it->rest.rest.len == 0 || it->rest.failed)
        return false;
    it->rest.failed = !take_change(it, ret_change);
    return !it->rest.failed;
}
