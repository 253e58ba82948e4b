/* recovery: queries on the restore and recovery state in a table record. The functions have no side
 * effects, except that unpacking a record allocates memory. */
#ifndef TC_SCHEMA_RECOVERY_H
#define TC_SCHEMA_RECOVERY_H

#include "base/slice.h"
#include "proto/table.pb-c.h"

/* The start of the table's point-in-time recovery window at now_ms: the time at which recovery was
 * enabled, or the start of the retention period if that is later. */
uint64_t schema_window_start_ms(const Tercet__Pb__TableDescriptor *d, uint64_t now_ms);

/* Return true if a restore or an import is still writing the table's initial data. */
bool schema_is_filling(const Tercet__Pb__TableDescriptor *d);

/* Return true if the table is being restored from this backup, which must therefore be kept.
 *   table_record   a packed TableDescriptor; the result is true if it cannot be unpacked */
bool schema_is_restoring_from(struct tc_slice table_record, struct tc_slice backup_id);

#endif
