#include "engine/system/records.h"

#include "base/reader.h"
#include "core/item/item.h"

void catalog_name_range(const char *kind, struct tc_slice first, struct tc_slice last,
                        struct tc_buf *start, struct tc_buf *end) {
    system_kind_range(kind, start, end);
    if (first.len > 0) {
        tc_buf_clear(start);
        system_key(start, kind, first);
    }
    if (last.len > 0) {
        tc_buf_clear(end);
        system_key(end, kind, last);
        tc_buf_append_u8(end, 0);
    }
}

static bool grow_records(struct tc_arena *arena, struct catalog_records *r) {
    size_t cap = r->cap ? r->cap * 2 : 64;
    struct system_record *at = tc_arena_calloc(arena, cap, sizeof *at);
    if (at == NULL)
        return false;
    if (r->count)
        memcpy(at, r->at, r->count * sizeof *at);
    r->at = at;
    r->cap = cap;
    return true;
}

tc_err catalog_add_item(struct tc_arena *arena, struct tc_slice item, struct catalog_records *r) {
    TC_TRY(item_check(item));
    struct tc_slice copy = tc_arena_dup(arena, item);
    if (copy.data == NULL || (r->count == r->cap && !grow_records(arena, r)))
        return TC_ENOMEM;
    TC_TRY(system_decode(copy, &r->at[r->count]));
    r->count++;
    return TC_OK;
}

tc_err catalog_add_items(struct tc_arena *arena, struct tc_slice items, struct catalog_records *r) {
    struct tc_reader reader = tc_reader(items);
    while (!tc_reader_at_end(&reader)) {
        struct tc_slice item = tc_reader_lenbytes(&reader);
        if (!tc_reader_ok(&reader))
            return TC_ECORRUPT;
        TC_TRY(catalog_add_item(arena, item, r));
    }
    return TC_OK;
}
