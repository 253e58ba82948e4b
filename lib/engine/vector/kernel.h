/* The inner loop of a search: the dot product of a query and a code (code.h). All kernels return
 * the same result. */
#ifndef TC_ENGINE_VECTOR_KERNEL_H
#define TC_ENGINE_VECTOR_KERNEL_H

#include <stddef.h>
#include <stdint.h>

enum {
    VECTOR_KERNEL_STEP = 32,
    /* The greatest magnitudes of the elements. With these, no sum overflows. */
    VECTOR_CODE_MAX = 127,
    VECTOR_QUERY_MAX = 4095,
};

/* `count` is a multiple of VECTOR_KERNEL_STEP. The kernel prefetches the code at `upcoming`. */
typedef int32_t vector_kernel(const int16_t *query, const int8_t *code, size_t count,
                              const int8_t *upcoming);

vector_kernel vector_kernel_portable;
/* Return the fastest kernel that this processor supports. */
vector_kernel *vector_kernel_best(void);

#endif
