/* Makes the other regions fill this region's replica of a global table again, after a restore or a
 * recovery that may have lost archived entries (docs/internals/protocols/global.md).
 *
 * The tombstones of the lost deletions may be gone in every region, so only a fill can remove the
 * items that came back. */
#ifndef TC_RESTORE_RECOVERY_REFILL_H
#define TC_RESTORE_RECOVERY_REFILL_H

#include "base/arena.h"
#include "base/err.h"
#include "proto/table.pb-c.h"
#include "restore/recovery/reporter.h"

/* Return true if the table is global, and is neither being deleted nor becoming regional. */
bool refill_applies_to(const Tercet__Pb__TableDescriptor *d);
/* Give such a table a new incarnation and STAGE_FILLING. Replace its captures as
 * restore_captures_replace does, but defer the new ones until the fill has finished. `d` must be a
 * shallow copy; what it pointed to is left unchanged. Errors: TC_ENOMEM */
TC_MUST_USE tc_err refill_mark(Tercet__Pb__TableDescriptor *d, uint64_t random,
                               uint64_t used_capture_id, struct tc_arena *arena);
/* Explain to the operator what happens to the table. */
void refill_report(const struct recovery_reporter *r, const char *table);

#endif
