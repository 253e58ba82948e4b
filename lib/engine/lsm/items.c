/* Get, put and delete. Each does all its reads before it changes anything. */
#include "base/minmax.h"
#include "engine/lsm/lsm_private.h"
#include "engine/lsm/replace.h"

enum {
    DIRTY_BYTES_DEFAULT = 1 << 30,
};

static tc_err find_in_layer(struct lsm *t, const struct lsm_layer *l, struct tc_slice key,
                            struct lsm_entry *ret_entry) {
    struct tc_slice stored = TC_SLICE_EMPTY;
    TC_TRY(lsm__checked(t, l, btree_filter_test(l->tree, key)));
    TC_TRY(lsm__checked(t, l, btree_get(l->tree, key, &stored)));
    *ret_entry = lsm_entry_decode(stored, lsm__is_run(l));
    return TC_OK;
}

static tc_err find_entry(struct lsm *t, struct tc_slice key, struct lsm_entry *ret_entry) {
    const struct memtable_node *n = memtable_locate(t->active, key);
    if (n == NULL)
        n = memtable_get(t->frozen, key);
    if (n) {
        *ret_entry = memtable_entry(n);
        return TC_OK;
    }
    /* A layer that must wait for the disk does not stop the search, so the reads overlap. */
    bool pending = false;
    tc_err err = TC_ENOTFOUND;
    for (uint32_t i = t->layer_count; i-- > 0 && (err == TC_ENOTFOUND || err == TC_EPENDING);) {
        err = find_in_layer(t, t->layers[i], key, ret_entry);
        pending = pending || err == TC_EPENDING;
    }
    return pending ? TC_EPENDING : err;
}

tc_err lsm_get(struct lsm *t, struct tc_slice key, struct tc_slice *ret_value) {
    struct lsm_entry e = {0};
    t->touched = true;
    TC_TRY(find_entry(t, key, &e));
    if (e.deleted)
        return TC_ENOTFOUND;
    *ret_value = e.value;
    return TC_OK;
}

/* ---- writes */

/* A copy of the base would miss the write, so the tree becomes layered instead. */
static bool writes_to_base(struct lsm *t) {
    if (!t->layered && lsm__is_copying_base(t))
        lsm__make_layered(t);
    return !t->layered;
}

tc_err lsm_find_old(struct lsm *t, struct tc_slice key, struct lsm_old *ret_old) {
    *ret_old = (struct lsm_old){.key = key};
    TC_TRY(writes_to_base(t) ? lsm__checked(t, t->layers[0], btree_reload(lsm__base(t)))
                             : lsm__load_sums(t));
    const tc_err err = lsm_get(t, key, &ret_old->value);
    ret_old->exists = err == TC_OK;
    return err == TC_ENOTFOUND ? TC_OK : err;
}

tc_err lsm_prepare(struct lsm *t, struct tc_slice key, bool deletes) {
    struct lsm_old old;
    if (writes_to_base(t))
        return lsm__checked(t, t->layers[0], btree_prepare(lsm__base(t), key, deletes));
    return lsm_find_old(t, key, &old);
}

/* Replace the key's item in the table and in the totals. `old` is NULL if it has not been read. */
static tc_err write_entry(struct lsm *t, struct tc_slice key, const struct lsm_old *old,
                          struct lsm_entry e) {
    struct lsm_old found;
    if (old == NULL) {
        TC_TRY(lsm_find_old(t, key, &found));
        old = &found;
    }
    if (e.deleted && !old->exists)
        return TC_ENOTFOUND;
    e.shadows = old->exists;
    if (e.shadows) {
        struct btree_item_hash h = btree_item_hash(key, old->value);
        btree_sums_remove(t->sums, &h);
        t->item_count--;
        t->item_bytes -= key.len + old->value.len;
    } else {
        lsm_gaps_exclude(&t->gaps, key);
    }
    if (!e.deleted) {
        struct btree_item_hash h = btree_item_hash(key, e.value);
        btree_sums_add(t->sums, &h);
        t->item_count++;
        t->item_bytes += key.len + e.value.len;
    }
    if (t->active == NULL)
        t->active = memtable_new();
    memtable_set(t->active, key, &e);
    lsm__charge(t);
    return TC_OK;
}

static tc_err check_room(const struct lsm *t) {
    const struct btree_opts *o = &t->opts;
    const uint64_t base_bytes_max = (uint64_t)BTREE_PAGE_COUNT_MAX * BTREE_PAGE_BYTES;
    if (memtable_bytes(t->active) + memtable_bytes(t->frozen) >=
        (o->dirty_bytes_max ? o->dirty_bytes_max : DIRTY_BYTES_DEFAULT))
        return TC_EBUSY;
    /* A merge must be able to put all items into one file, even with half-empty pages. */
    uint64_t bytes_max =
        min_u64(o->file_bytes_max ? o->file_bytes_max : UINT64_MAX, base_bytes_max / 2);
    return t->item_bytes >= bytes_max ? TC_EFULL : TC_OK;
}

static tc_err put_item(struct lsm *t, struct tc_slice key, const struct lsm_old *old,
                       struct tc_slice value) {
    if (key.len == 0)
        return TC_EINVAL;
    if (key.len > BTREE_KEY_BYTES_MAX || value.len > LSM_VALUE_BYTES_MAX)
        return TC_ELIMIT;
    t->change++;
    if (writes_to_base(t))
        return lsm__checked(t, t->layers[0], btree_put(lsm__base(t), key, value));
    TC_TRY(check_room(t));
    return write_entry(t, key, old, (struct lsm_entry){.value = value});
}

static tc_err delete_item(struct lsm *t, struct tc_slice key, const struct lsm_old *old) {
    t->change++;
    if (writes_to_base(t))
        return lsm__checked(t, t->layers[0], btree_delete(lsm__base(t), key));
    return write_entry(t, key, old, (struct lsm_entry){.deleted = true});
}

tc_err lsm_put(struct lsm *t, struct tc_slice key, struct tc_slice value) {
    return put_item(t, key, NULL, value);
}

tc_err lsm_replace(struct lsm *t, const struct lsm_old *old, struct tc_slice value) {
    return put_item(t, old->key, old, value);
}

tc_err lsm_delete(struct lsm *t, struct tc_slice key) {
    return delete_item(t, key, NULL);
}

tc_err lsm_delete_old(struct lsm *t, const struct lsm_old *old) {
    return delete_item(t, old->key, old);
}
