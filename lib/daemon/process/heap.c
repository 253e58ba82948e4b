#include "daemon/process/heap.h"

#include <malloc.h>

/* The thresholds are the limits of glibc's dynamic adjustment, which setting one turns off. */
enum {
    MMAP_BYTES_MIN = 128 << 10,
    MMAP_BYTES = 32 << 20,
    TRIM_BYTES = 2 * MMAP_BYTES,
    PAD_BYTES = 16 << 20,
};

void daemon_heap_reuse_large_buffers(void) {
    /* NOLINTBEGIN(concurrency-mt-unsafe): the process has one thread */
    (void)mallopt(M_MMAP_THRESHOLD, MMAP_BYTES);
    (void)mallopt(M_TRIM_THRESHOLD, TRIM_BYTES);
    (void)mallopt(M_TOP_PAD, PAD_BYTES);
    /* NOLINTEND(concurrency-mt-unsafe) */
}

void daemon_heap_return_large_buffers(void) {
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the process has one thread */
    (void)mallopt(M_MMAP_THRESHOLD, MMAP_BYTES_MIN);
}

void daemon_heap_release(void) {
    (void)malloc_trim(0);
}
