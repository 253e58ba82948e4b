/* Capacity accounting for reads and writes of secondary indexes. */
#include "router/exec/indexes/exec_index.h"
#include "router/exec/indexes/exec_table_index.h"

static struct api_consumed with_index(struct exec_op *op, unsigned detail,
                                      const struct exec_index *x, uint64_t mu, uint64_t table_mu) {
    struct api_consumed consumed = exec__consumed(op, detail, mu + table_mu);
    if (detail != API_CAPACITY_INDEXES)
        return consumed;
    struct api_index_consumed *part = tc_arena_calloc(op->req->arena, 1, sizeof *part);
    TC_ASSERT(part != NULL);
    *part = (struct api_index_consumed){
        .name = x->def->name, .kind = exec__index_kind(x->descriptor), .units_mu = mu};
    consumed.indexes = part;
    consumed.index_count = 1;
    return consumed;
}

struct api_consumed exec__index_consumed(struct exec_op *op, const struct exec_index *x,
                                         const struct api_read_page *in, uint64_t mu,
                                         uint64_t fetch_units) {
    const Tercet__Pb__TableDescriptor *d = op->table->descriptor;
    bool consistent = in->consistent_read == API_TRUE;
    uint64_t fetch_mu = fetch_units * (consistent ? CAPACITY_UNIT_MU : CAPACITY_UNIT_MU / 2);
    exec__charge(op->exec, d, x->descriptor, /* write= */ false, mu + fetch_mu);
    return with_index(op, in->return_capacity, x, mu, fetch_mu);
}

const Tercet__Pb__IndexDescriptor *exec__throttled_index(struct exec *e,
                                                         const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_indexes; i++) {
        const Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        if (schema_is_gsi(x) && x->table_id != 0 && !exec__admit(e, d, x, /* write= */ true))
            return x;
    }
    return NULL;
}

static size_t position_of(const Tercet__Pb__TableDescriptor *d, uint32_t id) {
    for (size_t i = 0; i < d->n_indexes && i < INDEX_DEFS_MAX; i++)
        if (d->indexes[i]->id == id)
            return i;
    return INDEX_DEFS_MAX; /* storage knows an index that the cached record does not have yet */
}

void exec__indexes_charge(struct exec *e, const Tercet__Pb__TableDescriptor *d,
                          Tercet__Pb__IndexUnits *const *units, size_t count,
                          uint64_t index_costs[INDEX_DEFS_MAX]) {
    for (size_t i = 0; i < count; i++) {
        size_t at = position_of(d, units[i]->id);
        uint64_t mu = (uint64_t)units[i]->units * CAPACITY_UNIT_MU;
        if (at == INDEX_DEFS_MAX)
            continue;
        if (d->indexes[at]->vector) {
            index_costs[at] += units[i]->units;
        } else {
            exec__charge(e, d, d->indexes[at], /* write= */ true, mu);
            index_costs[at] += mu;
        }
    }
}

struct api_consumed exec__indexes_consumed(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                           unsigned detail, uint64_t table_mu,
                                           const uint64_t index_costs[INDEX_DEFS_MAX]) {
    struct api_consumed c = {
        .detail = detail, .table_name = tc_slice_str(d->name), .units_mu = table_mu};
    struct api_index_consumed *parts =
        tc_arena_calloc(op->req->arena, INDEX_DEFS_MAX, sizeof *parts);
    TC_ASSERT(parts != NULL);
    for (size_t i = 0; i < d->n_indexes && i < INDEX_DEFS_MAX; i++) {
        if (index_costs[i] == 0)
            continue;
        const Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        struct api_index_consumed *part = &parts[c.index_count++];
        part->name = tc_slice_str(x->name);
        part->kind = exec__index_kind(x);
        if (x->vector)
            part->vector_bytes = index_costs[i];
        else
            part->units_mu = index_costs[i];
        c.units_mu += part->units_mu;
    }
    c.indexes = parts;
    return c;
}

bool exec__has_local_index(const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_indexes; i++)
        if (!d->indexes[i]->global)
            return true;
    return false;
}

struct api_collection exec__collection(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                       struct tc_slice item, uint64_t bytes) {
    struct api_collection c = {.bytes = bytes};
    struct item_value v;
    struct item_builder b = {0};
    struct tc_buf key = {0};
    struct tc_slice name = proto_slice(d->keys[0]->name);
    if (item_get(item, name, &v))
        item_builder_add(&b, name, v.encoded);
    tc_err err = item_builder_finish(&b, &key);
    TC_ASSERT(err == TC_OK);
    uint8_t *copy = tc_arena_alloc(op->req->arena, key.len);
    TC_ASSERT(copy != NULL);
    memcpy(copy, key.data, key.len);
    c.key = tc_slice(copy, key.len);
    tc_buf_deinit(&key);
    item_builder_deinit(&b);
    return c;
}
