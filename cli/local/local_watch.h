/* --exit-with-parent. A separate process, in the daemons' session, waits for the parent. It
 * therefore works in the background too, and survives a SIGKILL of the parent's process group. */
#ifndef TC_CLI_LOCAL_LOCAL_WATCH_H
#define TC_CLI_LOCAL_LOCAL_WATCH_H

/* Wait until the process has exited. Returns false at once if `pid` is not a process id. */
bool local_watch_wait(const char *pid);

#endif
