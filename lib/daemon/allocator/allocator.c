#include "daemon/allocator/allocator.h"

#ifdef TC_JEMALLOC
#include <jemalloc/jemalloc.h>
#include <stdint.h>

/* A background thread returns memory, even while the daemon is idle. Without the last setting,
 * 8 MiB of adjacent free memory are returned at once, only to be faulted in again. */
const char *malloc_conf = "background_thread:true,max_background_threads:1,oversize_threshold:0";
#endif

void daemon_allocator_setup(void) {
#ifdef TC_JEMALLOC
    size_t never = SIZE_MAX; /* jemalloc 5.3 creates its first arena with the default threshold */
    (void)mallctl("arena.0.oversize_threshold", NULL, NULL, &never, sizeof never);
#endif
}
