/* capacity: converts sizes to DynamoDB's capacity units.
 *
 * A write costs one unit per KB and a strongly consistent read one unit per 4 KB, rounded up. An
 * eventually consistent read costs half as much. Sizes are computed by item_size_bytes.
 */
#ifndef TC_CORE_CAPACITY_H
#define TC_CORE_CAPACITY_H

#include <stdint.h>

enum {
    CAPACITY_READ_BYTES = 4096,
    CAPACITY_WRITE_BYTES = 1024,
    CAPACITY_UNIT_MU = 1000, /* milli-units */
};

/* Round up to whole units. Even zero bytes cost one unit. */
static inline uint64_t capacity_units(uint64_t bytes, uint64_t unit_bytes) {
    uint64_t units = (bytes + unit_bytes - 1) / unit_bytes;
    return units > 0 ? units : 1;
}

#endif
