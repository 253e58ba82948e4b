/* Replaces a table's captures in a cluster restore (docs/internals/protocols/streams.md).
 *
 * Consumers may have read records from the discarded period, so a stream cannot continue. The
 * functions are pure, except that they allocate in the arena. */
#ifndef TC_RESTORE_RECOVERY_RESTORE_CAPTURES_H
#define TC_RESTORE_RECOVERY_RESTORE_CAPTURES_H

#include "base/arena.h"
#include "base/err.h"
#include "proto/table.pb-c.h"

/* Return true if the table has a capture that is not DISABLED. */
bool restore_captures_any_open(const Tercet__Pb__TableDescriptor *d);
/* Make every such capture DISABLING and `rewound`, and add an ENABLING copy of each that the table
 * wanted. The new ids are above `used_id` and all existing ones. `d` must be a shallow copy: it
 * gets a new list and schema version, and the old list is left unchanged. Errors   TC_ENOMEM */
TC_MUST_USE tc_err restore_captures_replace(Tercet__Pb__TableDescriptor *d, uint64_t used_id,
                                            struct tc_arena *arena);

#endif
