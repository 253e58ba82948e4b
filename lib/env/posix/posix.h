/* posix: the real file system and clocks.
 *
 * Paths are passed to the kernel unchanged, so they may be absolute or relative to the working
 * directory. TC_FS_DIRECT uses O_DIRECT where the file system supports it, and falls back to the
 * page cache elsewhere (tmpfs, some overlays). This affects speed but not durability.
 * See env/fs.h for the threading rules.
 * Each open file uses one small heap object.
 */
#ifndef TC_ENV_POSIX_H
#define TC_ENV_POSIX_H

#include "env/clock.h"
#include "env/fs.h"

struct posix_fs {
    struct tc_fs fs;
};

struct posix_clock {
    struct tc_clock clock;
};

void posix_fs_init(struct posix_fs *p);
/* CLOCK_BOOTTIME and CLOCK_REALTIME. */
void posix_clock_init(struct posix_clock *p);
/* Read CLOCK_MONOTONIC, the clock that condition variables wait on. All _ns times in daemon, rpc,
 * catalog and the router use it. It stops while the machine is suspended. */
uint64_t posix_mono_ns(void);
/* Read the wall clock directly, for timestamps in records. */
uint64_t posix_wall_ms(void);
/* Lock a directory exclusively until this process exits or is killed. The lock also excludes
 * processes in other containers on the same machine. Nothing is written to the directory.
 *   Errors   TC_EBUSY         another process holds the lock; *ret_pid is its pid, or 0 if unknown
 *            TC_EUNSUPPORTED  the file system does not support these locks
 *            TC_ENOTFOUND, TC_EIO
 */
TC_MUST_USE tc_err posix_lock(const char *dir, long *ret_pid);
/* Check whether a directory is locked, without keeping the lock. Returns TC_OK if it is free, or
 * TC_EBUSY and the holder's pid as posix_lock does. */
TC_MUST_USE tc_err posix_lock_holder(const char *dir, long *ret_pid);
/* Return the total time that a thread of this process has spent waiting for a CPU, or 0 if the
 * kernel does not report it. */
uint64_t posix_cpu_wait_ns(int tid);

#endif
