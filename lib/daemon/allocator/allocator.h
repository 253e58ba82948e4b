/* A daemon that links this module allocates with jemalloc, which gradually returns unused memory to
 * the system. Builds for a sanitizer or for another architecture keep their default allocator. */
#ifndef TC_DAEMON_ALLOCATOR_ALLOCATOR_H
#define TC_DAEMON_ALLOCATOR_ALLOCATOR_H

/* Call this before starting threads. */
void daemon_allocator_setup(void);

#endif
