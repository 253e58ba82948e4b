/* Prints the state of replication, for `tercet status` and `tercet region list`. */
#ifndef TC_CLI_REGION_REGION_HEALTH_PRINT_H
#define TC_CLI_REGION_REGION_HEALTH_PRINT_H

#include "cluster/status/region_health.h"

/* Print the regions and at most `tables_max` tables, starting with those that need attention. */
void region_health_print(const Tercet__Pb__ReplicatorStatus *s, size_t tables_max);
/* Write the JSON member "replication", which is null if `s` is. */
void region_health_emit(const Tercet__Pb__ReplicatorStatus *s);

#endif
