/* jobs: what records of the system tables ask of the archive: tables are restored, backups become
 * available, tables are exported and imported (proto/recovery.proto, TableSource in table.proto).
 *
 * Threads: one of its own does one job after the other. Several scrubbers may run: a lease says
 * which one works, and every record is written on the condition that nobody changed it. A job that
 * was cut short is begun anew; its first half is written again, as the same items.
 */
#ifndef TC_SERVICES_BACKUP_JOBS_H
#define TC_SERVICES_BACKUP_JOBS_H

#include "daemon/log.h"
#include "rpc/rpc.h"
#include "scrubber/options.h"
#include "scrubber/shell_board.h"

struct jobs;

struct jobs_config {
    struct rpc *rpc;
    struct daemon_log *log;
    const struct scrubber_options *options;
    struct board *board; /* to show the job under way */
    const char *dir;     /* for scratch files, in a folder of their own; exists */
    const char *node;    /* its name */
};

/* Errors: TC_EINVAL (archive URL), TC_EIO (folder), TC_EUNAVAILABLE (no thread) */
TC_MUST_USE tc_err jobs_start(const struct jobs_config *config, struct jobs **ret_jobs);
/* Its thread is to end, soon; jobs_stop waits for that. NULL is a no-op for both. */
void jobs_halt(struct jobs *j);
void jobs_stop(struct jobs *j);

#endif
