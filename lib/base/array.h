/* Growing arrays. `items` is a typed pointer that is NULL or came from the heap, and the caller
 * keeps the count. The macros may move the elements, leave new ones uninitialized, and evaluate
 * their arguments more than once. They abort on failure, as base/alloc.h describes. */
#ifndef TC_BASE_ARRAY_H
#define TC_BASE_ARRAY_H

#include "base/alloc.h"
#include "base/minmax.h"

/* Make room for `count` elements, with none to spare. */
#define TC_RESIZE(items, count) ((items) = tc_realloc((void *)(items), (count), sizeof *(items)))

/* Make room for at least `count` elements. The capacity `cap`, a size_t, goes from 0 to `first_cap`
 * and then doubles. If that step is too small, it becomes `count`. */
#define TC_RESERVE(items, cap, count, first_cap)                                                   \
    do {                                                                                           \
        if ((count) > (cap)) {                                                                     \
            (cap) = max_u64((count), (cap) ? 2 * (cap) : (first_cap));                             \
            TC_RESIZE(items, cap);                                                                 \
        }                                                                                          \
    } while (0)

/* Make room for one more element in an array of `count` that has no stored capacity. The array
 * doubles at each power of two, so every element must have been added in this way. */
#define TC_GROW(items, count)                                                                      \
    do {                                                                                           \
        if (((count) & ((count) - 1)) == 0)                                                        \
            TC_RESIZE(items, max_u64(2 * (count), 1));                                             \
    } while (0)

#endif
