/* crashes: how often the earlier processes of this service ended unexpectedly.
 *
 * Each process appends its start time to a file, and removes that line when it ends in an orderly
 * way. The file is in $RUNTIME_DIRECTORY, which systemd keeps while it restarts a service. Without
 * that variable, nothing is recorded.
 */
#ifndef TC_DAEMON_CRASHES_H
#define TC_DAEMON_CRASHES_H

void daemon_crashes_begin(void);
void daemon_crashes_end(void);
/* Return how many earlier processes started within the last 30 minutes and crashed. Thread-safe. */
unsigned daemon_crashes_recent(void);

#endif
