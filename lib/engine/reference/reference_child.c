/* Follows a group through a SPLIT into its children, or through a MERGE into the merged group. */
#include "core/index/index_aux.h"
#include "core/key/key.h"
#include "engine/reference/reference_private.h"

static bool ends_with(const struct reference *r, uint16_t type) {
    return r->seal_index != 0 && r->seal_index == r->at.index && r->seal_type == type;
}

/* ---- splits: each row goes to the child that owns its home key (see core/index) */

/* Describes the deletion of the rows in [from, to). If by_home is set, rows are kept if they have
 * no home key or if it is in [start, end). */
struct sweep {
    struct tc_slice from;
    struct tc_slice to; /* empty: to the end */
    bool by_home;
    struct tc_slice start;
    struct tc_slice end;
};

static bool sweep_keeps_row(const struct sweep *w, struct tc_slice key) {
    const struct tc_slice home = index_key_owner(key);
    return w->by_home && (home.len == 0 || key_in_range(home, w->start, w->end));
}

static tc_err sweep_rows(struct reference *r, const struct sweep *w) {
    struct btree_cursor c;
    btree_cursor_init(&c, r->tree);
    tc_err err = btree_cursor_seek(&c, BTREE_GE, w->from);
    while (err == TC_OK && (w->to.len == 0 || tc_slice_cmp(tc_buf_slice(&c.key), w->to) < 0)) {
        if (!sweep_keeps_row(w, tc_buf_slice(&c.key)))
            err = btree_delete(r->tree, tc_buf_slice(&c.key));
        if (err == TC_OK)
            err = btree_cursor_next(&c);
    }
    btree_cursor_deinit(&c);
    return err == TC_EEND ? TC_OK : err;
}

/* Delete the rows that belong to the key range [start, end). */
static tc_err drop_range(struct reference *r, struct tc_slice start, struct tc_slice end) {
    const struct tc_slice homes = index_key_after_unhashed();
    struct btree_cursor c;
    btree_cursor_init(&c, r->tree);
    tc_err err = btree_cursor_seek(&c, BTREE_GE, TC_SLICE_EMPTY);
    while (err == TC_OK && tc_slice_cmp(tc_buf_slice(&c.key), homes) < 0) {
        const struct tc_slice home = index_key_owner(tc_buf_slice(&c.key));
        if (home.len > 0 && key_in_range(home, start, end))
            err = btree_delete(r->tree, tc_buf_slice(&c.key));
        if (err == TC_OK)
            err = btree_cursor_next(&c);
    }
    btree_cursor_deinit(&c);
    if (err != TC_OK && err != TC_EEND)
        return err;
    return sweep_rows(
        r, &(struct sweep){.from = tc_slice_cmp(start, homes) > 0 ? start : homes, .to = end});
}

/* Delete all rows except those that belong to the key range [start, end). */
static tc_err keep_range(struct reference *r, struct tc_slice start, struct tc_slice end) {
    const struct tc_slice homes = index_key_after_unhashed();
    const struct sweep homeless = {.to = homes, .by_home = true, .start = start, .end = end};
    TC_TRY(sweep_rows(r, &homeless));
    if (tc_slice_cmp(start, homes) > 0)
        TC_TRY(sweep_rows(r, &(struct sweep){.from = homes, .to = start}));
    if (end.len == 0)
        return TC_OK;
    return sweep_rows(r, &(struct sweep){.from = tc_slice_cmp(end, homes) > 0 ? end : homes});
}

tc_err reference_child(struct reference *r, uint64_t group_id) {
    int side = group_id == r->seal_group_ids[0] ? 0 : 1;
    struct tc_slice key = tc_buf_slice(&r->split_key), none = TC_SLICE_EMPTY;
    if (!ends_with(r, PAXOS_SPLIT) || group_id != r->seal_group_ids[side])
        return TC_EINVAL;
    TC_TRY(keep_range(r, side == 0 ? none : key, side == 0 ? key : none));
    r->at = paxos_child_base(&r->at, group_id);
    r->group_id = group_id;
    r->seal_index = 0;
    return TC_OK;
}

static void set_start_position(struct reference *r, struct paxos_mark at,
                               struct reference_times times) {
    r->at = at;
    r->times = times;
}

tc_err reference_branch(struct reference *r, uint64_t group_id, struct reference **ret_ref) {
    if (!ends_with(r, PAXOS_SPLIT) ||
        (group_id != r->seal_group_ids[0] && group_id != r->seal_group_ids[1]))
        return TC_EINVAL;
    *ret_ref = reference_new_shared(r, group_id);
    set_start_position(*ret_ref, paxos_child_base(&r->at, group_id), r->times);
    return TC_OK;
}

tc_err reference_drop_child(struct reference *r, uint64_t group_id, struct tc_slice start,
                            struct tc_slice end) {
    struct tc_slice key = tc_buf_slice(&r->split_key);
    if (!ends_with(r, PAXOS_SPLIT))
        return TC_EINVAL;
    if (group_id == r->seal_group_ids[0])
        return drop_range(r, start, key);
    return group_id == r->seal_group_ids[1] ? drop_range(r, key, end) : TC_EINVAL;
}

static bool is_backfill(struct tc_slice key) {
    return index_key_kind(key) == INDEX_KIND_BACKFILL;
}

tc_err reference__copy_rows(struct reference *left, struct reference *right, bool backfills) {
    struct btree_cursor c;
    struct tc_slice value;
    btree_cursor_init(&c, right->tree);
    tc_err err = btree_cursor_seek(&c, BTREE_GE, TC_SLICE_EMPTY);
    while (err == TC_OK) {
        err = btree_cursor_value(&c, &value);
        if (err == TC_OK && (backfills || !is_backfill(tc_buf_slice(&c.key))))
            err = reference__put(left, tc_buf_slice(&c.key), value);
        if (err == TC_OK)
            err = btree_cursor_next(&c);
    }
    btree_cursor_deinit(&c);
    return err == TC_EEND ? TC_OK : err;
}

static tc_err merge_backfill(struct reference *left, struct reference *right, uint8_t id,
                             struct tc_buf *key, struct tc_buf *united) {
    struct tc_slice l = TC_SLICE_EMPTY, r = TC_SLICE_EMPTY;
    index_backfill_key(id, key);
    tc_err err = btree_get(left->tree, tc_buf_slice(key), &l);
    if (err == TC_ENOTFOUND)
        return TC_OK;
    TC_TRY(err);
    err = btree_get(right->tree, tc_buf_slice(key), &r);
    if (err != TC_OK && err != TC_ENOTFOUND)
        return err;
    index_backfill_merge(l, r, united);
    return united->len ? reference__put(left, tc_buf_slice(key), tc_buf_slice(united))
                       : btree_delete(left->tree, tc_buf_slice(key));
}

static tc_err merge_backfills(struct reference *left, struct reference *right) {
    struct tc_buf key = {0}, united = {0};
    tc_err err = TC_OK;
    for (unsigned id = 0; id <= UINT8_MAX && err == TC_OK; id++) {
        tc_buf_clear(&key);
        tc_buf_clear(&united);
        err = merge_backfill(left, right, (uint8_t)id, &key, &united);
    }
    tc_buf_deinit(&key);
    tc_buf_deinit(&united);
    return err;
}

static bool parents_match(const struct reference *left, const struct reference *right,
                          uint64_t group_id) {
    return ends_with(left, PAXOS_MERGE) && ends_with(right, PAXOS_SEAL) &&
           left->seal_group_ids[0] == group_id && right->seal_group_ids[0] == group_id &&
           left->right_group_id == right->group_id && left->right_at.index == right->at.index &&
           left->right_at.chain == right->at.chain;
}

tc_err reference_merge_shared(struct reference *left, struct reference *right, uint64_t group_id,
                              struct reference **ret_ref) {
    if (!parents_match(left, right, group_id) || left->file != right->file)
        return TC_EINVAL;
    *ret_ref = reference_new_shared(left, group_id);
    set_start_position(*ret_ref, paxos_merged_base(&left->at, &right->at, group_id),
                       right->times.write_ms > left->times.write_ms ? right->times : left->times);
    (*ret_ref)->times.newest_ns = left->times.newest_ns; /* the MERGE is the latest entry */
    return TC_OK;
}

tc_err reference_merge(struct reference *left, struct reference *right, uint64_t group_id) {
    if (!parents_match(left, right, group_id))
        return TC_EINVAL;
    TC_TRY(merge_backfills(left, right));
    TC_TRY(reference__copy_rows(left, right, /* backfills= */ false));
    if (right->times.write_ms > left->times.write_ms)
        left->times.write_ms = right->times.write_ms;
    left->at = paxos_merged_base(&left->at, &right->at, group_id);
    left->group_id = group_id;
    left->seal_index = 0;
    return TC_OK;
}
