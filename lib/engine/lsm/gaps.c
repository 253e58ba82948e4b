#include "engine/lsm/gaps.h"

#include "base/assert.h"
#include "base/bytes.h"

#include <stdlib.h>

enum {
    GAPS_MAX = 16,
};

static int compare(const struct tc_buf *a, const struct tc_buf *b) {
    return tc_slice_cmp(tc_buf_slice(a), tc_buf_slice(b));
}

static void set_key_after(struct tc_buf *to, struct tc_slice key) {
    tc_buf_set(to, key);
    tc_buf_append_u8(to, 0);
}

void lsm_gap_cover_key(struct lsm_gap *g, struct tc_slice key) {
    if (g->start.len == 0 || tc_slice_cmp(key, tc_buf_slice(&g->start)) < 0)
        tc_buf_set(&g->start, key);
    if (tc_slice_cmp(key, tc_buf_slice(&g->end)) >= 0)
        set_key_after(&g->end, key);
}

void lsm_gap_cover(struct lsm_gap *g, const struct lsm_gap *other) {
    lsm_gap_cover_key(g, tc_buf_slice(&other->start));
    if (compare(&other->end, &g->end) > 0)
        tc_buf_set(&g->end, tc_buf_slice(&other->end));
}

void lsm_gap_deinit(struct lsm_gap *g) {
    tc_buf_deinit(&g->start);
    tc_buf_deinit(&g->end);
}

static struct lsm_gap take_gap(struct lsm_gaps *gaps, uint32_t i) {
    struct lsm_gap g = gaps->at[i];
    gaps->count--;
    memmove(&gaps->at[i], &gaps->at[i + 1], (gaps->count - i) * sizeof g);
    return g;
}

void lsm_gaps_add(struct lsm_gaps *gaps, struct lsm_gap *g) {
    if (compare(&g->start, &g->end) >= 0) {
        lsm_gap_deinit(g);
        return;
    }
    if (gaps->at == NULL)
        gaps->at = calloc(GAPS_MAX, sizeof *gaps->at);
    TC_ASSERT(gaps->at != NULL);
    for (uint32_t i = gaps->count; i-- > 0;) {
        bool touches =
            compare(&gaps->at[i].start, &g->end) <= 0 && compare(&g->start, &gaps->at[i].end) <= 0;
        if (!touches && (i > 0 || gaps->count < GAPS_MAX))
            continue;
        struct lsm_gap old = take_gap(gaps, i);
        if (touches)
            lsm_gap_cover(g, &old);
        lsm_gap_deinit(&old);
    }
    gaps->at[gaps->count++] = *g;
    *g = (struct lsm_gap){0};
}

const struct lsm_gap *lsm_gaps_find(const struct lsm_gaps *gaps, struct tc_slice key) {
    for (uint32_t i = 0; i < gaps->count; i++) {
        const struct lsm_gap *g = &gaps->at[i];
        if (tc_slice_cmp(tc_buf_slice(&g->start), key) <= 0 &&
            tc_slice_cmp(key, tc_buf_slice(&g->end)) < 0)
            return g;
    }
    return NULL;
}

void lsm_gaps_exclude(struct lsm_gaps *gaps, struct tc_slice key) {
    const struct lsm_gap *found = lsm_gaps_find(gaps, key);
    if (found == NULL)
        return;
    struct lsm_gap whole = take_gap(gaps, (uint32_t)(found - gaps->at));
    struct lsm_gap below = {.start = whole.start}, above = {.end = whole.end};
    tc_buf_set(&below.end, key);
    set_key_after(&above.start, key);
    lsm_gaps_add(gaps, &below);
    lsm_gaps_add(gaps, &above);
}

void lsm_gaps_deinit(struct lsm_gaps *gaps) {
    for (uint32_t i = 0; i < gaps->count; i++)
        lsm_gap_deinit(&gaps->at[i]);
    free(gaps->at);
    *gaps = (struct lsm_gaps){0};
}
