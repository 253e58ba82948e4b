#include "engine/store/replica/aux.h"

#include "core/index/index.h"
#include "core/index/index_aux.h"
#include "engine/lsm/replace.h"
#include "engine/store/replica/schema.h"

bool store__aux_is_global(const struct replica *r) {
    return r->data.schema && r->data.schema->kind == INDEX_GLOBAL;
}

static bool is_counted_row(bool global, struct tc_slice key, struct tc_slice value) {
    return index_key_is_auxiliary(key) || (global && index_version_is_tombstone(value));
}

/* Return the counts of the key's local index, or NULL if it is no local index row or there are
 * too many indexes. */
static struct store_aux_local *local_of(struct store_aux *a, struct tc_slice key) {
    size_t head_bytes = 0;
    uint8_t id = 0;
    if (index_key_kind(key) != INDEX_KIND_LOCAL ||
        index_local_key_decode(key, &head_bytes, &id) != TC_OK)
        return NULL;
    for (size_t i = 0; i < a->local_count; i++)
        if (a->locals[i].id == id)
            return &a->locals[i];
    if (a->local_count == STORE_AUX_LOCALS_MAX)
        return NULL;
    a->locals[a->local_count] = (struct store_aux_local){.id = id};
    return &a->locals[a->local_count++];
}

static void count_local(struct store_aux *a, struct tc_slice key, size_t value_bytes) {
    struct store_aux_local *l = local_of(a, key);
    if (l == NULL)
        return;
    l->count++;
    l->bytes += key.len + value_bytes;
}

void store__aux_add(struct store_aux *a, bool global, struct tc_slice key, struct tc_slice value) {
    if (!is_counted_row(global, key, value))
        return;
    a->count++;
    a->bytes += key.len + value.len;
    a->outbox_count += index_key_kind(key) == INDEX_KIND_OUTBOX;
    count_local(a, key, value.len);
}

static void remove_row(struct store_aux *a, struct tc_slice key, size_t value_bytes) {
    a->count--;
    a->bytes -= key.len + value_bytes;
    a->outbox_count -= index_key_kind(key) == INDEX_KIND_OUTBOX;
    struct store_aux_local *l = local_of(a, key);
    if (l == NULL)
        return;
    l->count--;
    l->bytes -= key.len + value_bytes;
}

tc_err store__aux_recount(struct replica *r) {
    struct lsm_cursor c;
    struct tc_slice value;
    r->data.aux.uncounted = false;
    if (r->data.schema == NULL || !index_schema_has_local(r->data.schema))
        return TC_OK;
    lsm_cursor_init(&c, r->tree);
    tc_err err = lsm_cursor_seek(&c, BTREE_GE, TC_SLICE_EMPTY);
    for (; err == TC_OK; err = err == TC_OK ? lsm_cursor_next(&c) : err) {
        if (index_key_kind(tc_buf_slice(&c.key)) != INDEX_KIND_LOCAL)
            continue;
        err = lsm_cursor_value(&c, &value);
        if (err == TC_OK)
            count_local(&r->data.aux, tc_buf_slice(&c.key), value.len);
    }
    lsm_cursor_deinit(&c);
    return err == TC_EEND ? TC_OK : err;
}

static bool may_be_counted(bool global, struct tc_slice key) {
    return global || index_key_is_auxiliary(key);
}

tc_err store__aux_prepare(struct lsm *tree, bool global, const struct entry_mutation *m) {
    struct lsm_old old;
    if (!may_be_counted(global, m->key))
        return lsm_prepare(tree, m->key, m->op == ENTRY_DELETE);
    if (m->op == ENTRY_DELETE)
        TC_TRY(lsm_prepare(tree, m->key, /* deletes= */ true));
    return lsm_find_old(tree, m->key, &old);
}

tc_err store__aux_apply_to(struct lsm *tree, struct store_aux *aux, bool global,
                           const struct entry_mutation *m) {
    struct lsm_old old;
    if (!may_be_counted(global, m->key)) {
        tc_err err = m->op == ENTRY_PUT ? lsm_put(tree, m->key, m->item) : lsm_delete(tree, m->key);
        return err == TC_ENOTFOUND ? TC_OK : err;
    }
    TC_TRY(lsm_find_old(tree, m->key, &old));
    const bool counted = old.value.len > 0 && is_counted_row(global, m->key, old.value);
    if (m->op == ENTRY_PUT)
        TC_TRY(lsm_replace(tree, &old, m->item));
    else if (old.exists)
        TC_TRY(lsm_delete_old(tree, &old));
    if (counted)
        remove_row(aux, m->key, old.value.len);
    if (m->op == ENTRY_PUT)
        store__aux_add(aux, global, m->key, m->item);
    return TC_OK;
}

tc_err store__aux_apply(struct replica *r, const struct entry_mutation *m) {
    return store__aux_apply_to(r->tree, &r->data.aux, store__aux_is_global(r), m);
}
