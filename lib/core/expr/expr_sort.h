/* Sorts an array in place without allocating memory, which qsort may do. The sort is not stable. */
#ifndef TC_CORE_EXPR_SORT_H
#define TC_CORE_EXPR_SORT_H

#include <stddef.h>

typedef bool (*expr_less)(const void *base, size_t a, size_t b);
typedef void (*expr_swap)(void *base, size_t a, size_t b);
void expr_sort(void *base, size_t count, expr_less less, expr_swap swap);

#endif
