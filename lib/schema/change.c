#include "schema/change.h"

#include "base/minmax.h"
#include "core/plan/plan.h"
#include "schema/schema.h"

#include <stdio.h>

void schema_format_uuid(const uint8_t random[16], char ret_text[SCHEMA_UUID_BYTES]) {
    const uint8_t *b = random;
    (void)snprintf(ret_text, SCHEMA_UUID_BYTES,
                   "%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x", b[0],
                   b[1], b[2], b[3], b[4], b[5], (b[6] & 0x0fu) | 0x40u, b[7],
                   (b[8] & 0x3fu) | 0x80u, b[9], b[10], b[11], b[12], b[13], b[14], b[15]);
}

void schema_delete_table(Tercet__Pb__TableDescriptor *d) {
    d->status = TERCET__PB__TABLE_STATUS__TABLE_DELETING;
    if (d->n_captures > 0)
        d->schema_version++; /* the captures leave the schema */
}

static uint64_t current_units(const Tercet__Pb__TableDescriptor *d, uint64_t provisioned,
                              uint64_t per_partition) {
    bool on_demand = d->billing == TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND;
    return on_demand ? PLAN_ON_DEMAND_PARTITIONS * per_partition : provisioned;
}

uint64_t schema_warm_read(const Tercet__Pb__TableDescriptor *d) {
    return max_u64(d->warm_read_units, current_units(d, d->rcu, PLAN_RCU_PER_PARTITION));
}

uint64_t schema_warm_write(const Tercet__Pb__TableDescriptor *d) {
    return max_u64(d->warm_write_units, current_units(d, d->wcu, PLAN_WCU_PER_PARTITION));
}

void schema_raise_warm(Tercet__Pb__TableDescriptor *d, uint64_t reads, uint64_t writes) {
    bool raised = reads > schema_warm_read(d) || writes > schema_warm_write(d);
    d->warm_read_units = max_u64(schema_warm_read(d), reads);
    d->warm_write_units = max_u64(schema_warm_write(d), writes);
    uint32_t wanted = plan_partitions_for(d->warm_read_units, d->warm_write_units);
    /* Partitions that an operator has merged stay merged until the throughput is raised. */
    if (d->partitions_wanted < wanted && (raised || d->n_group_ids == 0))
        d->partitions_wanted = wanted;
}

Tercet__Pb__IndexDescriptor *schema_find_index(const Tercet__Pb__TableDescriptor *d,
                                               struct tc_slice name) {
    for (size_t i = 0; i < d->n_indexes; i++)
        if (tc_slice_eq(tc_slice_str(d->indexes[i]->name), name))
            return d->indexes[i];
    return NULL;
}

static bool is_used(const Tercet__Pb__TableDescriptor *d, uint32_t id) {
    for (size_t i = 0; i < d->n_indexes; i++)
        if (d->indexes[i]->id == id)
            return true;
    return false;
}

/* Rows store the index id in one byte. Ids are assigned round-robin, so that the rows of a deleted
 * index are long gone before its id is reused. */
uint32_t schema_take_index_id(Tercet__Pb__TableDescriptor *d) {
    uint32_t id = d->next_index_id ? d->next_index_id : 1;
    while (id > UINT8_MAX || is_used(d, id))
        id = id >= UINT8_MAX ? 1 : id + 1;
    d->next_index_id = id == UINT8_MAX ? 1 : id + 1;
    return id;
}

void schema_delete_index(Tercet__Pb__TableDescriptor *d, Tercet__Pb__IndexDescriptor *x) {
    d->schema_version += schema_has_index(d, x);
    x->status = TERCET__PB__TABLE_STATUS__TABLE_DELETING;
    x->backfilling = false;
}
