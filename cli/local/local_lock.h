/* Keeps two `tercet local` commands from changing one cluster concurrently, and keeps a running
 * cluster from being reconfigured. */
#ifndef TC_CLI_LOCAL_LOCAL_LOCK_H
#define TC_CLI_LOCAL_LOCAL_LOCK_H

#include "layout.h"

/* Lock the cluster's directory until this process exits. If another process holds the lock,
 * print a message and wait. Fail at once if that process runs the cluster in the foreground. */
bool local_lock_cluster(const struct layout *l);
/* Like local_lock_cluster, but stop a foreground process instead of failing. */
bool local_lock_to_stop(const struct layout *l);
/* Record that this process, which holds the lock, runs the cluster in the foreground. */
bool local_mark_foreground(const struct layout *l);
/* Return the number of the cluster's daemons that are running. */
size_t local_count_running(const struct layout *l);
/* `now` is the layout of the running cluster. If `wanted` differs from it, print an error and
 * return true. Additional storage nodes do not count as a difference. */
bool local_reject_changes(const struct layout *now, const struct layout *wanted);
/* Return " --data DIR" for use in a printed command, or "" if DIR is the default. */
const char *local_data_option(const struct layout *l);

#endif
