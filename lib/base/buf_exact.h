/* Growth of a tc_buf whose final size is about known. */
#ifndef TC_BASE_BUF_EXACT_H
#define TC_BASE_BUF_EXACT_H

#include "base/array.h"
#include "base/buf.h"

/* Like tc_buf_reserve, but the capacity is not rounded up. Repeated calls take quadratic time. */
static inline void tc_buf_reserve_exact(struct tc_buf *b, size_t extra) {
    if (b->cap - b->len >= extra)
        return;
    b->cap = b->len + extra;
    TC_RESIZE(b->data, b->cap);
}

#endif
