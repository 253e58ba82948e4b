/* restore: what tables held at moments of the run, against what their writers know (ledger.h).
 *
 * While everything else goes on, faults, splits, merges, snapshots and trimming, moments of the
 * past are read from the archive by what restores use (restore/past), and both tables are restored
 * to one moment through the API. The rest of the moments is read at the end. Judged of each: every
 * item is as it was at that moment, transactions are whole or absent, all money together is none.
 */
#ifndef TC_SIM_SUITE_RESTORE_H
#define TC_SIM_SUITE_RESTORE_H

#include "sim/suite/suite.h"

void suite_restore_begin(struct suite *s);
bool suite_restore_is_open(void); /* both tables are there, with recovery */
/* Read what is left, and judge all. Clients rest. */
void suite_restore_check(struct suite *s);

#endif
