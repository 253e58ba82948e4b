/* Merges. The result is renamed over the base, or else over the newest input. Its span tells
 * lsm_open to skip the other inputs, so that rename commits the merge, and the head is not
 * involved. */
#include "base/probe.h"
#include "engine/lsm/lsm_private.h"

#include <stdlib.h>

enum merge_state {
    MERGE_COPYING,
    MERGE_COPIED,   /* or failed; the owner must release the inputs */
    MERGE_RELEASED, /* only an unfinished result remains to be deleted */
    MERGE_DONE,
};

struct lsm_merge {
    const struct lsm_place *place;
    enum merge_state state;
    tc_err err;
    uint64_t bytes;
    struct lsm_snapshot *inputs;
    struct lsm_span span;
    bool is_mutable;            /* the only input is a mutable base, and so is the result */
    struct btree_stamp stamp;   /* of that base */
    struct btree_totals totals; /* for a new base, those of the items copied so far */
    struct lsm_writer writer;
    struct btree *result;
};

/* ---- starting */

static tc_err choose_merge(const struct lsm *t, const struct lsm_merge_limits *limits,
                           struct lsm_choice *ret_choice) {
    struct lsm_layer_size sizes[LSM_LAYERS_MAX];
    if (t->layer_count < 2 || t->failed)
        return TC_EEND;
    for (uint32_t i = 0; i < t->layer_count; i++) {
        const struct lsm_layer *l = t->layers[i];
        struct btree_stats stats = btree_stats(l->tree);
        sizes[i] = (struct lsm_layer_size){.file_bytes = stats.file_bytes,
                                           .bytes = l->span.bytes,
                                           .live_bytes = stats.item_bytes,
                                           .live_count = stats.item_count,
                                           .merging = l->merging};
    }
    return lsm_policy_choose(sizes, t->layer_count, t->runs_from_bytes / 2, limits, ret_choice);
}

tc_err lsm_merge_begin(struct lsm *t, const struct lsm_merge_limits *limits,
                       struct lsm_merge **ret_merge) {
    struct lsm_choice choice;
    TC_TRY(choose_merge(t, limits, &choice));
    return lsm__merge_new(t, &choice, ret_merge);
}

tc_err lsm__merge_new(struct lsm *t, const struct lsm_choice *choice,
                      struct lsm_merge **ret_merge) {
    struct lsm_snapshot *inputs = NULL;
    TC_TRY(lsm__snapshot_pin_layers(t, choice->from, choice->to, &inputs));
    struct lsm_merge *m = calloc(1, sizeof *m);
    TC_ASSERT(m != NULL);
    const struct lsm_layer *oldest = t->layers[choice->from], *newest = t->layers[choice->to - 1];
    m->place = &t->place;
    m->bytes = choice->bytes;
    m->inputs = inputs;
    m->is_mutable = !btree_is_immutable(oldest->tree);
    m->stamp = btree_snapshot_stamp(inputs->inputs[0].snap);
    m->span = (struct lsm_span){.first = oldest->span.first,
                                .last = newest->span.last,
                                .digest_before = oldest->span.digest_before,
                                .digest = newest->span.digest};
    inputs->skips_replaced = lsm_merge_rewrites_base(m);
    if (!lsm_merge_rewrites_base(m)) {
        struct btree_stats stats = btree_stats(newest->tree);
        m->totals =
            (struct btree_totals){*lsm_snapshot_sums(inputs), stats.item_count, stats.item_bytes};
    }
    for (uint32_t i = choice->from; i < choice->to; i++)
        t->layers[i]->merging = true;
    *ret_merge = m;
    return TC_OK;
}

uint64_t lsm_merge_bytes(const struct lsm_merge *m) {
    return m->bytes;
}

bool lsm_merge_rewrites_base(const struct lsm_merge *m) {
    return m->span.first == 0;
}

/* ---- disk work */

/* Returns TC_EEND after the last entry. */
static tc_err copy_entries(struct lsm_merge *m, uint32_t pages_max) {
    if (m->writer.load == NULL)
        TC_TRY(lsm__writer_begin(&m->writer, m->place, &m->span, m->is_mutable ? &m->stamp : NULL));
    for (uint64_t until = m->inputs->page_reads + pages_max; m->inputs->page_reads < until;) {
        struct tc_slice key;
        struct lsm_entry e;
        tc_err err = lsm__snapshot_next_entry(m->inputs, &key, &e);
        if (err != TC_OK)
            return err == TC_EEND || err == TC_EKEY ? err : TC_ECORRUPT;
        if (lsm_merge_rewrites_base(m) && !e.deleted)
            lsm__totals_add(&m->totals, key, e.value);
        TC_TRY(lsm__writer_add(&m->writer, key, &e));
    }
    return TC_OK;
}

static tc_err replace_files(struct lsm_merge *m) {
    char path[TC_FS_PATH_MAX];
    const uint32_t count = m->inputs->input_count;
    const uint32_t target = lsm_merge_rewrites_base(m) ? 0 : count - 1;
    if (lsm_merge_rewrites_base(m) && !lsm__snapshot_matches(m->inputs, &m->totals))
        return TC_ECORRUPT;
    TC_TRY(lsm__writer_publish(&m->writer, &m->totals, &m->result));
    for (uint32_t i = 0; i < count; i++) {
        lsm__layer_path(m->place, &m->inputs->inputs[i].layer->span, path);
        if (i != target)
            TC_IGNORE(tc_fs_unlink(m->place->fs, path)); /* see lsm_owns_file */
    }
    return TC_OK;
}

static void dispose_of_writer(struct lsm_merge *m) {
    lsm__writer_deinit(&m->writer);
    m->state = MERGE_DONE;
}

void lsm_merge_step(struct lsm_merge *m, uint32_t pages_max) {
    if (m->state == MERGE_RELEASED) {
        dispose_of_writer(m);
        return;
    }
    TC_ASSERT(m->state == MERGE_COPYING && pages_max > 0);
    tc_err err = copy_entries(m, pages_max);
    if (err == TC_OK)
        return;
    m->err = err == TC_EEND ? replace_files(m) : err;
    m->state = MERGE_COPIED;
}

/* ---- ending */

static void install_result(struct lsm *t, struct lsm_merge *m) {
    const uint32_t count = m->inputs->input_count;
    uint32_t from = 0;
    while (t->layers[from] != m->inputs->inputs[0].layer)
        from++;
    if (from == 0) {
        TC_PROBE("lsm: a merge rewrites the base");
        btree_charge(lsm__base(t), 0, 0);
    } else {
        TC_PROBE("lsm: a merge combines runs");
    }
    for (uint32_t i = 0; i < count; i++) {
        TC_ASSERT(t->layers[from + i] == m->inputs->inputs[i].layer);
        btree_mark_obsolete(t->layers[from + i]->tree);
        lsm__layer_unref(t->layers[from + i]);
    }
    t->layers[from] = lsm__layer_adopt(t, m->result, &m->writer.span);
    t->layer_count -= count - 1;
    for (uint32_t i = from + 1; i < t->layer_count; i++)
        t->layers[i] = t->layers[i + count - 1];
    t->shape++;
    lsm__charge(t);
}

static void release_inputs(struct lsm *t, struct lsm_merge *m) {
    if (m->state == MERGE_COPYING)
        m->err = TC_ECLOSED;
    if (m->err == TC_OK)
        install_result(t, m);
    if (m->err == TC_ECORRUPT) {
        const struct btree_damage *bad = lsm_snapshot_damage(m->inputs);
        const struct btree_damage other = {.what = "items cannot be read or do not match the sums"};
        lsm__note_damage(t, bad ? bad : &other);
    }
    t->failed = t->failed || m->err == TC_EIO;
    for (uint32_t i = 0; i < m->inputs->input_count; i++)
        m->inputs->inputs[i].layer->merging = false;
    lsm_snapshot_unpin(t, m->inputs);
    m->inputs = NULL;
    m->state = MERGE_RELEASED;
}

bool lsm_merge_continue(struct lsm *t, struct lsm_merge *m, bool abandon) {
    if (m->state == MERGE_COPIED || (m->state == MERGE_COPYING && abandon))
        release_inputs(t, m);
    return m->state != MERGE_DONE;
}

tc_err lsm_merge_end(struct lsm *t, struct lsm_merge *m) {
    if (lsm_merge_continue(t, m, /* abandon= */ true))
        dispose_of_writer(m);
    tc_err err = m->err;
    free(m);
    return err;
}
