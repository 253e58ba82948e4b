/* Periodic work that is due at multiples of its period, on a clock that a machine's processes
 * share, wakes them together. That costs less than waking each on its own schedule. */
#ifndef TC_BASE_PERIOD_H
#define TC_BASE_PERIOD_H

#include <stdint.h>

/* Return the first multiple of the period that is later than now_ns. */
static inline uint64_t period_next_ns(uint64_t now_ns, uint64_t period_ms) {
    uint64_t period_ns = period_ms * 1000000U;
    return (now_ns / period_ns + 1) * period_ns;
}

#endif
