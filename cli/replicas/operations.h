/* Submit split and merge requests, and follow their progress. */
#ifndef TC_CLI_REPLICAS_OPERATIONS_H
#define TC_CLI_REPLICAS_OPERATIONS_H

#include "cluster/catalog/catalog.h"
#include "proto/system.pb-c.h"

/* Store the split or merge request in the catalog. If `wait` is set, print each step until the new
 * groups are serving and are in the catalog. Returns the exit status; errors go to standard
 * error. */
int operations_submit(struct catalog *c, const Tercet__Pb__ReshapeOrder *request, bool wait);

#endif
