/* The scrub thread. It starts quick and deep runs at their intervals, and serves requests for deep
 * runs in between. It also starts and stops the test restores (shell_verify.h).
 *
 * Threads: the RPC methods only queue requests, and the scrub thread does all the work. Limits:
 * RUN_REQUESTS_MAX queued requests; further ones fail with TC_EBUSY.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_RUN_H
#define TC_SERVICES_SCRUBBER_SHELL_RUN_H

#include "daemon/archive/archive.h"
#include "daemon/log.h"
#include "rpc/server.h"
#include "scrubber/options.h"
#include "scrubber/shell_board.h"

enum {
    RUN_REQUESTS_MAX = 16,
};

struct run;
struct share;

struct run_config {
    struct rpc *rpc;
    struct daemon_archive *archive;
    struct daemon_log *log;
    struct board *board;
    const struct scrubber_options *options;
    struct scrubber_metrics *metrics;
    struct share *share; /* see shell_share.h */
    const char *dir;     /* scratch directory; must exist */
    const char *node;    /* this node's name */
};

/* Errors: TC_EINVAL (archive URL), TC_EUNAVAILABLE (no thread). */
TC_MUST_USE tc_err run_start(const struct run_config *config, struct run **ret_run);
/* Signal the thread to stop, without waiting for it. NULL is a no-op. */
void run_halt(struct run *r);
/* Stop and join the thread, reject the queued requests, and free r. NULL is a no-op. */
void run_stop(struct run *r);
/* The RPC methods /tercet.Scrubber/Run, /Last and /Progress. `user` is the struct run. */
void run_method_run(void *user, struct rpc_call *call, struct tc_slice payload);
void run_method_last(void *user, struct rpc_call *call, struct tc_slice payload);
void run_method_progress(void *user, struct rpc_call *call, struct tc_slice payload);

#endif
