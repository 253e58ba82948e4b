#include "engine/btree/btree_private.h"

/* Detect ascending inserts at the end of a leaf. Such a leaf is left full when it is split. */
static bool is_sequential_insert(const struct btree *t, const struct btree_page *p, uint32_t i) {
    return p->type == BTREE_LEAF && i == p->count && t->last_leaf == p->page &&
           t->last_at + 1u == i;
}

/* Split a full page and insert c before cell i. Returns the new page, which has the upper half. */
static struct btree_frame *split_page(struct btree *t, struct btree_page *p, uint32_t i,
                                      const struct btree_cell *c) {
    uint32_t cut = is_sequential_insert(t, p, i) ? p->count : btree_page_cut(p, i, c);
    struct btree_frame *f = btree__page_new(t, (enum btree_page_type)p->type, p->level);
    struct btree_page *right = btree__page(f);
    bool left_gets = i < cut;
    uint32_t keep = left_gets ? cut - 1 : cut;
    btree_page_append(right, p, keep, p->count);
    btree_page_rehead(right);
    btree_page_truncate(p, keep);
    bool added = left_gets ? btree_page_add(p, i, c) : btree_page_add(right, i - cut, c);
    TC_ASSERT(added && p->count > 0 && right->count > 0);
    if (p->type == BTREE_LEAF) {
        t->last_leaf = left_gets ? p->page : right->page;
        t->last_at = left_gets ? i : i - cut;
    }
    return f;
}

/* Set t->separator to the shortest key that separates left from right. */
static void choose_separator(struct btree *t, const struct btree_page *left,
                             const struct btree_page *right) {
    struct tc_slice b = btree_page_key(right, 0);
    if (right->type == BTREE_LEAF) {
        struct tc_slice a = btree_page_key(left, left->count - 1u);
        size_t same = 0;
        while (same < a.len && a.data[same] == b.data[same])
            same++;
        TC_ASSERT(same < b.len);
        b.len = same + 1;
    }
    tc_buf_clear(&t->separator);
    tc_buf_append_slice(&t->separator, b);
}

static void grow_root(struct btree *t, const struct btree_frame *left,
                      const struct btree_frame *right) {
    uint8_t level = (uint8_t)(btree__page(left)->level + 1);
    struct btree_page *root = btree__page(btree__page_new(t, BTREE_INNER, level));
    struct btree_cell a = btree_cell_inner(left->page, 0, TC_SLICE_EMPTY);
    struct btree_cell b = btree_cell_inner(right->page, 0, tc_buf_slice(&t->separator));
    bool added = btree_page_add(root, 0, &a) && btree_page_add(root, 1, &b);
    TC_ASSERT(added);
    t->root = root->page;
    t->root_crc = 0;
    t->levels++;
    TC_ASSERT(t->levels <= BTREE_DEPTH_MAX);
}

void btree__insert(struct btree *t, struct btree_path *p, uint32_t d, uint32_t i,
                   const struct btree_cell *c) {
    struct btree_cell cell = *c;
    for (;;) {
        struct btree_frame *f = p->level[d].frame;
        TC_ASSERT(!btree__frozen(t, f));
        if (btree_page_add(btree__page(f), i, &cell))
            return;
        struct btree_frame *right = split_page(t, btree__page(f), i, &cell);
        choose_separator(t, btree__page(f), btree__page(right));
        if (d == 0) {
            grow_root(t, f, right);
            return;
        }
        d--;
        i = p->level[d].at + 1;
        cell = btree_cell_inner(right->page, 0, tc_buf_slice(&t->separator));
    }
}

/* Return the bytes that the two pages would use if they were merged. */
static uint32_t merged_bytes(const struct btree_page *left, const struct btree_page *right,
                             struct tc_slice key) {
    uint32_t bytes = btree_page_used(left) + btree_page_used(right);
    return left->type == BTREE_INNER ? bytes + (uint32_t)key.len : bytes;
}

static void append_all(struct btree_page *left, const struct btree_page *right,
                       struct tc_slice key) {
    btree_page_truncate(left, left->count);
    uint32_t from = 0;
    if (left->type == BTREE_INNER) {
        struct btree_cell first = btree_page_cell(right, from++);
        first.key = key; /* the right page's lower bound becomes a searched key */
        bool added = btree_page_add(left, left->count, &first);
        TC_ASSERT(added);
    }
    btree_page_append(left, right, from, right->count);
    btree_page_rehead(left);
}

/* A merge is optional, so in a pool with readers it never waits. The sibling is prefetched for the
 * next delete instead. */
static bool load_sibling(struct btree *t, struct btree_path *p, uint32_t d, uint32_t i,
                         struct btree_frame **ret_frame) {
    struct btree_waiter *before = t->pool->waiter;
    struct btree_waiter w = {.share = before ? before->share : 0, .prefetch = true};
    (void)btree_pool_set_waiter(t->pool, &w);
    tc_err err = btree__path_child(t, p, d, i, ret_frame);
    (void)btree_pool_set_waiter(t->pool, before);
    return err == TC_OK;
}

/* Merge the page at depth d with a sibling if the result is at most three quarters full. Returns
 * false if it is not merged, including when the sibling cannot be read. */
static bool merge_with_sibling(struct btree *t, struct btree_path *p, uint32_t d) {
    struct btree_level *up = &p->level[d - 1];
    struct btree_page *parent = btree__page(up->frame);
    if (parent->count < 2)
        return false;
    bool has_left = up->at > 0;
    uint32_t right_at = has_left ? up->at : up->at + 1;
    struct btree_frame *other = NULL;
    if (!load_sibling(t, p, d - 1, has_left ? up->at - 1 : right_at, &other))
        return false;
    struct btree_frame *left = has_left ? other : p->level[d].frame;
    struct btree_frame *right = has_left ? p->level[d].frame : other;
    struct tc_slice key = btree_page_key(parent, right_at);
    if (merged_bytes(btree__page(left), btree__page(right), key) > btree_page_room(parent) / 4 * 3)
        return false;
    left = btree__make_child_writable(t, up->frame, right_at - 1, left);
    append_all(btree__page(left), btree__page(right), key);
    btree__page_free(t, right);
    btree_page_remove(parent, right_at);
    return true;
}

/* Replace a root that has one child with that child. A root without cells leaves the tree empty. */
static void collapse_root(struct btree *t) {
    while (t->root != 0) {
        struct btree_frame *f = btree__entry(t->table.chunks, t->root)->frame;
        if (!f)
            return;
        const struct btree_page *root = btree__page(f);
        if (root->count > 1 || (root->count == 1 && root->type == BTREE_LEAF))
            return;
        t->root_crc = root->count == 1 ? btree_page_child_crc(root, 0) : 0;
        t->levels = root->count == 1 ? t->levels - 1 : 0;
        t->root = root->count == 1 ? btree_page_child(root, 0) : 0;
        btree__page_free(t, f);
    }
}

void btree__rebalance(struct btree *t, struct btree_path *p) {
    for (uint32_t d = p->depth - 1; d > 0; d--) {
        struct btree_frame *f = p->level[d].frame;
        struct btree_page *page = btree__page(f);
        if (page->count == 0) {
            btree__page_free(t, f);
            btree_page_remove(btree__page(p->level[d - 1].frame), p->level[d - 1].at);
        } else if (btree_page_used(page) >= btree_page_room(page) / 4 ||
                   !merge_with_sibling(t, p, d)) {
            break;
        }
    }
    collapse_root(t);
}
