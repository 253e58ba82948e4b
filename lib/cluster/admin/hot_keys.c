#include "cluster/admin/hot_keys.h"

#include "base/sort.h"
#include "cluster/emit/emit.h"
#include "core/heat/heat_watch.h"
#include "core/key/key.h"
#include "proto/bytes.h"

#include <stdlib.h>

/* ---- finding the table or index */

static enum item_type type_of(const char *type) {
    return type[0] == 'S' ? ITEM_S : type[0] == 'N' ? ITEM_N : ITEM_B;
}

static bool find_index(const Tercet__Pb__TableDescriptor *d, struct tc_slice name,
                       struct hot_subject *s) {
    for (size_t i = 0; i < d->n_indexes; i++) {
        const Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        if (!x->global || !tc_slice_eq(tc_slice_str(x->name), name))
            continue;
        s->sort_type = 0;
        s->table_id = x->table_id;
        s->group_ids = x->group_ids;
        s->group_count = x->n_group_ids;
        s->mode = x->insights;
        return true;
    }
    return false;
}

bool hot_keys_find_subject(const Tercet__Pb__TableDescriptor *d, struct tc_slice index,
                           struct hot_subject *s) {
    if (d == NULL)
        return false;
    s->table_id = d->table_id;
    s->group_ids = d->group_ids;
    s->group_count = d->n_group_ids;
    s->mode = d->insights;
    s->sort_type = d->n_keys > 1 ? type_of(d->keys[1]->type) : ITEM_B;
    return index.len == 0 || find_index(d, index, s);
}

/* ---- sums over replicas */

static int by_key(const void *a, const void *b) {
    return tc_slice_cmp(((const struct hot_key *)a)->key, ((const struct hot_key *)b)->key);
}

static int by_rate(const void *a, const void *b) {
    double x = ((const struct hot_key *)a)->per_s, y = ((const struct hot_key *)b)->per_s;
    return (x < y) - (x > y);
}

static void add_keys(struct hot_list *l, const Tercet__Pb__KeysInfo *info, bool items) {
    Tercet__Pb__KeyCount **keys = items ? info->items : info->partition_keys;
    size_t count = items ? info->n_items : info->n_partition_keys;
    double seconds = info->seconds ? info->seconds : 1;
    struct hot_key *grown = realloc(l->keys, (l->count + count + 1) * sizeof *grown);
    if (grown == NULL)
        return;
    l->keys = grown;
    l->per_s += (double)info->requests / seconds;
    for (size_t i = 0; i < count; i++)
        l->keys[l->count++] = (struct hot_key){.key = proto_slice(keys[i]->key),
                                               .per_s = (double)keys[i]->requests / seconds};
}

static void merge_and_rank(struct hot_list *l) {
    size_t kept = 0;
    tc_sort(l->keys, l->count, sizeof *l->keys, by_key);
    for (size_t i = 0; i < l->count; i++)
        if (kept > 0 && tc_slice_eq(l->keys[kept - 1].key, l->keys[i].key))
            l->keys[kept - 1].per_s += l->keys[i].per_s;
        else
            l->keys[kept++] = l->keys[i];
    l->count = kept;
    tc_sort(l->keys, l->count, sizeof *l->keys, by_rate);
    if (l->count > HEAT_WATCH_TOP_MAX)
        l->count = HEAT_WATCH_TOP_MAX;
}

struct hot_list hot_keys_collect(struct hot_reports reports, const struct hot_subject *s,
                                 bool throttled, bool items) {
    struct hot_list l = {0};
    for (size_t i = 0; i < reports.count; i++)
        for (size_t k = 0; reports.at[i] && k < reports.at[i]->n_replicas; k++) {
            const Tercet__Pb__ReplicaInfo *r = reports.at[i]->replicas[k];
            const Tercet__Pb__KeysInfo *info = throttled ? r->refused_keys : r->served_keys;
            if (info && r->partition && r->partition->table_id == s->table_id)
                add_keys(&l, info, items);
        }
    merge_and_rank(&l);
    for (size_t i = 0; i < l.count && l.per_s > 0; i++)
        l.keys[i].percent = l.keys[i].per_s * 100 / l.per_s;
    return l;
}

/* ---- output */

void hot_keys_append_text(const struct hot_subject *s, struct tc_slice key, struct tc_buf *out) {
    key_append_text(out, key, s->sort_type);
    if (key.len == HEAT_KEY_BYTES_MAX)
        tc_buf_append_str(out, "...");
    tc_buf_append_u8(out, 0);
}

static void emit_list(struct hot_reports reports, const struct hot_subject *s, bool throttled,
                      bool items) {
    static const char *const names[2][2] = {{"accessed_keys", "accessed_items"},
                                            {"throttled_keys", "throttled_items"}};
    struct hot_list l = hot_keys_collect(reports, s, throttled, items);
    emit_array(names[throttled][items]);
    for (size_t i = 0; i < l.count; i++) {
        struct tc_buf text = {0};
        hot_keys_append_text(s, l.keys[i].key, &text);
        emit_object(NULL);
        emit_text("key", (char *)text.data);
        emit_fixed("percent", l.keys[i].percent, 1);
        emit_fixed("per_second", l.keys[i].per_s, 3);
        emit_end();
        tc_buf_deinit(&text);
    }
    emit_end();
    free(l.keys);
}

void hot_keys_emit(struct hot_reports reports, const struct hot_subject *s) {
    bool all = s->mode != TERCET__PB__INSIGHTS_MODE__INSIGHTS_THROTTLED;
    for (int throttled = all ? 0 : 1; throttled < 2; throttled++)
        for (int items = 0; items < 2; items++)
            emit_list(reports, s, throttled, items);
}
