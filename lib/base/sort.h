/* qsort and bsearch for arrays that may be empty. The C library forbids a null array even if the
 * count is 0, and an empty tc_buf or a zeroed struct has one. */
#ifndef TC_BASE_SORT_H
#define TC_BASE_SORT_H

#include <stddef.h>

typedef int (*tc_compare_fn)(const void *a, const void *b);

/* Sort the array. The order of equal elements is unspecified. */
void tc_sort(void *array, size_t count, size_t size, tc_compare_fn compare);

/* Return an element of the sorted array that equals `key`, or NULL. `compare` gets the key as its
 * first argument. */
void *tc_search(const void *key, const void *array, size_t count, size_t size,
                tc_compare_fn compare);

#endif
