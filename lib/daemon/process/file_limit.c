#include "daemon/process/file_limit.h"

#include <sys/resource.h>

/* The soft limit exists for programs that use select(). The hard limit is what the operator grants.
 */
uint64_t daemon_raise_file_limit(void) {
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) != 0)
        return UINT64_MAX;
    const struct rlimit raised = {files.rlim_max, files.rlim_max};
    return setrlimit(RLIMIT_NOFILE, &raised) == 0 ? raised.rlim_cur : files.rlim_cur;
}
