/* Snapshots: a merge of one B-tree snapshot per layer. */
#include "engine/lsm/lsm_private.h"

#include <stdlib.h>

/* ---- pinning */

/* A layer that must wait for the disk does not stop the others, so their reads overlap. */
tc_err lsm__snapshot_pin_layers(struct lsm *t, uint32_t from, uint32_t to,
                                struct lsm_snapshot **ret_snap) {
    struct lsm_snapshot *s = calloc(1, sizeof *s);
    TC_ASSERT(s != NULL && from < to && to <= t->layer_count);
    s->has_base = from == 0;
    s->head_generation = UINT32_MAX;
    tc_list_init(&s->link);
    tc_list_push_back(&t->snapshots, &s->link);
    tc_err result = TC_OK;
    for (uint32_t i = from; i < to && (result == TC_OK || result == TC_EPENDING); i++) {
        struct lsm_input in = {.layer = t->layers[i], .consumed = true};
        tc_err err = lsm__checked(t, in.layer, btree_snapshot_pin(in.layer->tree, &in.snap));
        if (err != TC_OK) {
            result = err;
            continue;
        }
        in.layer->refs++;
        s->inputs[s->input_count++] = in;
    }
    if (result == TC_OK)
        *ret_snap = s;
    else
        lsm_snapshot_unpin(t, s);
    return result;
}

tc_err lsm_snapshot_pin(struct lsm *t, struct lsm_snapshot **ret_snap) {
    TC_TRY(lsm__snapshot_pin_layers(t, 0, t->layer_count, ret_snap));
    struct lsm_snapshot *s = *ret_snap;
    s->stamp = lsm_durable_stamp(t);
    tc_buf_append_slice(&s->blob, s->stamp.blob);
    s->stamp.blob = tc_buf_slice(&s->blob);
    return TC_OK;
}

void lsm_snapshot_unpin(struct lsm *t, struct lsm_snapshot *s) {
    (void)t;
    if (s == NULL)
        return;
    for (uint32_t i = 0; i < s->input_count; i++) {
        btree_snapshot_unpin(s->inputs[i].layer->tree, s->inputs[i].snap);
        lsm__layer_unref(s->inputs[i].layer);
    }
    tc_list_remove(&s->link);
    tc_buf_deinit(&s->blob);
    free(s);
}

/* ---- reading */

tc_err lsm_snapshot_seek(struct lsm_snapshot *s, struct tc_slice key) {
    struct tc_buf copy = {0}; /* the key may point into one of the inputs */
    tc_buf_append_slice(&copy, key);
    tc_err err = TC_OK;
    for (uint32_t i = 0; i < s->input_count; i++) {
        s->inputs[i].consumed = true;
        if (err == TC_OK)
            err = btree_snapshot_seek(s->inputs[i].snap, tc_buf_slice(&copy));
    }
    tc_buf_deinit(&copy);
    return err;
}

static tc_err advance_input(struct lsm_snapshot *s, struct lsm_input *in) {
    uint64_t reads_before = btree_snapshot_page_reads(in->snap);
    tc_err err = btree_snapshot_next_key(in->snap, &in->key);
    s->page_reads += btree_snapshot_page_reads(in->snap) - reads_before;
    if (err == TC_EEND)
        in->key = TC_SLICE_EMPTY;
    in->consumed = err != TC_OK && err != TC_EEND;
    return in->consumed ? err : TC_OK;
}

static tc_err read_entry(struct lsm_snapshot *s, uint32_t i, struct lsm_entry *ret_entry) {
    struct lsm_input *in = &s->inputs[i];
    struct tc_slice stored = TC_SLICE_EMPTY;
    uint64_t reads_before = btree_snapshot_page_reads(in->snap);
    tc_err err = btree_snapshot_last_value(in->snap, &stored);
    s->page_reads += btree_snapshot_page_reads(in->snap) - reads_before;
    in->consumed = err != TC_OK; /* advancing then returns to the same key */
    *ret_entry = lsm_entry_decode(stored, i > 0 || !s->has_base);
    return err;
}

tc_err lsm__snapshot_next_entry(struct lsm_snapshot *s, struct tc_slice *ret_key,
                                struct lsm_entry *ret_entry) {
    uint32_t lowest[LSM_LAYERS_MAX], count = 0; /* the inputs that are at the lowest key */
    for (uint32_t i = 0; i < s->input_count; i++) {
        struct lsm_input *in = &s->inputs[i];
        if (in->consumed)
            TC_TRY(advance_input(s, in));
        if (in->key.len == 0)
            continue;
        int order = count > 0 ? tc_slice_cmp(in->key, s->inputs[lowest[0]].key) : 0;
        if (order < 0)
            count = 0;
        if (order <= 0)
            lowest[count++] = i;
    }
    if (count == 0)
        return TC_EEND;
    bool shadows = false;
    for (uint32_t k = s->skips_replaced ? count - 1 : 0; k < count; k++) {
        TC_TRY(read_entry(s, lowest[k], ret_entry));
        shadows = k == 0 ? ret_entry->shadows : shadows;
    }
    for (uint32_t k = 0; k < count; k++)
        s->inputs[lowest[k]].consumed = true;
    *ret_key = s->inputs[lowest[0]].key;
    ret_entry->shadows = shadows;
    return TC_OK;
}

tc_err lsm_snapshot_try_next(struct lsm_snapshot *s, uint32_t pages_max, struct tc_slice *ret_key,
                             struct tc_slice *ret_value) {
    const uint64_t until = s->page_reads + pages_max;
    do {
        struct lsm_entry e;
        TC_TRY(lsm__snapshot_next_entry(s, ret_key, &e));
        *ret_value = e.value;
        if (!e.deleted)
            return TC_OK;
    } while (s->page_reads < until);
    return TC_EPENDING;
}

tc_err lsm_snapshot_next(struct lsm_snapshot *s, struct tc_slice *ret_key,
                         struct tc_slice *ret_value) {
    tc_err err = TC_EPENDING;
    while (err == TC_EPENDING)
        err = lsm_snapshot_try_next(s, UINT32_MAX, ret_key, ret_value);
    return err;
}

/* ---- queries */

struct btree_stamp lsm_snapshot_stamp(const struct lsm_snapshot *s) {
    return s->stamp;
}

const struct btree_sums *lsm_snapshot_sums(const struct lsm_snapshot *s) {
    return btree_snapshot_sums(s->inputs[s->input_count - 1].snap);
}

uint64_t lsm_snapshot_item_count(const struct lsm_snapshot *s) {
    return btree_snapshot_item_count(s->inputs[s->input_count - 1].snap);
}

uint64_t lsm_snapshot_page_reads(const struct lsm_snapshot *s) {
    return s->page_reads;
}

const struct btree_damage *lsm_snapshot_damage(const struct lsm_snapshot *s) {
    const struct btree_damage *bad = NULL;
    for (uint32_t i = 0; bad == NULL && i < s->input_count; i++)
        bad = btree_snapshot_damage(s->inputs[i].snap);
    return bad;
}

void lsm__totals_add(struct btree_totals *totals, struct tc_slice key, struct tc_slice value) {
    struct btree_item_hash h = btree_item_hash(key, value);
    btree_sums_add(&totals->sums, &h);
    totals->item_count++;
    totals->item_bytes += key.len + value.len;
}

bool lsm__snapshot_matches(const struct lsm_snapshot *s, const struct btree_totals *totals) {
    return totals->item_count == lsm_snapshot_item_count(s) &&
           memcmp(&totals->sums, lsm_snapshot_sums(s), sizeof totals->sums) == 0;
}
