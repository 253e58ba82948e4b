/* Follows a group through a SPLIT into its children, or through a MERGE into the merged group. */
#include "core/global/group.h"
#include "core/index/index_aux.h"
#include "core/stream/capture.h"
#include "engine/reference/reference_private.h"
#include "engine/rowset/block.h"

static bool ends_with(const struct reference *r, uint16_t type) {
    return r->seal_index != 0 && r->seal_index == r->at.index && r->seal_type == type;
}

/* ---- splits: each row goes to the child that owns its home key (see core/index) */

tc_err reference_child(struct reference *r, uint64_t group_id) {
    int side = group_id == r->seal_group_ids[0] ? 0 : 1;
    struct tc_slice key = tc_buf_slice(&r->split_key), none = TC_SLICE_EMPTY;
    if (!ends_with(r, PAXOS_SPLIT) || group_id != r->seal_group_ids[side])
        return TC_EINVAL;
    TC_TRY(side == 0 ? rowset_drop(r->rows->set, key, none) : rowset_drop(r->rows->set, none, key));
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
        return rowset_drop(r->rows->set, start, key);
    return group_id == r->seal_group_ids[1] ? rowset_drop(r->rows->set, key, end) : TC_EINVAL;
}

/* ---- merges */

struct backfill_merge {
    struct reference *right;
    struct tc_buf rows; /* the merged group's progress rows, encoded as in a row set */
};

static tc_err merge_backfill(void *user, struct tc_slice key, struct tc_slice left) {
    struct backfill_merge *m = user;
    struct tc_slice right = TC_SLICE_EMPTY;
    struct tc_buf united = {0};
    uint8_t id = 0;
    if (index_backfill_key_decode(key, &id) != TC_OK)
        return TC_OK;
    tc_err err = reference_get(m->right, key, &right);
    if (err != TC_OK && err != TC_ENOTFOUND)
        return err;
    index_backfill_merge(left, right, &united);
    rowset_row_encode(&(struct rowset_row){key, tc_buf_slice(&united),
                                           united.len > 0 ? ROWSET_VALUE : ROWSET_DELETED},
                      &m->rows);
    tc_buf_deinit(&united);
    return TC_OK;
}

/* A row set cannot be changed while it is read, so the merged rows are collected first. */
static tc_err merge_backfills(struct reference *left, struct reference *right) {
    struct backfill_merge m = {.right = right};
    struct tc_buf start = {0}, end = {0};
    struct rowset_row row;
    index_kind_range(INDEX_KIND_BACKFILL, &start, &end);
    tc_err err = reference_rows(left, tc_buf_slice(&start), tc_buf_slice(&end), merge_backfill, &m);
    for (struct tc_slice rest = tc_buf_slice(&m.rows);
         err == TC_OK && rowset_row_next(&rest, &row);)
        err = rowset_put(left->rows->set, &row);
    tc_buf_deinit(&start);
    tc_buf_deinit(&end);
    tc_buf_deinit(&m.rows);
    return err;
}

static tc_err get_group_row(struct reference *r, struct tc_slice key, struct tc_slice *ret_value) {
    *ret_value = TC_SLICE_EMPTY;
    tc_err err = reference_get(r, key, ret_value);
    return err == TC_ENOTFOUND ? TC_OK : err;
}

static tc_err merge_group_row(struct reference *left, struct reference *right, struct tc_slice key,
                              void (*merge)(struct tc_slice, struct tc_slice, struct tc_buf *)) {
    struct tc_slice ours, theirs;
    struct tc_buf merged = {0};
    TC_TRY(get_group_row(left, key, &ours));
    TC_TRY(get_group_row(right, key, &theirs));
    merge(ours, theirs, &merged);
    tc_err err = TC_OK;
    if (merged.len > 0)
        err = reference__put(left, key, tc_buf_slice(&merged), /* hash= */ NULL);
    tc_buf_deinit(&merged);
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
    if (!parents_match(left, right, group_id) || left->rows != right->rows)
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
    TC_TRY(merge_group_row(left, right, capture_row_key(), capture_row_merge));
    TC_TRY(merge_group_row(left, right, global_group_key(), global_group_merge_rows));
    TC_TRY(reference__copy_rows(left, right, /* group_rows= */ false));
    if (right->times.write_ms > left->times.write_ms)
        left->times.write_ms = right->times.write_ms;
    if (right->changes.wrong.first != 0)
        left->changes.wrong = right->changes.wrong;
    left->at = paxos_merged_base(&left->at, &right->at, group_id);
    left->group_id = group_id;
    left->seal_index = 0;
    return TC_OK;
}
