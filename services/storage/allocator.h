/* The storage node allocates with jemalloc, which gradually returns unused memory to the system.
 * Builds for a sanitizer or for another architecture keep their default allocator. */
#ifndef TC_STORAGE_ALLOCATOR_H
#define TC_STORAGE_ALLOCATOR_H

/* Call this before starting threads. */
void allocator_setup(void);

#endif
