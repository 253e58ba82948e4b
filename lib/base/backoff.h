/* Exponential backoff. The caller chooses the unit of time, and adds jitter if it needs any. */
#ifndef TC_BASE_BACKOFF_H
#define TC_BASE_BACKOFF_H

#include <stdint.h>

/* Return `first` doubled the given number of times, but at most `limit`. `first` must be positive.
 * No number of doublings causes an overflow. */
static inline uint64_t tc_backoff(uint64_t first, uint64_t doublings, uint64_t limit) {
    return doublings < 64 && first <= limit >> doublings ? first << doublings : limit;
}

#endif
