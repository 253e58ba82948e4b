/* Stores the availability reports of routers and canaries in the archive, and reads them for
 * `tercet availability` (lib/telemetry/availability/archive/archive.h).
 *
 * Threads: the RPC methods only queue requests. A worker thread accesses the archive.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_AVAILABILITY_H
#define TC_SERVICES_SCRUBBER_SHELL_AVAILABILITY_H

#include "daemon/worker.h"
#include "env/posix/posix.h"
#include "objstore/objstore.h"
#include "scrubber/shell_recorder.h"

struct availability {
    struct daemon_log *log;
    const struct recorder *recorder; /* knows whether the archive belongs to this cluster */
    struct objstore *store;
    struct daemon_worker *worker; /* NULL: there is no archive */
    uint64_t closed_hour;         /* the hour in which daily totals were last written */
    bool stopping;                /* atomic */
};

/* Errors: TC_EINVAL (archive URL), TC_ENOMEM */
TC_MUST_USE tc_err availability_start(struct availability *a, const struct run_config *config,
                                      const struct recorder *recorder);
/* Stop the worker. Call this after the RPC server has stopped. A zeroed struct is allowed. */
void availability_stop(struct availability *a);
/* The two methods of tally.h; `user` is the struct availability. Without an archive, they fail with
 * TC_ENOTFOUND. */
void availability_method_report(void *user, struct rpc_call *call, struct tc_slice payload);
void availability_method_read(void *user, struct rpc_call *call, struct tc_slice payload);

#endif
