/* The parts of `tercet status` that belong to the command line. The checks are in
 * lib/cluster/status. */
#ifndef TC_CLI_STATUS_STATUS_H
#define TC_CLI_STATUS_STATUS_H

#include "cluster/status/summary.h"

struct cluster;

/* Collect the reports; blocks for a few seconds at most. Returns false after printing an error
 * if the list of daemons is unusable. */
bool status_gather(const struct cluster *c, struct status *ret_status);
/* Return an address for each daemon, or NULL if it sent no report. The list is in s->arena. */
const char **status_responding(struct status *s);
void status_print(struct status *s, bool json);

#endif
