/* Local clusters that are regions of each other. The functions return false after printing an
 * error. */
#ifndef TC_CLI_LOCAL_LOCAL_REGIONS_H
#define TC_CLI_LOCAL_LOCAL_REGIONS_H

#include "local.h"

/* `all` holds one loaded cluster. Apply --regions to it and, if it is a first region, append the
 * others. With --fresh, this deletes the regions that --regions no longer lists. */
bool local_regions_open(struct local_clusters *all, const struct local_options *o, bool lock);
/* Give the region a new certificate, unless its replicator is running. */
bool local_regions_prepare(const struct layout *l);
/* Add the running regions to each other, and wait until they are connected. */
bool local_regions_introduce(const struct local_clusters *all);

#endif
