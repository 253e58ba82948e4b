/* Reads and writes the system records that a bulk operation uses. */
#include "jobs/runner/bulk_private.h"

#include "base/minmax.h"

/* A router that cancels the operation also changes the record's version, so `worker` is the fence.
 */
static tc_err read_own_record(struct bulk_job *x, Tercet__Pb__BulkRecord **ret) {
    struct tc_arena arena = {0};
    struct system_record found = {0};
    tc_err err = catalog_get(&x->jobs->catalog, SYSTEM_KIND_BULK, x->record->name, &arena, &found);
    Tercet__Pb__BulkRecord *stored = err == TC_OK ? bulk_unpack(found.data) : NULL;
    tc_arena_deinit(&arena);
    if (stored == NULL || stored->worker != x->r->worker || bulk_has_ended(stored)) {
        bulk_free(stored);
        return err != TC_OK ? err : TC_ECLOSED;
    }
    x->record->version = found.version;
    *ret = stored;
    return TC_OK;
}

tc_err bulk__confirm(struct bulk_job *x) {
    Tercet__Pb__BulkRecord *stored = NULL;
    TC_TRY(read_own_record(x, &stored));
    x->r->state = stored->state;
    bulk_free(stored);
    return TC_OK;
}

static tc_err try_save(struct bulk_job *x) {
    TC_TRY(bulk__confirm(x));
    return jobs__write(x->jobs, x->record, &x->r->base);
}

tc_err bulk__save_keeping_time(struct bulk_job *x) {
    tc_err err = try_save(x);
    return err == TC_ESTALE ? try_save(x) : err; /* a router changes the record at most once */
}

tc_err bulk__save(struct bulk_job *x) {
    x->r->updated_ms = max_u64(jobs__now_ms(x->jobs), x->r->started_ms);
    return bulk__save_keeping_time(x);
}

tc_err bulk__revert(struct bulk_job *x) {
    Tercet__Pb__BulkRecord *stored = NULL;
    TC_TRY(read_own_record(x, &stored));
    bulk_free(x->r);
    x->r = x->output.record = stored;
    return TC_OK;
}

tc_err bulk__read_table(struct bulk_job *x) {
    const char *name = x->r->request->table;
    struct tc_arena arena = {0};
    struct system_record found = {0};
    tc_err err =
        catalog_get(&x->jobs->catalog, SYSTEM_KIND_TABLE, tc_slice_str(name), &arena, &found);
    /* A missing record unpacks to a descriptor without a UUID. */
    Tercet__Pb__TableDescriptor *d =
        err == TC_OK ? tercet__pb__table_descriptor__unpack(NULL, found.data.len, found.data.data)
                     : NULL;
    tc_arena_deinit(&arena);
    if (d == NULL)
        return err != TC_OK ? err : TC_ECORRUPT;
    tercet__pb__table_descriptor__free_unpacked(x->table, NULL);
    x->table = d;
    if (strcmp(d->uuid, x->r->table_uuid) == 0 &&
        d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING)
        return TC_OK;
    x->code = "TableNotFound";
    tc_buf_printf(&x->why, "The table %s was deleted during the operation", name);
    return TC_ENOTFOUND;
}
