/* The parts of `tercet status` that belong to the command line. The checks are in
 * lib/cluster/status. */
#ifndef TC_CLI_STATUS_STATUS_H
#define TC_CLI_STATUS_STATUS_H

#include "cluster/status/summary.h"

struct cluster;

/* Collect the reports; blocks for a few seconds at most. Returns false after printing an error
 * if the list of daemons is unusable. */
bool status_gather(const struct cluster *c, struct status *ret_status);
void status_print(struct status *s, bool json);

#endif
