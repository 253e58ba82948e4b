/* bank: clients transfer money between accounts in two tables with TransactWriteItems, and read
 * all accounts at once with TransactGetItems, alongside the usual workload and faults.
 *
 * Each transfer increments `moves` in both accounts, and each single write increments `touches`,
 * so the counters put the reads in order. Some clients time out early and retry a transfer with
 * its token until it succeeds or is rejected. Odd seeds split and merge partitions; even seeds
 * transfer leaderships continuously.
 *
 * Every read, and a final one, is checked:
 *   - the balances add up to zero;
 *   - each counter includes every write that was acknowledged or observed before the read began,
 *     and no write that was rejected or not yet sent. No write is lost, repeated or partial;
 *   - of any two reads, one shows an earlier or equal state of all accounts;
 *   - of two different requests with one token at most one succeeds, and one that is sent after
 *     the other's success gets IdempotentParameterMismatchException.
 */
#ifndef TC_SIM_SUITE_BANK_H
#define TC_SIM_SUITE_BANK_H

#include "sim/suite/client/client.h"

void suite_bank_begin(struct suite *s);
bool suite_bank_is_open(void); /* true once the second table is ACTIVE */
void suite_bank_check(struct suite *s);

#endif
