/* restore: checks point-in-time restores against the writers' history (ledger.h).
 *
 * During faults, splits, merges, snapshots and trimming, the scenario reads restore points from
 * the archive with the code that restores use, and also restores both tables through the API. It
 * reads the remaining points at the end. At each point, every item must have its state of that
 * time, transactions must be complete or absent, and the balances must add up to zero.
 */
#ifndef TC_SIM_SUITE_RESTORE_H
#define TC_SIM_SUITE_RESTORE_H

#include "sim/suite/suite.h"

void suite_restore_begin(struct suite *s);
bool suite_restore_is_open(void); /* true once both tables have point-in-time recovery */
/* Read the remaining restore points and check all of them. The clients must have stopped. */
void suite_restore_check(struct suite *s);

#endif
