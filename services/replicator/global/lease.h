/* The leases of a region's replicators, and the division of work among them. Instances may briefly
 * disagree about the division, which only duplicates or delays work. */
#ifndef TC_REPLICATOR_GLOBAL_LEASE_H
#define TC_REPLICATOR_GLOBAL_LEASE_H

#include "replicator/global/task.h"

/* Renew this instance's lease, and delete the expired ones. */
TC_MUST_USE tc_err global__renew_lease(struct global_task *t);
/* Return this instance's rank for a piece of work, from 0 to the number of peers. `member` selects
 * one of the table's links, and 0 selects its rounds. */
uint32_t global__rank(const struct global_service *s, const char *table, uint32_t member);

#endif
