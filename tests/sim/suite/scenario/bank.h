/* bank: clients that move money between accounts in two tables, by TransactWriteItems, and read all
 * accounts at one moment, by TransactGetItems, beside everything else that happens.
 *
 * Each transfer also counts itself at both accounts (`moves`), as single writes do (`touches`), so
 * that the counts order what was read. Some clients give a transfer up early and send it again with
 * its token, until it was done or refused. In every other seed partitions are split and merged, in
 * the others their leaders change all the time. Judged, of every read and at the end:
 *   - all money together is none;
 *   - an account has the counts that were answered before the read began, or that another read saw,
 *     and none that never began or were refused: so nothing is lost, done twice or by halves;
 *   - of two reads one shows the earlier state of all accounts;
 *   - of two different requests with one token at most one succeeds, and one that is sent after the
 *     other's success gets IdempotentParameterMismatchException.
 */
#ifndef TC_SIM_SUITE_BANK_H
#define TC_SIM_SUITE_BANK_H

#include "sim/suite/client/client.h"

void suite_bank_begin(struct suite *s);
bool suite_bank_is_open(void); /* its table is there */
void suite_bank_check(struct suite *s);

#endif
