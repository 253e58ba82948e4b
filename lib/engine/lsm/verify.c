/* Verification. A tree with runs is scanned through a snapshot, which reads every page of items
 * once and yields the content sums. The layers then verify their remaining pages. Only if the scan
 * met damage do they read the items again, in order to report every bad page. */
#include "engine/lsm/lsm_private.h"

#include <stdlib.h>

struct lsm_verify {
    const struct lsm_place *place;
    struct lsm_snapshot *snap;
    struct btree_verify *layers[LSM_LAYERS_MAX];
    bool head_due;
    bool scan_due;
    bool scan_failed;
    uint32_t layers_done;
    struct btree_totals totals;
    struct btree_verify_result result; /* of the finished parts */
};

tc_err lsm_verify_begin(struct lsm *t, struct lsm_verify **ret_verify) {
    struct lsm_snapshot *snap = NULL;
    TC_TRY(lsm_snapshot_pin(t, &snap));
    struct lsm_verify *v = calloc(1, sizeof *v);
    TC_ASSERT(v != NULL);
    v->place = &t->place;
    v->snap = snap;
    v->head_due = t->head.len > 0;
    if (v->head_due)
        snap->head_generation = t->head_generation;
    v->scan_due = t->layer_count > 1;
    tc_err err = TC_OK;
    for (uint32_t i = 0; i < t->layer_count && err == TC_OK; i++)
        err = btree_verify_begin(t->layers[i]->tree, &v->layers[i]);
    if (err == TC_OK)
        *ret_verify = v;
    else
        lsm_verify_end(t, v);
    return err;
}

void lsm_verify_end(struct lsm *t, struct lsm_verify *v) {
    if (v == NULL)
        return;
    for (uint32_t i = 0; i < v->snap->input_count; i++)
        btree_verify_end(v->snap->inputs[i].layer->tree, v->layers[i]);
    lsm_snapshot_unpin(t, v->snap);
    free(v);
}

/* The head may be newer than the snapshot, but not older. */
static tc_err verify_head(struct lsm_verify *v,
                          void (*visit)(void *user, const struct btree_damage *bad), void *user) {
    struct tc_buf bytes = {0};
    struct lsm_head head;
    uint32_t generation = 0;
    tc_err err = lsm__head_read(v->place, &bytes, &head, &generation);
    if (err == TC_OK && head.last < v->snap->inputs[v->snap->input_count - 1].layer->span.last)
        err = TC_ECORRUPT;
    tc_buf_deinit(&bytes);
    if (err != TC_OK && err != TC_ECORRUPT)
        return err;
    v->head_due = false;
    v->result.bad_count += err == TC_ECORRUPT;
    if (err == TC_ECORRUPT && visit)
        visit(user, &(struct btree_damage){.what = "the head file is missing, damaged or stale"});
    return TC_OK;
}

static tc_err scan_items(struct lsm_verify *v, uint32_t pages_max) {
    tc_err err = TC_OK;
    if (v->scan_failed) { /* a read failed, so start over */
        v->totals = (struct btree_totals){0};
        err = lsm_snapshot_seek(v->snap, TC_SLICE_EMPTY);
    }
    uint64_t until = v->snap->page_reads + pages_max;
    while (err == TC_OK && v->snap->page_reads < until) {
        struct tc_slice key;
        struct lsm_entry e;
        err = lsm__snapshot_next_entry(v->snap, &key, &e);
        if (err == TC_OK && !e.deleted)
            lsm__totals_add(&v->totals, key, e.value);
    }
    v->scan_failed = err == TC_EIO;
    if (err != TC_EEND && err != TC_ECORRUPT)
        return err;
    v->scan_due = false;
    if (err == TC_ECORRUPT)
        return TC_OK;
    v->result.page_count += v->snap->page_reads;
    v->result.sums_equal = lsm__snapshot_matches(v->snap, &v->totals);
    for (uint32_t i = 0; i < v->snap->input_count; i++)
        btree_verify_skip_items(v->layers[i]);
    return TC_OK;
}

tc_err lsm_verify_step(struct lsm_verify *v, uint32_t pages_max,
                       void (*visit)(void *user, const struct btree_damage *bad), void *user) {
    if (v->head_due)
        TC_TRY(verify_head(v, visit, user));
    if (v->scan_due)
        return scan_items(v, pages_max);
    while (v->layers_done < v->snap->input_count) {
        struct btree_verify *layer = v->layers[v->layers_done];
        uint64_t pages_before = btree_verify_result(layer).page_count;
        tc_err err = btree_verify_step(layer, pages_max, visit, user);
        if (err != TC_EEND)
            return err;
        struct btree_verify_result done = btree_verify_result(layer);
        v->result.page_count += done.page_count;
        v->result.bad_count += done.bad_count;
        if (v->snap->input_count == 1)
            v->result.sums_equal = done.sums_equal;
        v->layers_done++;
        uint64_t pages = done.page_count - pages_before;
        pages_max = pages < pages_max ? pages_max - (uint32_t)pages : 1;
    }
    return TC_EEND;
}

struct btree_verify_result lsm_verify_result(const struct lsm_verify *v) {
    struct btree_verify_result result = v->result;
    if (v->layers_done < v->snap->input_count) {
        struct btree_verify_result part = btree_verify_result(v->layers[v->layers_done]);
        result.page_count += part.page_count;
        result.bad_count += part.bad_count;
    }
    return result;
}
