/* Compares the groups that the catalog lists with those that the storage nodes have. */
#include "cluster/admin/records.h"
#include "restore/recovery/recover_plan.h"

#include <stdlib.h>

static bool is_serving(Tercet__Pb__TableStatus status) {
    return status == TERCET__PB__TABLE_STATUS__TABLE_ACTIVE ||
           status == TERCET__PB__TABLE_STATUS__TABLE_UPDATING;
}

static void add_groups(Tercet__Pb__TableStatus status, const uint64_t *group_ids, size_t count,
                       struct recover_listing *out) {
    if (status == TERCET__PB__TABLE_STATUS__TABLE_CREATING)
        tc_buf_append(&out->changing, group_ids, count * sizeof *group_ids);
    else if (is_serving(status))
        tc_buf_append(&out->active, group_ids, count * sizeof *group_ids);
}

static void add_table(const struct system_record *record, struct recover_listing *out) {
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, record->data.len, record->data.data);
    if (d == NULL) {
        if (out->damaged.len > 0)
            tc_buf_append(&out->damaged, ", ", 2);
        tc_buf_append(&out->damaged, record->name.data, record->name.len);
        out->is_unknown = true;
        return;
    }
    add_groups(d->status, d->group_ids, d->n_group_ids, out);
    if (d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING && !d->archived)
        tc_buf_append(&out->changing, d->group_ids, d->n_group_ids * sizeof *d->group_ids);
    for (size_t i = 0; i < d->n_indexes; i++)
        add_groups(is_serving(d->status) ? d->indexes[i]->status : d->status,
                   d->indexes[i]->group_ids, d->indexes[i]->n_group_ids, out);
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
}

void recover_list_groups(struct cluster *c, const struct groups *g, struct recover_listing *out) {
    struct records r = {0};
    out->is_unknown = records_open(&r, c, g) != TC_OK;
    if (!out->is_unknown)
        for (size_t i = 0; i < r.tables.count; i++)
            add_table(&r.tables.at[i], out);
    records_close(&r);
}

void recover_listing_deinit(struct recover_listing *l) {
    tc_buf_deinit(&l->active);
    tc_buf_deinit(&l->changing);
    tc_buf_deinit(&l->damaged);
}

bool recover_find_missing(struct cluster *c, const struct groups *g, uint64_t **ret_group_ids,
                          size_t *ret_count, struct tc_buf *damaged) {
    struct recover_listing listing = {0};
    const uint64_t system = SYSTEM_GID;
    size_t count = 0;
    if (groups_find(g, SYSTEM_GID) == NULL)
        tc_buf_append(&listing.active, &system, sizeof system);
    else
        recover_list_groups(c, g, &listing);
    const uint64_t *listed = (const uint64_t *)(const void *)listing.active.data;
    *ret_group_ids = calloc(listing.active.len / sizeof *listed + 1, sizeof *listed);
    for (size_t i = 0; *ret_group_ids && i < listing.active.len / sizeof *listed; i++)
        if (groups_find(g, listed[i]) == NULL)
            (*ret_group_ids)[count++] = listed[i];
    if (damaged)
        tc_buf_append(damaged, listing.damaged.data, listing.damaged.len);
    recover_listing_deinit(&listing);
    *ret_count = count;
    return *ret_group_ids && !listing.is_unknown;
}
