/* The catalog's record of a transaction check that a recovery has made necessary, and that has not
 * passed yet (docs/internals/protocols/recover.md#torn-transactions).
 *
 * The record has the kind "recovery" and the name "transactions". Its data is since_ms as a u64.
 * It is written from format level 4. Calls block. Those with a reporter wait for an election of the
 * system group, and return false after reporting an error. */
#ifndef TC_RESTORE_RECOVERY_RECOVER_PENDING_H
#define TC_RESTORE_RECOVERY_RECOVER_PENDING_H

#include "cluster/admin/cluster.h"
#include "restore/recovery/reporter.h"

struct recover_pending {
    uint64_t version;  /* 0: no check is pending */
    uint64_t since_ms; /* no earlier write was lost */
};

/* Return true if the catalog responds, and has the record. */
bool recover_pending_exists(struct cluster *c);
bool recover_pending_read(struct cluster *c, const struct recovery_reporter *reporter,
                          struct recover_pending *ret_pending);
/* Record a loss of writes after since_ms. An earlier time that is already recorded is kept. */
bool recover_pending_add(struct cluster *c, const struct recovery_reporter *reporter,
                         uint64_t since_ms);
/* Delete the record. This fails if another recovery has changed it since it was read. */
bool recover_pending_clear(struct cluster *c, const struct recovery_reporter *reporter,
                           struct recover_pending pending);

#endif
