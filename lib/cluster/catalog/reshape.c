#include "cluster/catalog/reshape.h"

#include "core/reshape/reshape.h"
#include "env/posix/posix.h"
#include "proto/bytes.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    ARENA_BYTES_MAX = 64 * 1024 * 1024,
};

void catalog_reshape_record_name(uint64_t group_id, char ret_name[24]) {
    snprintf(ret_name, 24, "%020" PRIu64, group_id);
}

bool catalog_reshape_is_closed(const Tercet__Pb__ReshapeOrder *order) {
    return reshape_is_closed((enum reshape_step)order->step);
}

static bool contains_group(const uint64_t *group_ids, size_t count, uint64_t group_id) {
    for (size_t i = 0; i < count; i++)
        if (group_ids[i] == group_id)
            return true;
    return false;
}

/* Return true if an unfinished request involves the group. Once the child groups are in the
 * catalog, they are ordinary groups and no longer count. */
static bool involves_group(const Tercet__Pb__ReshapeOrder *open, uint64_t group_id) {
    bool recorded = open->step == TERCET__PB__RESHAPE_STEP__RESHAPE_RETIRING;
    return contains_group(open->parents, open->n_parents, group_id) ||
           (!recorded && contains_group(open->children, open->n_children, group_id));
}

static bool requests_conflict(const Tercet__Pb__ReshapeOrder *other,
                              const Tercet__Pb__ReshapeOrder *order) {
    bool any = false;
    for (size_t i = 0; i < order->n_parents && !catalog_reshape_is_closed(other); i++)
        any = any || involves_group(other, order->parents[i]);
    return any;
}

/* Return TC_EBUSY if an unfinished request conflicts with `order`. Otherwise return the version of
 * the record that the new one will replace. */
static tc_err check_conflicts(const struct catalog_records *all, const char *name,
                              const Tercet__Pb__ReshapeOrder *order, uint64_t *ret_version) {
    *ret_version = 0;
    for (size_t i = 0; i < all->count; i++) {
        const struct system_record *r = &all->at[i];
        Tercet__Pb__ReshapeOrder *other =
            tercet__pb__reshape_order__unpack(NULL, r->data.len, r->data.data);
        bool busy = other && requests_conflict(other, order);
        if (other)
            tercet__pb__reshape_order__free_unpacked(other, NULL);
        if (busy)
            return TC_EBUSY;
        if (tc_slice_eq(r->name, tc_slice_str(name)))
            *ret_version = r->version;
    }
    return TC_OK;
}

static tc_err write_order(struct catalog *c, const char *name,
                          const Tercet__Pb__ReshapeOrder *order, uint64_t version) {
    struct tc_buf data = {0};
    Tercet__Pb__ReshapeOrder fresh = *order;
    fresh.step = TERCET__PB__RESHAPE_STEP__RESHAPE_ASKED;
    fresh.asked_ms = posix_wall_ms();
    fresh.step_ms = fresh.asked_ms;
    proto_append(&data, &fresh.base);
    struct system_record r = {TC_SLICE_LIT(SYSTEM_KIND_RESHAPE), tc_slice_str(name), version + 1,
                              tc_buf_slice(&data)};
    tc_err err = catalog_write(c, &r, version);
    tc_buf_deinit(&data);
    return err == TC_ESTALE ? TC_EBUSY : err;
}

tc_err catalog_reshape_submit(struct catalog *c, const Tercet__Pb__ReshapeOrder *order) {
    struct tc_arena arena = {0};
    struct catalog_records all = {0};
    char name[24];
    uint64_t version = 0;
    if (order->n_parents == 0)
        return TC_EINVAL;
    tc_arena_init(&arena, ARENA_BYTES_MAX);
    catalog_reshape_record_name(order->parents[0], name);
    tc_err err = catalog_read(c, SYSTEM_KIND_RESHAPE, &arena, &all);
    if (err == TC_OK)
        err = check_conflicts(&all, name, order, &version);
    if (err == TC_OK)
        err = write_order(c, name, order, version);
    tc_arena_deinit(&arena);
    return err;
}

tc_err catalog_reshape_read(struct catalog *c, uint64_t group_id,
                            Tercet__Pb__ReshapeOrder **ret_order) {
    struct tc_arena arena = {0};
    struct catalog_records all = {0};
    char name[24];
    *ret_order = NULL;
    tc_arena_init(&arena, ARENA_BYTES_MAX);
    catalog_reshape_record_name(group_id, name);
    tc_err err = catalog_read(c, SYSTEM_KIND_RESHAPE, &arena, &all);
    for (size_t i = 0; err == TC_OK && i < all.count; i++)
        if (tc_slice_eq(all.at[i].name, tc_slice_str(name))) {
            struct tc_slice data = all.at[i].data;
            *ret_order = tercet__pb__reshape_order__unpack(NULL, data.len, data.data);
            err = *ret_order ? TC_OK : TC_ECORRUPT;
        }
    tc_arena_deinit(&arena);
    return err;
}
