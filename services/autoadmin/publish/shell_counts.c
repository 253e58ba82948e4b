#include "shell_counts.h"

#include "../observe/shell_groups.h"
#include "env/posix/posix.h"
#include "proto/arena.h"
#include "proto/bytes.h"

enum {
    INDEXES_MAX = 32,
    DELETES_MAX = 128, /* per pass */
};

/* A TableCount and the memory that it points to. */
struct counted {
    Tercet__Pb__TableCount count;
    Tercet__Pb__IndexCount indexes[INDEXES_MAX];
    Tercet__Pb__IndexCount *list[INDEXES_MAX];
};

/* ---- counts in the view ---- */

bool shell_counts_sum(const struct shell_view *v, const uint64_t *group_ids, size_t count,
                      struct shell_counts_sum *ret_sum) {
    *ret_sum = (struct shell_counts_sum){.schema_version = UINT64_MAX};
    for (size_t i = 0; i < count; i++) {
        const Tercet__Pb__ReplicaInfo *r = shell_groups_leader(v, group_ids[i]);
        if (r == NULL)
            return false;
        ret_sum->items += r->item_count;
        ret_sum->bytes += r->item_bytes;
        if (r->schema_version < ret_sum->schema_version)
            ret_sum->schema_version = r->schema_version;
    }
    return count > 0;
}

/* The rows of a local index are stored in the groups of its table. */
static bool add_local(const struct shell_view *v, const Tercet__Pb__TableDescriptor *d, uint32_t id,
                      struct shell_counts_sum *ret_sum) {
    *ret_sum = (struct shell_counts_sum){0};
    for (size_t i = 0; i < d->n_group_ids; i++) {
        const Tercet__Pb__ReplicaInfo *r = shell_groups_leader(v, d->group_ids[i]);
        if (r == NULL)
            return false;
        for (size_t k = 0; k < r->n_locals; k++)
            if (r->locals[k]->id == id) {
                ret_sum->items += r->locals[k]->items;
                ret_sum->bytes += r->locals[k]->bytes;
            }
    }
    return true;
}

static bool count_table(const struct shell_view *v, const Tercet__Pb__TableDescriptor *d,
                        struct counted *ret_seen) {
    struct shell_counts_sum sum;
    tercet__pb__table_count__init(&ret_seen->count);
    if (!shell_counts_sum(v, d->group_ids, d->n_group_ids, &sum))
        return false;
    ret_seen->count.items = sum.items;
    ret_seen->count.bytes = sum.bytes;
    ret_seen->count.schema_version = sum.schema_version;
    for (size_t i = 0; i < d->n_indexes && ret_seen->count.n_indexes < INDEXES_MAX; i++) {
        const Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        if (!(x->global ? shell_counts_sum(v, x->group_ids, x->n_group_ids, &sum)
                        : add_local(v, d, x->id, &sum)))
            continue;
        size_t at = ret_seen->count.n_indexes++;
        tercet__pb__index_count__init(&ret_seen->indexes[at]);
        ret_seen->indexes[at].id = x->id;
        ret_seen->indexes[at].items = sum.items;
        ret_seen->indexes[at].bytes = sum.bytes;
        ret_seen->list[at] = &ret_seen->indexes[at];
    }
    ret_seen->count.indexes = ret_seen->list;
    return true;
}

static bool same_counts(const Tercet__Pb__TableCount *a, const Tercet__Pb__TableCount *b) {
    bool same = a->items == b->items && a->bytes == b->bytes && a->n_indexes == b->n_indexes;
    for (size_t i = 0; same && i < a->n_indexes; i++)
        same = a->indexes[i]->id == b->indexes[i]->id &&
               a->indexes[i]->items == b->indexes[i]->items &&
               a->indexes[i]->bytes == b->indexes[i]->bytes;
    return same;
}

/* ---- writing ---- */

/* A record that cannot be unpacked counts as empty. */
static tc_err publish_table(struct catalog *c, struct shell_view *v, size_t table) {
    static const Tercet__Pb__TableCount empty = TERCET__PB__TABLE_COUNT__INIT;
    const Tercet__Pb__TableDescriptor *d = v->descriptors[table];
    struct counted seen;
    char text[MODEL_NAME_BYTES];
    if (d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING || !count_table(v, d, &seen))
        return TC_OK;
    struct tc_slice name = model_id_name(d->table_id, text);
    const struct system_record *old = model_get(v->model, MODEL_COUNT, name);
    const Tercet__Pb__TableCount *known =
        old ? proto_arena_unpack(&v->arena, &tercet__pb__table_count__descriptor, old->data) : NULL;
    known = known ? known : &empty;
    if (seen.count.schema_version == known->schema_version &&
        (!v->focus.tables[table].counted || same_counts(&seen.count, known)))
        return TC_OK;
    struct tc_buf data = {0};
    uint64_t version = old ? old->version : 0;
    seen.count.counted_ms = posix_wall_ms();
    proto_append(&data, &seen.count.base);
    struct system_record r = {TC_SLICE_LIT(SYSTEM_KIND_COUNT), name, version + 1,
                              tc_buf_slice(&data)};
    tc_err err = catalog_write(c, &r, version);
    tc_buf_deinit(&data);
    return err == TC_ESTALE ? TC_OK : err; /* another autoadmin has just written it */
}

/* Delete the records that outlived their tables. */
static tc_err delete_leftovers(struct catalog *c, struct shell_view *v) {
    size_t count = 0, deleted = 0;
    const struct system_record *all = model_list(v->model, MODEL_COUNT, &v->arena, &count);
    for (size_t i = 0; i < count && deleted < DELETES_MAX; i++) {
        if (model_table(v->model, model_name_id(all[i].name)))
            continue;
        tc_err err = catalog_delete(c, SYSTEM_KIND_COUNT, all[i].name, all[i].version);
        if (err != TC_OK && err != TC_ESTALE)
            return err;
        deleted++;
    }
    return TC_OK;
}

tc_err shell_counts_publish(struct catalog *c, struct shell_view *v) {
    for (size_t i = 0; i < v->focus.table_count; i++)
        if (v->focus.tables[i].whole)
            TC_TRY(publish_table(c, v, i));
    return v->focus.pass_ended ? delete_leftovers(c, v) : TC_OK;
}
