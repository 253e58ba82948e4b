#include "schema/recovery.h"

#define DAY_MS UINT64_C(86400000)

uint64_t schema_window_start_ms(const Tercet__Pb__TableDescriptor *d, uint64_t now_ms) {
    uint64_t period_ms = d->recovery_days * DAY_MS;
    uint64_t oldest_ms = now_ms > period_ms ? now_ms - period_ms : 0;
    return oldest_ms > d->recovery_since_ms ? oldest_ms : d->recovery_since_ms;
}

bool schema_is_filling(const Tercet__Pb__TableDescriptor *d) {
    return d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING && d->source != NULL &&
           d->source->state == TERCET__PB__SOURCE_STATE__SOURCE_FILLING;
}

bool schema_is_restoring_from(struct tc_slice table_record, struct tc_slice backup_id) {
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, table_record.len, table_record.data);
    if (d == NULL)
        return true;
    bool restoring = schema_is_filling(d) &&
                     d->source->kind == TERCET__PB__SOURCE_KIND__SOURCE_BACKUP &&
                     tc_slice_eq(tc_slice_str(d->source->record), backup_id);
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    return restoring;
}
