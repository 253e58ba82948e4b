/* Finds groups that the catalog lists but no storage node has. */
#include "admin/records.h"
#include "recovery/recover_plan.h"

#include <stdlib.h>

static void add_gone(const struct groups *g, const uint64_t *group_ids, size_t count,
                     struct tc_buf *out) {
    for (size_t i = 0; i < count; i++)
        if (groups_find(g, group_ids[i]) == NULL)
            tc_buf_append(out, &group_ids[i], sizeof group_ids[i]);
}

static void list_if_gone(const struct groups *g, struct tc_slice data, struct tc_buf *out) {
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, data.len, data.data);
    if (d == NULL)
        return;
    bool stays = d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING &&
                 d->status != TERCET__PB__TABLE_STATUS__TABLE_CREATING;
    if (stays)
        add_gone(g, d->group_ids, d->n_group_ids, out);
    for (size_t i = 0; stays && i < d->n_indexes; i++)
        if (d->indexes[i]->status == TERCET__PB__TABLE_STATUS__TABLE_ACTIVE)
            add_gone(g, d->indexes[i]->group_ids, d->indexes[i]->n_group_ids, out);
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
}

size_t recover_find_missing(struct cluster *c, const struct groups *g, uint64_t **ret_group_ids) {
    struct records r = {0};
    struct tc_buf gone = {0};
    uint64_t system = SYSTEM_GID;
    if (groups_find(g, SYSTEM_GID) == NULL)
        tc_buf_append(&gone, &system, sizeof system);
    else if (records_open(&r, c, g) == TC_OK)
        for (size_t i = 0; i < r.tables.count; i++)
            list_if_gone(g, r.tables.at[i].data, &gone);
    records_close(&r);
    size_t count = gone.len / sizeof(uint64_t);
    *ret_group_ids = calloc(count + 1, sizeof **ret_group_ids);
    if (*ret_group_ids && count > 0)
        memcpy(*ret_group_ids, gone.data, gone.len);
    tc_buf_deinit(&gone);
    return *ret_group_ids ? count : 0;
}
