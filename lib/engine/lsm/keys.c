/* A tree's keys, and the choice of the next outdated file to rewrite. Files are rewritten one by
 * one, which needs the least disk space and leaves the other runs to ordinary merges. */
#include "base/minmax.h"
#include "base/probe.h"
#include "engine/lsm/lsm_private.h"

enum {
    CHECKPOINT_TRIES = 3, /* to find a mutable base without changes */
    GROWTH_SHARE = 8,     /* a copy can gain trailers and a filter */
};

void lsm_set_keys(struct lsm *t, const struct btree_keys *keys) {
    if (t->place.ring == keys->ring)
        return;
    TC_ASSERT(t->place.ring == NULL);
    t->place.random = keys->random;
    t->place.ring = keys->ring;
}

struct btree_keys lsm__keys(const struct lsm_place *p) {
    const struct crypto_ring *ring = p->ring;
    return (struct btree_keys){.ring = ring, .random = ring ? p->random : NULL};
}

/* A checkpoint or merge in progress uses no older key than the files that it will replace. */
uint32_t lsm_key_generation(const struct lsm *t) {
    uint64_t oldest = t->head.len > 0 ? t->head_generation : UINT32_MAX;
    for (uint32_t i = 0; i < t->layer_count; i++)
        oldest = min_u64(oldest, btree_key_generation(t->layers[i]->tree));
    for (struct tc_list *at = t->snapshots.next; at != &t->snapshots; at = at->next) {
        const struct lsm_snapshot *s = TC_CONTAINER(at, struct lsm_snapshot, link);
        oldest = min_u64(oldest, s->head_generation);
        for (uint32_t i = 0; i < s->input_count; i++)
            oldest = min_u64(oldest, btree_key_generation(s->inputs[i].layer->tree));
    }
    return (uint32_t)oldest;
}

static tc_err request_checkpoint(const struct lsm *t) {
    return t->checkpointing ? TC_EEND : TC_EBUSY;
}

/* A mutable base can be copied only while its file holds all its content. */
static tc_err prepare_mutable_base(struct lsm *t) {
    if (t->checkpointing || t->layered)
        return request_checkpoint(t);
    if (!btree_has_changes(lsm__base(t))) {
        t->rewrite_checkpoints = 0;
        return TC_OK;
    }
    if (!t->rewrite_waits && ++t->rewrite_checkpoints > CHECKPOINT_TRIES)
        lsm__make_layered(t);
    t->rewrite_waits = true;
    return TC_EBUSY;
}

static tc_err rewrite_layer(struct lsm *t, uint32_t i, uint64_t room_bytes,
                            struct lsm_merge **ret_merge) {
    const struct btree *tree = t->layers[i]->tree;
    const uint64_t bytes = btree_stats(tree).file_bytes;
    const struct lsm_choice choice = {
        .from = i, .to = i + 1, .bytes = bytes + bytes / GROWTH_SHARE};
    if (choice.bytes > room_bytes)
        return TC_EFULL;
    if (!btree_is_immutable(tree))
        TC_TRY(prepare_mutable_base(t));
    TC_PROBE("lsm: an outdated file is rewritten");
    return lsm__merge_new(t, &choice, ret_merge);
}

tc_err lsm_rewrite_begin(struct lsm *t, uint64_t room_bytes, struct lsm_merge **ret_merge) {
    if (t->place.ring == NULL || t->runs_from_bytes == 0 || t->failed)
        return TC_EEND;
    const uint32_t newest = crypto_ring_newest(t->place.ring);
    for (uint32_t i = 0; i < t->layer_count; i++)
        if (!t->layers[i]->merging && btree_key_generation(t->layers[i]->tree) < newest)
            return rewrite_layer(t, i, room_bytes, ret_merge);
    return t->head.len > 0 && t->head_generation < newest ? request_checkpoint(t) : TC_EEND;
}
