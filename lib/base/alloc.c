#include "base/alloc.h"

#include "base/assert.h"

#include <stdckdint.h>
#include <string.h>

static void *checked(void *allocation) {
    TC_ASSERT(allocation != NULL);
    return allocation;
}

void *tc_malloc(size_t size) {
    return checked(malloc(size ? size : 1));
}

void *tc_calloc(size_t count, size_t size) {
    return checked(count && size ? calloc(count, size) : malloc(1));
}

void *tc_realloc(void *old, size_t count, size_t size) {
    size_t bytes;
    const bool overflows = ckd_mul(&bytes, count, size);
    TC_ASSERT(!overflows);
    return checked(realloc(old, bytes ? bytes : 1));
}

char *tc_strdup(const char *text) {
    return tc_strndup(text, strlen(text));
}

char *tc_strndup(const char *text, size_t len_max) {
    const char *end = memchr(text, '\0', len_max);
    const size_t len = end ? (size_t)(end - text) : len_max;
    return memcpy(tc_calloc(len + 1, 1), text, len);
}
