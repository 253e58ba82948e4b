/* order: sorts a benchmark's items into the order in which a table stores them. */
#ifndef TC_BENCH_ORDER_H
#define TC_BENCH_ORDER_H

#include <stdint.h>

/* Return the numbers 0 .. count - 1 of the items whose names start at `first`. The hash space is
 * divided into 16 equal ranges, which are each sorted and then interleaved, so that a table's
 * partitions fill concurrently. The caller frees the result. Sorting needs 24 bytes per item. */
uint64_t *order_stored(uint64_t first, uint64_t count);

#endif
