/* process: start, find and end the daemons of a local cluster.
 *
 * A daemon is known by DIR/run/NODE.pid and counts as running only if that process's command line
 * names this cluster's data folder, so that a recycled pid is never mistaken for it or signalled.
 */
#ifndef TC_CLI_LOCAL_PROCESS_H
#define TC_CLI_LOCAL_PROCESS_H

#include "layout.h"

#include <sys/types.h>

/* 0: not running. */
pid_t process_find(const struct layout *l, const struct layout_daemon *d);
/* It was killed, or ends by itself, and is not gone yet. */
bool process_is_ending(const struct layout *l, const struct layout_daemon *d);
/* Run fn in a child process that has a session of its own, apart from this terminal, and return
 * what it returned. The daemons that it starts share the session. Linux may divide processors among
 * sessions (sched(7), "The autogroup feature"): then this one gets as much as so many would get.
 * Where that is not permitted fn is not run: PROCESS_DENIED. The daemons run under SCHED_BATCH. */
enum {
    PROCESS_DENIED = 77,
};
int process_apart(int (*fn)(void *user), void *user, size_t sessions);
/* Start in the background, output appended to DIR/log/NODE.log. Only within process_apart. */
TC_MUST_USE tc_err process_start(const struct layout *l, const struct layout_daemon *d);
/* True if it runs with the arguments that the layout gives it now (false: not running, or started
 * when the cluster was another). */
bool process_is_current(const struct layout *l, const struct layout_daemon *d);
/* Send sig; TC_ENOTFOUND: not running. */
TC_MUST_USE tc_err process_signal(const struct layout *l, const struct layout_daemon *d, int sig);
/* Wait until it is gone. TC_ETIMEOUT after timeout_ms. */
TC_MUST_USE tc_err process_wait_gone(const struct layout *l, const struct layout_daemon *d,
                                     uint64_t timeout_ms);

/* True if GET path on 127.0.0.1:port answers 200 within a second. */
bool process_http_ok(uint16_t port, const char *path);
/* The same; what it answers, NUL-terminated, replaces body. */
bool process_http_get(uint16_t port, const char *path, struct tc_buf *body);
/* The folder of the program that the daemon runs. TC_ENOTFOUND: it does not run, or the program is
 * no longer there. */
TC_MUST_USE tc_err process_bin(const struct layout *l, const struct layout_daemon *d,
                               char ret_bin[LAYOUT_PATH_BYTES_MAX]);
/* /readyz of the daemon whose admin endpoint is there: whether it is ready, and what it says,
 * "ready" or why not. */
enum {
    PROCESS_SAYS_BYTES = 300,
};
bool process_ready(uint16_t port, char ret_says[PROCESS_SAYS_BYTES]);
/* True if something listens on the port. */
bool process_port_taken(uint16_t port);
void process_sleep_ms(uint64_t ms);
uint64_t process_now_ms(void);

#endif
