/* Exclusive lock on a data directory. */
#ifndef TC_DAEMON_PROCESS_DIRECTORY_LOCK_H
#define TC_DAEMON_PROCESS_DIRECTORY_LOCK_H

#include "daemon/log.h"

/* Create the directory if it is missing, and lock it against other processes until this process
 * exits. If another process holds the lock, wait up to DAEMON_DIRECTORY_WAIT_MS for it to exit.
 * Failures are logged.
 * Errors: TC_EBUSY (another process holds the lock), TC_EIO, TC_ENOTFOUND, TC_EFULL. */
TC_MUST_USE tc_err daemon_directory_lock(struct daemon_log *log, const char *folder);

enum {
    DAEMON_DIRECTORY_WAIT_MS = 3000,
};

#endif
