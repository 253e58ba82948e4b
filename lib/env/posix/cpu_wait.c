#include "env/posix/posix.h"

#include <inttypes.h>
#include <stdio.h>

/* The fields of Linux's schedstat are run time (ns), run queue wait time (ns) and time slices. */
uint64_t posix_cpu_wait_ns(int tid) {
    char path[64];
    uint64_t ran_ns = 0, waited_ns = 0;
    (void)snprintf(path, sizeof path, "/proc/self/task/%d/schedstat", tid);
    FILE *f = fopen(path, "re");
    if (f == NULL)
        return 0;
    if (fscanf(f, "%" SCNu64 " %" SCNu64, &ran_ns, &waited_ns) != 2)
        waited_ns = 0;
    (void)fclose(f);
    return waited_ns;
}
