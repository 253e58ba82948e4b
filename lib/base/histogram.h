/* The buckets of a logarithmic histogram. Histograms are merged by adding their buckets.
 *
 * There are four buckets per power of two: the top bit selects the power, and the next two bits
 * select the quarter. The values 0 to 3 have one bucket each. */
#ifndef TC_BASE_HISTOGRAM_H
#define TC_BASE_HISTOGRAM_H

#include <stddef.h>
#include <stdint.h>

/* The last bucket also holds all larger values. */
static inline size_t tc_histogram_bucket(uint64_t value, size_t bucket_count) {
    if (value < 4)
        return (size_t)value;
    unsigned top = 63 - (unsigned)__builtin_clzll(value);
    size_t bucket = (size_t)(top - 1) * 4 + (value >> (top - 2) & 3);
    return bucket < bucket_count ? bucket : bucket_count - 1;
}

/* Return the smallest value above the bucket. */
static inline uint64_t tc_histogram_end(size_t bucket) {
    if (bucket < 4)
        return bucket + 1;
    unsigned top = (unsigned)(bucket / 4) + 1;
    return (UINT64_C(1) << top) + ((uint64_t)(bucket % 4 + 1) << (top - 2));
}

#endif
