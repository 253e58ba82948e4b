/* The search for an index at which a recovered log can continue its archive
 * (docs/internals/protocols/recover.md#continuing-the-archive). */
#ifndef TC_ENGINE_STORE_ARCHIVE_FORK_POINT_H
#define TC_ENGINE_STORE_ARCHIVE_FORK_POINT_H

#include <stdint.h>

/* Return the index to try after `tried`. The archiver rejects an index above the point of
 * divergence, and one that it has trimmed, so the steps grow only slowly. The search descends from
 * `highest` to `shared`, which both logs are known to have, and then starts again. */
static inline uint64_t store__next_fork_point(uint64_t shared, uint64_t highest, uint64_t tried) {
    if (highest <= shared)
        return shared;
    if (tried <= shared || tried > highest)
        return highest;
    const uint64_t step = 1 + (highest - tried) / 4;
    return tried - shared > step ? tried - step : shared;
}

#endif
