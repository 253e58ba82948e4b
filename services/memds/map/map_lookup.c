/* Lookups: a table by name, a partition by the storage key it contains. */
#include "base/assert.h"
#include "memds/map/map_private.h"

static tc_err miss_error(const struct map *m, uint64_t now_ns) {
    return map_warm(m, now_ns) ? TC_ENOTFOUND : TC_EUNAVAILABLE;
}

static tc_err find_table(struct map *m, const char *name, uint64_t now_ns,
                         struct map__match *found) {
    struct perkle_record r;
    map__table_key(&m->scratch, name);
    if (!perkle_get(&m->tree, tc_buf_slice(&m->scratch), &r))
        return miss_error(m, now_ns);
    if (r.dead_until_ms != 0)
        return TC_ENOTFOUND;
    found->table = r.value;
    return TC_OK;
}

static struct tc_slice end_of(struct map__ends *ends, struct tc_slice partition) {
    struct map__end *end = &ends->at[map__slot_of(partition.data, MAP__ENDS_BITS)];
    if (end->record != partition.data)
        *end = (struct map__end){partition.data, map__bytes_field(partition, MAP__PARTITION_END)};
    return end->key;
}

static bool is_within_end(struct tc_slice end, struct tc_slice key, bool before) {
    if (end.len == 0)
        return true;
    if (before)
        return key.len > 0 && tc_slice_cmp(key, end) <= 0;
    return tc_slice_cmp(key, end) < 0;
}

/* Find the last partition that starts at or below key, or strictly below it if `before` is set. An
 * empty key with `before` means the end of the table. */
static bool find_start(struct map *m, uint64_t table_id, struct tc_slice key, bool before,
                       struct perkle_record *ret_record) {
    const bool last = before && key.len == 0 && table_id < UINT64_MAX;
    map__partition_key(&m->scratch, table_id + last, key);
    return perkle_floor(&m->tree, tc_buf_slice(&m->scratch), /* strict= */ before, PERKLE_LIVE,
                        ret_record);
}

static tc_err find_partition(struct map *m, struct map__ends *ends, uint64_t table_id,
                             const Tercet__Pb__Lookup *lookup, uint64_t now_ns,
                             struct map__match *found) {
    const struct tc_slice key = tc_slice(lookup->key.data, lookup->key.len);
    struct perkle_record r;
    const bool has = find_start(m, table_id, key, lookup->before, &r);
    map__partition_key(&m->scratch, table_id, TC_SLICE_EMPTY);
    const struct tc_slice table = tc_buf_slice(&m->scratch);
    if (has && tc_slice_has_prefix(r.key, table) &&
        is_within_end(end_of(ends, r.value), key, lookup->before)) {
        found->partition = r;
        return TC_OK;
    }
    /* A table's partitions cover all its keys, so a gap means that this node's map is incomplete.
     */
    if (perkle_ceiling(&m->tree, table, /* strict= */ false, PERKLE_LIVE, &r) &&
        tc_slice_has_prefix(r.key, table))
        return TC_EUNAVAILABLE;
    struct perkle_part part;
    perkle_part(&m->tree, table, &part);
    return part.count > 0 ? TC_ENOTFOUND : miss_error(m, now_ns);
}

struct map__match map__find(struct map *m, struct map__ends *ends, const Tercet__Pb__Lookup *lookup,
                            uint64_t now_ns) {
    struct map__match found = {.err = TC_OK};
    uint64_t table_id = lookup->table_id;
    const bool by_name = lookup->table != NULL && lookup->table[0] != 0;
    if (by_name) {
        found.err = find_table(m, lookup->table, now_ns, &found);
        table_id = map__varint_field(found.table, MAP__TABLE_ID);
    }
    if (!by_name && (table_id == 0 || !lookup->has_key))
        found.err = TC_EINVAL;
    if (found.err == TC_OK && lookup->has_key)
        found.err = find_partition(m, ends, table_id, lookup, now_ns, &found);
    return found;
}

struct map_found map__unpack(struct map *m, const struct map__match *match) {
    tc_buf_clear(&m->unpacked);
    if (match->partition.key.len > 0)
        perkle_append_value(&m->tree, &match->partition, &m->unpacked);
    return (struct map_found){match->err, match->table, tc_buf_slice(&m->unpacked)};
}

struct map_found map_lookup(struct map *m, const Tercet__Pb__Lookup *lookup, uint64_t now_ns) {
    struct map__ends ends = {0};
    const struct map__match match = map__find(m, &ends, lookup, now_ns);
    return map__unpack(m, &match);
}
