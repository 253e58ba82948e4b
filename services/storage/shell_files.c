/* The limit on open B-tree files. They are opened on demand, so it does not limit the number of
 * replicas. */
#include "shell.h"

#include "base/minmax.h"
#include "daemon/process/file_limit.h"

enum {
    FILES_MAX = 1024,
    /* A quarter of all files; the rest are for connections, log segments and snapshots. */
    FILES_SHARE = 4,
    FILES_MIN = 16,
};

uint32_t shell_files_max(void) {
    uint64_t share = daemon_raise_file_limit() / FILES_SHARE;
    return (uint32_t)max_u64(FILES_MIN, min_u64(share, FILES_MAX));
}
