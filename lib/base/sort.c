#include "base/sort.h"

#include <stdlib.h>

void tc_sort(void *array, size_t count, size_t size, tc_compare_fn compare) {
    if (count > 0)
        qsort(array, count, size, compare);
}

void *tc_search(const void *key, const void *array, size_t count, size_t size,
                tc_compare_fn compare) {
    return count > 0 ? bsearch(key, array, count, size, compare) : NULL;
}
