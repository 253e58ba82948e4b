/* The limit on open B-tree files. They are opened on demand, so it does not limit the number of
 * replicas. */
#include "shell.h"

#include <sys/resource.h>

enum {
    FILES_MAX = 1024,
    /* A quarter of all files; the rest are for connections, log segments and snapshots. */
    FILES_SHARE = 4,
    FILES_MIN = 16,
};

/* The soft limit exists for programs that use select(). The hard limit is what the operator grants.
 */
uint32_t shell_files_max(void) {
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) != 0)
        return FILES_MAX;
    files.rlim_cur = files.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &files) != 0)
        (void)getrlimit(RLIMIT_NOFILE, &files);
    if (files.rlim_cur == RLIM_INFINITY || files.rlim_cur / FILES_SHARE >= FILES_MAX)
        return FILES_MAX;
    uint32_t share = (uint32_t)files.rlim_cur / FILES_SHARE;
    return share > FILES_MIN ? share : FILES_MIN;
}
