/* Allocation that aborts the process when memory runs out or a size overflows. The result is never
 * NULL, even for zero bytes. Release it with free(), which this header also declares. Check a size
 * that comes from outside input against a limit first. */
#ifndef TC_BASE_ALLOC_H
#define TC_BASE_ALLOC_H

#include <stdlib.h>

void *tc_malloc(size_t size) __attribute__((returns_nonnull));
void *tc_calloc(size_t count, size_t size) __attribute__((returns_nonnull));
void *tc_realloc(void *old, size_t count, size_t size) __attribute__((returns_nonnull));
char *tc_strdup(const char *text) __attribute__((returns_nonnull));
char *tc_strndup(const char *text, size_t len_max) __attribute__((returns_nonnull));

#endif
