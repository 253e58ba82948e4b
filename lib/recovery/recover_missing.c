/* Compares the groups that the catalog lists with those that the storage nodes have. */
#include "admin/records.h"
#include "recovery/recover_plan.h"

#include <stdlib.h>

static bool is_serving(Tercet__Pb__TableStatus status) {
    return status == TERCET__PB__TABLE_STATUS__TABLE_ACTIVE ||
           status == TERCET__PB__TABLE_STATUS__TABLE_UPDATING;
}

static void add_active(struct tc_slice data, struct tc_buf *out) {
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, data.len, data.data);
    if (d == NULL)
        return;
    const bool stays = is_serving(d->status);
    if (stays)
        tc_buf_append(out, d->group_ids, d->n_group_ids * sizeof(uint64_t));
    for (size_t i = 0; stays && i < d->n_indexes; i++)
        if (is_serving(d->indexes[i]->status))
            tc_buf_append(out, d->indexes[i]->group_ids,
                          d->indexes[i]->n_group_ids * sizeof(uint64_t));
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
}

void recover_list_active(struct cluster *c, const struct groups *g, struct tc_buf *out) {
    struct records r = {0};
    if (records_open(&r, c, g) == TC_OK)
        for (size_t i = 0; i < r.tables.count; i++)
            add_active(r.tables.at[i].data, out);
    records_close(&r);
}

size_t recover_find_missing(struct cluster *c, const struct groups *g, uint64_t **ret_group_ids) {
    struct tc_buf active = {0};
    const uint64_t system = SYSTEM_GID;
    size_t count = 0;
    if (groups_find(g, SYSTEM_GID) == NULL)
        tc_buf_append(&active, &system, sizeof system);
    else
        recover_list_active(c, g, &active);
    const uint64_t *listed = (const uint64_t *)(const void *)active.data;
    *ret_group_ids = calloc(active.len / sizeof *listed + 1, sizeof *listed);
    for (size_t i = 0; *ret_group_ids && i < active.len / sizeof *listed; i++)
        if (groups_find(g, listed[i]) == NULL)
            (*ret_group_ids)[count++] = listed[i];
    tc_buf_deinit(&active);
    return count;
}
