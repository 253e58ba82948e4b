#include "engine/btree/btree_private.h"

#include <stdlib.h>

void btree__space_set(uint64_t *map, uint32_t page, bool value) {
    uint64_t bit = 1ull << (page % 64);
    if (value)
        map[page / 64] |= bit;
    else
        map[page / 64] &= ~bit;
}

bool btree__space_test(const uint64_t *map, uint32_t page) {
    return (map[page / 64] >> (page % 64) & 1) != 0;
}

static void *grow_zeroed(void *old, size_t old_count, size_t new_count, size_t size) {
    uint8_t *p = realloc(old, new_count * size);
    TC_ASSERT(p != NULL);
    memset(p + old_count * size, 0, (new_count - old_count) * size);
    return p;
}

void btree__space_cover(struct btree_space *s, uint32_t page_count) {
    uint32_t words = page_count / 64 + 1;
    if (words <= s->word_max)
        return;
    uint32_t words_new = words + words / 2 + 16;
    s->busy = grow_zeroed(s->busy, s->word_max, words_new, sizeof *s->busy);
    s->live = grow_zeroed(s->live, s->word_max, words_new, sizeof *s->live);
    s->word_max = words_new;
}

void btree__space_reload(struct btree_space *s, uint32_t page_count) {
    TC_ASSERT(s->word_max == 0 && s->garbage_count == 0);
    *s = (struct btree_space){.page_count = page_count, .page_max = s->page_max};
    btree__space_cover(s, page_count);
}

void btree__space_unload(struct btree_space *s) {
    struct btree_space kept = {
        .page_count = s->page_count, .page_max = s->page_max, .busy_count = s->busy_count};
    btree__space_deinit(s); /* garbage from a failed checkpoint is free in the durable page map */
    *s = kept;
}

void btree__space_deinit(struct btree_space *s) {
    free(s->busy);
    free(s->live);
    free(s->garbage);
    *s = (struct btree_space){0};
}

static void mark_pages_used(struct btree_space *s, uint32_t page, uint32_t count) {
    for (uint32_t k = 0; k < count; k++) {
        TC_ASSERT(!btree__space_test(s->busy, page + k));
        btree__space_set(s->busy, page + k, true);
        btree__space_set(s->live, page + k, true);
    }
    s->busy_count += count;
}

static void release_pages(struct btree_space *s, uint32_t page, uint32_t count) {
    for (uint32_t k = 0; k < count; k++) {
        TC_ASSERT(btree__space_test(s->busy, page + k));
        TC_ASSERT(!btree__space_test(s->live, page + k));
        btree__space_set(s->busy, page + k, false);
    }
    s->busy_count -= count;
    if (page / 64 < s->hint)
        s->hint = page / 64;
}

/* Return the lowest free page, or page_count if there is none. Preferring low pages lets the end of
 * the file become free, so that it can be truncated. */
static uint32_t find_free_page(struct btree_space *s) {
    uint32_t words = s->page_count / 64 + 1;
    while (s->hint < words && s->busy[s->hint] == UINT64_MAX)
        s->hint++;
    if (s->hint >= words)
        return s->page_count;
    uint32_t page = s->hint * 64 + (uint32_t)__builtin_ctzll(~s->busy[s->hint]);
    return page < s->page_count ? page : s->page_count;
}

/* Return the start of the first run of count free pages. The run may extend beyond page_count. */
static uint32_t find_run(const struct btree_space *s, uint32_t count) {
    uint32_t start = s->hint * 64, page = start;
    while (page < s->page_count && page - start < count) {
        if (page % 64 == 0 && s->busy[page / 64] == UINT64_MAX) {
            page += 64;
            start = page;
        } else if (btree__space_test(s->busy, page)) {
            start = ++page;
        } else {
            page++;
        }
    }
    return start < s->page_count ? start : s->page_count;
}

uint32_t btree__space_allocate(struct btree_space *s, uint32_t count) {
    TC_ASSERT(count > 0);
    bool none = s->page_count - s->busy_count < count;
    uint32_t page = s->page_count;
    if (count == 1)
        page = find_free_page(s);
    else if (!none)
        page = find_run(s, count);
    if ((uint64_t)page + count > BTREE_PAGE_COUNT_MAX)
        return 0;
    if (page + count > s->page_count) {
        btree__space_cover(s, page + count);
        s->page_count = page + count;
    }
    mark_pages_used(s, page, count);
    return page;
}

bool btree__space_has_room(const struct btree_space *s, uint32_t count, uint32_t run,
                           uint32_t page_max) {
    uint64_t end = (uint64_t)s->page_count + count + run;
    if (end <= page_max)
        return true;
    uint32_t free_count = s->page_count - s->busy_count;
    return run == 0 && free_count >= count && s->page_count <= page_max;
}

static bool used_by_any_version(const struct btree *t, const struct btree_garbage *g) {
    for (uint32_t i = 0; i < t->version_count; i++) {
        uint64_t gen = t->versions[i]->super.gen;
        if (g->birth <= gen && gen < g->death)
            return true;
    }
    return false;
}

void btree__space_drop(struct btree *t, uint32_t page, uint32_t count, uint64_t birth) {
    struct btree_space *s = &t->space;
    btree__cancel_read(t, page); /* the page may be reused before the read ends */
    for (uint32_t k = 0; k < count; k++) {
        TC_ASSERT(btree__space_test(s->live, page + k));
        btree__space_set(s->live, page + k, false);
    }
    struct btree_garbage g = {.page = page, .count = count, .birth = birth, .death = t->gen};
    if (!used_by_any_version(t, &g)) {
        release_pages(s, page, count);
        return;
    }
    if (s->garbage_count == s->garbage_max) {
        size_t more = s->garbage_max * 2 + 64;
        s->garbage = grow_zeroed(s->garbage, s->garbage_max, more, sizeof *s->garbage);
        s->garbage_max = more;
    }
    s->garbage[s->garbage_count++] = g;
}

/* Exclude trailing free pages from page_count. */
static void trim_free_tail(struct btree_space *s) {
    while (s->page_count > BTREE_SUPER_COUNT && !btree__space_test(s->busy, s->page_count - 1))
        s->page_count--;
}

void btree__space_sweep(struct btree *t) {
    struct btree_space *s = &t->space;
    size_t kept = 0;
    for (size_t i = 0; i < s->garbage_count; i++) {
        struct btree_garbage g = s->garbage[i];
        if (used_by_any_version(t, &g))
            s->garbage[kept++] = g;
        else
            release_pages(s, g.page, g.count);
    }
    s->garbage_count = kept;
    trim_free_tail(s);
}
