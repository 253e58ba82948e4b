/* The functions that the files of the restore scenario share. */
#ifndef TC_SIM_SUITE_RESTORE_PRIVATE_H
#define TC_SIM_SUITE_RESTORE_PRIVATE_H

#include "sim/suite/scenario/ledger.h"
#include "sim/suite/scenario/restore.h"

/* ---- restore.c */
/* Return a random restore point that is at least age_ms old, or 0 if there is none yet. Half of
 * them are whole seconds. */
uint64_t suite_restore_draw(struct suite *s, uint64_t age_ms);
/* Record the state that was restored for at_ms, for the final check. */
void suite_restore_record(struct suite *s, uint64_t at_ms, const char *how,
                          const struct ledger_state *state);

/* Turn recovery off and on. All earlier restore points expire, and the scrubber trims their
 * data. */
void suite_restore_reset_pitr(struct suite *s);

/* ---- restore_api.c: repeatedly restores both tables to one point through the API, scans them
 * and deletes them, until the faults end. */
void suite_restore_api_begin(struct suite *s);
/* Wait until the current round has ended and at least one round has succeeded. */
void suite_restore_api_end(struct suite *s);

#endif
