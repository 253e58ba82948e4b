/* Finds a running cluster's archive in the reports of its daemons. */
#ifndef TC_CLI_COMMON_ARCHIVE_URL_H
#define TC_CLI_COMMON_ARCHIVE_URL_H

#include "cluster/status/status.h"

/* Return "" if the cluster has no archive, and NULL if that is unknown. */
const char *archive_find_url(const struct status *daemons);

#endif
