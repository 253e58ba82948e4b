/* restore, private: what its files share. */
#ifndef TC_SIM_SUITE_RESTORE_PRIVATE_H
#define TC_SIM_SUITE_RESTORE_PRIVATE_H

#include "sim/suite/scenario/ledger.h"
#include "sim/suite/scenario/restore.h"

/* ---- restore.c */
/* Some moment since recovery is on, at least age_ms ago; every other one is a whole second. 0:
 * there is none yet. */
uint64_t suite_restore_draw(struct suite *s, uint64_t age_ms);
/* That is what the tables are said to have held then. */
void suite_restore_record(struct suite *s, uint64_t at_ms, const char *how,
                          const struct ledger_state *state);

/* Moments until now can be had no more, and those from now on can: what was kept for the others is
 * trimmed. */
void suite_restore_reset_pitr(struct suite *s);

/* ---- restore_api.c: both tables are restored to one moment through the API, scanned, and deleted;
 * again and again until all is calm. */
void suite_restore_api_begin(struct suite *s);
/* Have the last round end, or one be made if there was none. */
void suite_restore_api_end(struct suite *s);

#endif
