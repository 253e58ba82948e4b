/* Looks up paths. Encoded maps and lists can only be read from their start, and an update may have
 * hundreds of paths into one with 400,000 elements. An index lets them share one pass. */
#include "core/expr/expr_private.h"

enum {
    STRIDE = 32,
    INDEXED_COUNT_MIN = 128,
};

struct expr_index {
    struct expr_index *next;
    size_t count;
    struct item_iter marks[]; /* before every STRIDE-th element */
};

static struct expr_index *build_index(struct expr_indexes *all, struct item_iter it) {
    const size_t count = (it.left + STRIDE - 1) / STRIDE;
    struct expr_index *index = tc_arena_alloc(&all->memory, sizeof *index + count * sizeof it);
    if (index == NULL)
        return NULL;
    index->count = count;
    index->next = all->first;
    all->first = index;
    struct item_value skipped;
    for (size_t i = 0; i < count; i++) {
        index->marks[i] = it;
        for (size_t k = 0; k < STRIDE; k++)
            (void)item_next(&it, NULL, &skipped);
    }
    return index;
}

/* Returns NULL if the container has to be read from its start. */
static const struct expr_index *index_of(struct expr_indexes *all, struct item_value container) {
    if (all == NULL)
        return NULL;
    const struct item_iter it = item_value_iter(container);
    if (it.left < INDEXED_COUNT_MIN)
        return NULL;
    for (const struct expr_index *index = all->first; index; index = index->next)
        if (index->marks[0].rest.data == it.rest.data)
            return index;
    return build_index(all, it);
}

/* Replace the list *at with one of its elements. */
static bool enter_list(struct expr_indexes *all, uint64_t position, struct item_value *at) {
    const struct expr_index *index = index_of(all, *at);
    if (index == NULL)
        return item_list_get(*at, position, at);
    if (position >= index->marks[0].left)
        return false;
    struct item_iter it = index->marks[position / STRIDE];
    for (size_t i = 0; i <= position % STRIDE; i++)
        (void)item_next(&it, NULL, at);
    return true;
}

/* Replace the map *at with one of its values. */
static bool enter_map(struct expr_indexes *all, struct tc_slice name, struct item_value *at) {
    const struct expr_index *index = index_of(all, *at);
    if (index == NULL)
        return item_map_get(*at, name, at);
    struct tc_slice seen;
    size_t low = 0;
    for (size_t high = index->count; high - low > 1;) {
        const size_t middle = (low + high) / 2;
        struct item_iter it = index->marks[middle];
        if (item_next(&it, &seen, at) && tc_slice_cmp(seen, name) <= 0)
            low = middle;
        else
            high = middle;
    }
    struct item_iter it = index->marks[low];
    for (size_t i = 0; i < STRIDE && item_next(&it, &seen, at); i++)
        if (tc_slice_eq(seen, name))
            return true;
    return false;
}

bool expr__read_path(struct tc_reader *r, struct tc_slice item, struct expr_indexes *indexes,
                     bool live, struct item_value *ret_value) {
    const uint8_t count = tc_reader_u8(r);
    struct item_value at = {.type = ITEM_M, .body = item}; /* an item is the body of a map */
    bool found = live && count > 0 && item.len > 0;
    for (uint8_t i = 0; i < count; i++) {
        const uint64_t tag = tc_reader_varint(r);
        const bool in_list = tag & 1;
        const struct tc_slice name = in_list ? TC_SLICE_EMPTY : tc_reader_bytes(r, tag >> 1);
        found = found && tc_reader_ok(r) && at.type == (in_list ? ITEM_L : ITEM_M) &&
                (in_list ? enter_list(indexes, tag >> 1, &at) : enter_map(indexes, name, &at));
    }
    if (found)
        *ret_value = at;
    return found;
}
