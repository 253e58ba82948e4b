#include "engine/store/index/replaced.h"

void store__replaced_add(struct store_replaced *set, const struct delivery *d) {
    for (size_t i = 0; i < d->owner_count; i++)
        if (!d->owners[i].failed && d->owners[i].hlc_ns != 0)
            (void)tc_map_put(&set->rows, store__delivery_owner_key(d, i),
                             (void *)(uintptr_t)d->owners[i].hlc_ns);
}

void store__replaced_prune(struct store_replaced *set, const struct store_overlay *pending) {
    struct store_overlay_hit hit;
    struct tc_slice key;
    void *hlc_ns;
    for (size_t at = 0; tc_map_next(&set->rows, &at, &key, &hlc_ns);)
        if (!store_overlay_get(pending, key, &hit))
            (void)tc_map_del(&set->rows, key);
}

bool store__replaced_has(const struct store_replaced *set, struct tc_slice key, uint64_t hlc_ns) {
    return hlc_ns != 0 && (uintptr_t)tc_map_get(&set->rows, key) == hlc_ns;
}

void store__replaced_clear(struct store_replaced *set) {
    tc_map_deinit(&set->rows);
}
