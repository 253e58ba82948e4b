/* hold: two `tercet local` commands never change one cluster at once, and a cluster that runs is
 * not given another configuration under its feet. */
#ifndef TC_CLI_LOCAL_LOCAL_LOCK_H
#define TC_CLI_LOCAL_LOCAL_LOCK_H

#include "layout.h"

#include <stdbool.h>

/* Keep the cluster's folder until this process ends. Waits for whoever has it, and says so. */
bool hold_cluster(const struct layout *l);
/* How many daemons of the cluster run. */
size_t hold_running(const struct layout *l);
/* The cluster runs as `now`; if `wanted` is another one, say what runs where and what to do: true.
 * More storage nodes are no other cluster. */
bool hold_differs(const struct layout *now, const struct layout *wanted);
/* " --data DIR" for commands that are printed; empty where DIR is the default. */
const char *hold_data_option(const struct layout *l);

#endif
