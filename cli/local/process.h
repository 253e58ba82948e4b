/* Start, find and stop the daemons of a local cluster.
 *
 * DIR/run/NODE.pid holds a daemon's pid. The daemon counts as running only if the command line of
 * that process names this cluster's data directory. An unrelated process that reuses the pid is
 * therefore never mistaken for the daemon or signaled. */
#ifndef TC_CLI_LOCAL_PROCESS_H
#define TC_CLI_LOCAL_PROCESS_H

#include "layout.h"

#include <sys/types.h>

/* Return the daemon's pid, or 0 if it is not running. */
pid_t process_find(const struct layout *l, const struct layout_daemon *d);
/* Return true if the daemon was killed or is exiting, but still exists. */
bool process_is_ending(const struct layout *l, const struct layout_daemon *d);
/* Run `fn` in a child process with a new session, detached from this terminal, and return its
 * result. The daemons that `fn` starts share the session and run under SCHED_BATCH. */
int process_run_in_session(int (*fn)(void *user), void *user);
/* Like fork, but the child is killed when the calling thread ends. A failure is printed. */
pid_t process_fork_dependent(void);
/* Start a daemon in the background, appending its output to DIR/log/NODE.log. Afterwards,
 * process_find finds it unless it has exited. Call this only from the function given to
 * process_run_in_session. */
TC_MUST_USE tc_err process_start(const struct layout *l, const struct layout_daemon *d);
/* Return true if the daemon is running with the arguments that the current layout gives it. */
bool process_is_current(const struct layout *l, const struct layout_daemon *d);
/* Send a signal. Returns TC_ENOTFOUND if the daemon is not running. */
TC_MUST_USE tc_err process_signal(const struct layout *l, const struct layout_daemon *d, int sig);
/* Wait until the daemon has exited. Returns TC_ETIMEOUT after timeout_ms. */
TC_MUST_USE tc_err process_wait_gone(const struct layout *l, const struct layout_daemon *d,
                                     uint64_t timeout_ms);

/* Return true if a GET of `path` on 127.0.0.1:port returns 200 within a second. */
bool process_http_ok(uint16_t port, const char *path);
/* Like process_http_ok, but also store the NUL-terminated response in `body`. */
bool process_http_get(uint16_t port, const char *path, struct tc_buf *body);
/* Find the directory that holds the running daemon's executable. Returns TC_ENOTFOUND if the daemon
 * is not running or its executable was deleted. */
TC_MUST_USE tc_err process_bin(const struct layout *l, const struct layout_daemon *d,
                               char ret_bin[LAYOUT_PATH_BYTES_MAX]);
/* Query /readyz on an admin port, and return true if the daemon is ready. ret_reason receives
 * "ready" or the reason why it is not. */
enum {
    PROCESS_REASON_BYTES = 300,
};
bool process_ready(uint16_t port, char ret_reason[PROCESS_REASON_BYTES]);
/* Return a socket that is connected to 127.0.0.1:port, or -1. */
int process_connect(uint16_t port);
/* True if something listens on the port. */
bool process_port_taken(uint16_t port);

#endif
