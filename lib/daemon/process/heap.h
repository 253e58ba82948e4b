/* Settings of the C library's allocator. */
#ifndef TC_DAEMON_PROCESS_HEAP_H
#define TC_DAEMON_PROCESS_HEAP_H

/* Keep up to 64 MiB of freed memory in each of the allocator's arenas. Otherwise a daemon that
 * passes megabytes of log through short-lived buffers takes a page fault for each of their pages.
 * Call this before starting threads. */
void daemon_heap_reuse_large_buffers(void);

/* Return each large buffer to the system when it is freed. Otherwise glibc moves such buffers into
 * the heap, where the holes that they leave add to the peak of a long run. Call this before
 * starting threads. */
void daemon_heap_return_large_buffers(void);

/* Return the freed memory of all arenas to the system. Each thread's arena otherwise keeps the
 * size of its largest job. */
void daemon_heap_release(void);

#endif
