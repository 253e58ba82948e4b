/* Cursors: a merge of the layers and tables in which the newest entry of a key wins. */
#include "base/probe.h"
#include "engine/btree/reads.h"
#include "engine/lsm/lsm_private.h"

#include <stdlib.h>

enum {
    GAP_TOMBSTONES_MIN = 16, /* fewer are quicker to skip than to jump over */
    YIELD_TOMBSTONES = 4096, /* a move that skips as many lets the owner do other work */
};

/* A position in a layer, or else in one of the two tables. */
struct lsm_source {
    struct tc_slice key; /* empty: exhausted */
    const struct lsm_layer *layer;
    struct btree_cursor cursor;
    struct memtable *const *table;
    const struct memtable_node *node;
};

/* ---- sources */

static void drop_sources(struct lsm_cursor *c) {
    for (uint32_t i = 0; i < c->source_count; i++)
        btree_cursor_deinit(&c->sources[i].cursor);
    free(c->sources);
}

static void make_sources(struct lsm_cursor *c) {
    struct lsm *t = c->tree;
    drop_sources(c);
    c->source_count = t->layer_count + (t->layered ? 2 : 0);
    c->sources = calloc(c->source_count, sizeof *c->sources);
    TC_ASSERT(c->sources != NULL);
    for (uint32_t i = 0; i < t->layer_count; i++) {
        c->sources[i].layer = t->layers[i];
        btree_cursor_init(&c->sources[i].cursor, t->layers[i]->tree);
    }
    if (t->layered) {
        c->sources[t->layer_count].table = &t->frozen;
        c->sources[t->layer_count + 1].table = &t->active;
    }
    c->shape = t->shape;
}

static tc_err moved_in_layer(struct lsm *t, struct lsm_source *s, tc_err err) {
    s->key = err == TC_OK ? tc_buf_slice(&s->cursor.key) : TC_SLICE_EMPTY;
    return err == TC_EEND ? TC_OK : lsm__checked(t, s->layer, err);
}

static tc_err moved_in_table(struct lsm_source *s, const struct memtable_node *node) {
    s->node = node;
    s->key = node ? memtable_key(node) : TC_SLICE_EMPTY;
    return TC_OK;
}

/* A layer that must wait for the disk does not stop the others, so their reads overlap. */
static tc_err seek_sources(struct lsm_cursor *c, enum btree_seek how, struct tc_slice key) {
    tc_err result = TC_OK;
    for (uint32_t i = 0; i < c->source_count && (result == TC_OK || result == TC_EPENDING); i++) {
        struct lsm_source *s = &c->sources[i];
        tc_err err = s->layer ? moved_in_layer(c->tree, s, btree_cursor_seek(&s->cursor, how, key))
                              : moved_in_table(s, memtable_seek(*s->table, how, key));
        result = err == TC_OK ? result : err;
    }
    return result;
}

static tc_err step_source(const struct lsm_cursor *c, struct lsm_source *s) {
    if (s->layer)
        return moved_in_layer(
            c->tree, s, c->forward ? btree_cursor_next(&s->cursor) : btree_cursor_prev(&s->cursor));
    return moved_in_table(s, c->forward ? memtable_next(s->node)
                                        : memtable_seek(*s->table, BTREE_LT, s->key));
}

/* Move all sources past the key of the current one. Newer sources do not have that key. */
static tc_err step_sources(struct lsm_cursor *c) {
    struct lsm_source *current = &c->sources[c->current];
    for (uint32_t i = 0; i < c->current; i++)
        if (tc_slice_eq(c->sources[i].key, current->key))
            TC_TRY(step_source(c, &c->sources[i]));
    return step_source(c, current);
}

/* Make the newest source with the nearest key the current one, or return TC_EEND. */
static tc_err choose_source(struct lsm_cursor *c) {
    const struct lsm_source *best = NULL;
    for (uint32_t i = 0; i < c->source_count; i++) {
        const struct lsm_source *s = &c->sources[i];
        if (s->key.len == 0)
            continue;
        int order = best ? tc_slice_cmp(s->key, best->key) : 0;
        if (c->forward ? order <= 0 : order >= 0) {
            best = s;
            c->current = i;
        }
    }
    return best ? TC_OK : TC_EEND;
}

static bool is_tombstone(const struct lsm_source *s) {
    if (s->layer)
        return lsm__is_run(s->layer) && s->cursor.value_len == 0;
    return memtable_entry(s->node).deleted;
}

/* ---- moving */

/* Skip the current tombstone, or the known gap around it, and add what was skipped to `skipped`. */
static tc_err skip_tombstone(struct lsm_cursor *c, struct lsm_gap *skipped, uint32_t *count) {
    struct tc_slice key = c->sources[c->current].key;
    const struct lsm_gap *known = lsm_gaps_find(&c->tree->gaps, key);
    tc_buf_clear(&c->tombstone);
    tc_buf_append_slice(&c->tombstone, key);
    c->tombstone_count++;
    if (known == NULL) {
        lsm_gap_cover_key(skipped, key);
        *count += 1;
        return step_sources(c);
    }
    TC_PROBE("lsm: a cursor jumps over deleted keys");
    lsm_gap_cover(skipped, known);
    *count += GAP_TOMBSTONES_MIN;
    return c->forward ? seek_sources(c, BTREE_GE, tc_buf_slice(&skipped->end))
                      : seek_sources(c, BTREE_LT, tc_buf_slice(&skipped->start));
}

static tc_err find_item(struct lsm_cursor *c) {
    struct lsm_gap skipped = {0};
    uint32_t count = 0;
    tc_err err = choose_source(c);
    while (err == TC_OK && is_tombstone(&c->sources[c->current])) {
        err = skip_tombstone(c, &skipped, &count);
        if (err == TC_OK && count >= YIELD_TOMBSTONES && btree_pool_yield(c->tree->opts.pool))
            err = TC_EPENDING;
        if (err == TC_OK)
            err = choose_source(c);
    }
    if (count >= GAP_TOMBSTONES_MIN || (count > 0 && err == TC_EPENDING))
        lsm_gaps_add(&c->tree->gaps, &skipped);
    else if (count > 0)
        lsm_gap_deinit(&skipped);
    return err;
}

/* Finish a move, given the result of moving the sources. */
static tc_err arrive(struct lsm_cursor *c, tc_err err) {
    if (err == TC_OK)
        err = find_item(c);
    c->aligned = err == TC_OK;
    if (err != TC_EPENDING)
        c->valid = err == TC_OK;
    TC_TRY(err);
    c->change = c->tree->change;
    tc_buf_clear(&c->key);
    tc_buf_append_slice(&c->key, c->sources[c->current].key);
    return TC_OK;
}

static bool is_aligned(const struct lsm_cursor *c) {
    return c->aligned && c->shape == c->tree->shape && c->change == c->tree->change;
}

static tc_err move_cursor(struct lsm_cursor *c, bool forward) {
    if (!c->valid)
        return TC_EEND;
    if (is_aligned(c) && c->forward == forward)
        return arrive(c, step_sources(c));
    return lsm_cursor_seek(c, forward ? BTREE_GT : BTREE_LT, tc_buf_slice(&c->key));
}

void lsm_cursor_init(struct lsm_cursor *c, struct lsm *t) {
    *c = (struct lsm_cursor){.tree = t};
}

void lsm_cursor_deinit(struct lsm_cursor *c) {
    drop_sources(c);
    tc_buf_deinit(&c->key);
    tc_buf_deinit(&c->tombstone);
    *c = (struct lsm_cursor){0};
}

tc_err lsm_cursor_seek(struct lsm_cursor *c, enum btree_seek how, struct tc_slice key) {
    c->tree->touched = true;
    if (c->sources == NULL || c->shape != c->tree->shape)
        make_sources(c);
    c->forward = how == BTREE_GE || how == BTREE_GT;
    return arrive(c, seek_sources(c, how, key));
}

tc_err lsm_cursor_last(struct lsm_cursor *c) {
    uint8_t highest[BTREE_KEY_BYTES_MAX];
    memset(highest, 0xff, sizeof highest);
    return lsm_cursor_seek(c, BTREE_LE, tc_slice(highest, sizeof highest));
}

tc_err lsm_cursor_next(struct lsm_cursor *c) {
    return move_cursor(c, true);
}

tc_err lsm_cursor_prev(struct lsm_cursor *c) {
    return move_cursor(c, false);
}

tc_err lsm_cursor_value(struct lsm_cursor *c, struct tc_slice *ret_value) {
    if (!c->valid)
        return TC_ENOTFOUND;
    if (!is_aligned(c))
        return lsm_get(c->tree, tc_buf_slice(&c->key), ret_value);
    struct lsm_source *s = &c->sources[c->current];
    if (s->layer == NULL) {
        *ret_value = memtable_entry(s->node).value;
        return TC_OK;
    }
    struct tc_slice stored = TC_SLICE_EMPTY;
    TC_TRY(lsm__checked(c->tree, s->layer, btree_cursor_value(&s->cursor, &stored)));
    *ret_value = lsm_entry_decode(stored, lsm__is_run(s->layer)).value;
    return TC_OK;
}
