/* Checkpoints. A layered tree writes its run and then its head, which commits the checkpoint. The
 * first such checkpoint commits one step later, when it marks the base as immutable: until then,
 * lsm_open ignores the head. */
#include "base/mutant.h"
#include "base/probe.h"
#include "engine/lsm/lsm_private.h"

#include <stdlib.h>

struct lsm_checkpoint {
    const struct lsm_place *place;
    struct btree_checkpoint *base; /* NULL once the base is immutable */
    const struct memtable *table;  /* NULL if no run is needed */
    struct btree_totals totals;
    struct lsm_span span;
    struct btree *run;
    struct tc_buf head; /* empty unless the tree is layered */
    uint32_t head_generation;
};

static tc_err begin_base(struct lsm *t, const struct btree_stamp *stamp,
                         struct btree_checkpoint **ret_base) {
    if (!t->layered)
        return btree_checkpoint_begin(lsm__base(t), stamp, ret_base);
    struct btree_sums sums;
    struct tc_buf span = {0};
    tc_err err = btree_reload(lsm__base(t));
    if (err != TC_OK)
        return err == TC_EIO ? TC_ECORRUPT : err; /* TC_EIO is reserved for failed writes */
    btree_sums(lsm__base(t), &sums);
    t->layers[0]->span.digest = lsm_digest(&sums, 0);
    lsm_span_encode(&t->layers[0]->span, &span);
    const struct btree_stamp last = {.blob = tc_buf_slice(&span)};
    err = btree_checkpoint_begin(lsm__base(t), &last, ret_base);
    if (err == TC_OK)
        btree_checkpoint_make_last(*ret_base);
    tc_buf_deinit(&span);
    return err;
}

static void freeze_table(struct lsm *t, const struct btree_stamp *stamp, struct lsm_checkpoint *c) {
    c->span = lsm__newest(t)->span;
    if (memtable_first(t->active)) {
        c->table = t->active;
        c->totals = (struct btree_totals){*t->sums, t->item_count, t->item_bytes};
        c->span = (struct lsm_span){.first = c->span.last + 1,
                                    .last = c->span.last + 1,
                                    .digest_before = c->span.digest,
                                    .digest = lsm_digest(t->sums, c->span.digest)};
    }
    const struct lsm_head head = {t->place.group_id, c->span.last, c->span.digest, *stamp};
    lsm_head_encode(&head, &c->head);
    t->frozen = t->active;
    t->active = NULL;
    t->shape++;
    lsm__charge(t);
}

tc_err lsm_checkpoint_begin(struct lsm *t, const struct btree_stamp *stamp,
                            struct lsm_checkpoint **ret_ckpt) {
    struct btree_checkpoint *base = NULL;
    if (t->failed)
        return TC_EIO;
    if (t->checkpointing || t->layer_count == LSM_LAYERS_MAX || lsm__is_copying_base(t))
        return TC_EBUSY;
    if (stamp->blob.len > BTREE_BLOB_BYTES_MAX)
        return TC_ELIMIT;
    lsm__layer_if_large(t);
    if (!btree_is_immutable(lsm__base(t)))
        TC_TRY(lsm__checked(t, t->layers[0], begin_base(t, stamp, &base)));
    struct lsm_checkpoint *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL);
    c->place = &t->place;
    c->base = base;
    if (t->layered)
        freeze_table(t, stamp, c);
    t->checkpointing = true;
    t->rewrite_waits = false;
    *ret_ckpt = c;
    return TC_OK;
}

/* ---- writing */

static tc_err write_run(struct lsm_checkpoint *c) {
    struct lsm_writer w;
    tc_err err = lsm__writer_begin(&w, c->place, &c->span, /* stamp= */ NULL);
    for (const struct memtable_node *n = memtable_first(c->table); n && err == TC_OK;
         n = memtable_next(n)) {
        struct lsm_entry e = memtable_entry(n);
        err = lsm__writer_add(&w, memtable_key(n), &e);
    }
    if (err == TC_OK)
        err = lsm__writer_publish(&w, &c->totals, &c->run);
    c->span = w.span;
    lsm__writer_deinit(&w);
    return err;
}

/* A run that was published in vain is replaced by the next attempt. */
tc_err lsm_checkpoint_write(struct lsm_checkpoint *c) {
    if (c->table)
        TC_TRY(write_run(c));
    if (c->head.len > 0)
        TC_TRY(lsm__head_write(c->place, tc_buf_slice(&c->head), &c->head_generation));
    return c->base ? btree_checkpoint_write(c->base) : TC_OK;
}

/* ---- ending */

static void commit_checkpoint(struct lsm *t, struct lsm_checkpoint *c) {
    if (c->run) {
        TC_PROBE("lsm: a checkpoint writes a run");
        TC_ASSERT(c->span.first == lsm__newest(t)->span.last + 1);
        t->layers[t->layer_count++] = lsm__layer_adopt(t, c->run, &c->span);
        c->run = NULL;
    }
    lsm__keep_head(t, &c->head, c->head_generation);
    memtable_free(t->frozen);
}

/* Make the frozen table the active one again, with the changes that were made meanwhile. */
static void unfreeze_table(struct lsm *t) {
    if (t->frozen == NULL || TC_MUTANT("lsm-forgets-unwritten-table"))
        return;
    TC_PROBE("lsm: a run could not be written");
    for (const struct memtable_node *n = memtable_first(t->active); n; n = memtable_next(n)) {
        struct lsm_entry e = memtable_entry(n);
        memtable_set(t->frozen, memtable_key(n), &e);
    }
    memtable_free(t->active);
    t->active = t->frozen;
}

tc_err lsm_checkpoint_end(struct lsm *t, struct lsm_checkpoint *c, tc_err err) {
    TC_ASSERT(t->checkpointing);
    t->checkpointing = false;
    if (c->head.len > 0) {
        if (err == TC_OK)
            commit_checkpoint(t, c);
        else
            unfreeze_table(t);
        t->frozen = NULL;
        t->shape++;
        lsm__charge(t);
    }
    if (c->base)
        err = btree_checkpoint_end(lsm__base(t), c->base, err);
    t->failed = t->failed || (err != TC_OK && err != TC_EFULL && err != TC_EUNAVAILABLE);
    btree_close(c->run);
    tc_buf_deinit(&c->head);
    free(c);
    return err;
}

tc_err lsm_checkpoint(struct lsm *t, const struct btree_stamp *stamp) {
    struct lsm_checkpoint *c = NULL;
    TC_TRY(lsm_checkpoint_begin(t, stamp, &c));
    return lsm_checkpoint_end(t, c, lsm_checkpoint_write(c));
}
