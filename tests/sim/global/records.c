/* A region's system records, and what its other daemons do with the table's record. */
#include "sim/global/world.h"

static int compare(const struct system_record *a, const struct system_record *b) {
    const int order = tc_slice_cmp(a->kind, b->kind);
    return order != 0 ? order : tc_slice_cmp(a->name, b->name);
}

static bool find(const struct records *all, const struct system_record *record, size_t *ret_at) {
    size_t at = 0;
    while (at < all->count && compare(&all->at[at], record) < 0)
        at++;
    *ret_at = at;
    return at < all->count && compare(&all->at[at], record) == 0;
}

struct system_record records_get(const struct region *r, const char *kind, const char *name) {
    const struct system_record none = {.kind = tc_slice_str(kind), .name = tc_slice_str(name)};
    size_t at;
    return find(&r->now.records, &none, &at) ? r->now.records.at[at] : none;
}

Tercet__Pb__TableDescriptor *table_copy(const struct region *r) {
    const struct system_record record = records_get(r, SYSTEM_KIND_TABLE, TABLE_NAME);
    if (record.version == 0)
        return NULL;
    return proto_arena_unpack(&world.arena, &tercet__pb__table_descriptor__descriptor, record.data);
}

static void note_table(struct region *r) {
    const Tercet__Pb__TableDescriptor *d = table_copy(r);
    const Tercet__Pb__GlobalState *old = state_of(r), *next = d != NULL ? d->global : NULL;
    check_transition(r, next);
    r->table = d;
    if (old == NULL || next == NULL || old->config->number != next->config->number ||
        old->stage != next->stage || old->accepts_epoch != next->accepts_epoch ||
        old->n_removed != next->n_removed)
        fault_aim(r);
}

tc_err records_put(struct region *r, struct system_record record, uint64_t expected) {
    struct records *all = &r->now.records;
    size_t at;
    const bool exists = find(all, &record, &at);
    if (expected != (exists ? all->at[at].version : 0))
        return TC_ESTALE;
    if (exists)
        memmove(&all->at[at], &all->at[at + 1], (--all->count - at) * sizeof record);
    if (record.version != 0) {
        TC_ASSERT(all->count + 1 < RECORDS_MAX);
        memmove(&all->at[at + 1], &all->at[at], (all->count++ - at) * sizeof record);
        all->at[at] = (struct system_record){
            tc_arena_dup(&world.arena, record.kind), tc_arena_dup(&world.arena, record.name),
            record.version, tc_arena_dup(&world.arena, record.data)};
    }
    all->index++;
    if (tc_slice_eq(record.kind, TC_SLICE_LIT(SYSTEM_KIND_TABLE)))
        note_table(r);
    trace_record(r, &record);
    return TC_OK;
}

const Tercet__Pb__GlobalProgress *records_progress(const struct region *r) {
    return proto_arena_unpack(&world.arena, &tercet__pb__global_progress__descriptor,
                              records_get(r, SYSTEM_KIND_GLOBAL, TABLE_NAME).data);
}

void records_archive(struct region *r) {
    if (r->archived_records.index != r->now.records.index)
        r->archived_records = r->now.records;
    r->records_hurry = false;
}

void records_rewind(struct region *r, const struct records *to) {
    world.disasters++;
    r->records_generation++;
    r->lost_floor_ns = max_u64(r->lost_floor_ns, records_progress(r)->floor_ns);
    r->now.records = *to;
    r->archived_records = r->now.records;
    r->table = table_copy(r);
    trace_record(r, &(struct system_record){.kind = TC_SLICE_LIT(SYSTEM_KIND_TABLE)});
}

void table_save(struct region *r, Tercet__Pb__TableDescriptor *d) {
    struct system_record record = records_get(r, SYSTEM_KIND_TABLE, TABLE_NAME);
    const uint64_t expected = record.version;
    record.version = d != NULL ? ++d->version : 0;
    record.data = d != NULL ? proto_arena_pack(&world.arena, &d->base) : TC_SLICE_EMPTY;
    const tc_err err = records_put(r, record, expected);
    TC_ASSERT(err == TC_OK);
}

static bool enables_stream(const Tercet__Pb__TableDescriptor *d) {
    return d->n_captures > 0 &&
           d->captures[0]->state == TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLING;
}

/* The records are archived when groups are created or deleted, so no recovery separates the two. */
void table_administer(struct region *r) {
    static uint64_t group_ids[REPLICATORS_MAX]; /* their number limits the parts of a link */
    if (r->table == NULL || (r->table->status == TABLE_STATUS(ACTIVE) && !enables_stream(r->table)))
        return;
    Tercet__Pb__TableDescriptor *d = table_copy(r);
    const uint64_t old_id = r->now.table_id;
    TC_ASSERT(d != NULL);
    if (d->status == TABLE_STATUS(CREATING)) {
        d->table_id = world.next_id++;
        d->group_ids = group_ids;
        d->n_group_ids = REPLICATORS_MAX;
        groups_create(r, d->table_id);
    }
    if (enables_stream(d))
        d->captures[0]->state = TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLED;
    if (d->status == TABLE_STATUS(DELETING)) {
        table_save(r, NULL);
        groups_delete(r);
    } else {
        d->status = TABLE_STATUS(ACTIVE);
        table_save(r, d);
    }
    if (r->now.table_id != old_id)
        records_archive(r);
}
