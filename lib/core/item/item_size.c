/* Computes sizes as DynamoDB does for the 400 KB limit and for capacity units. */
#include "core/item/item_private.h"
#include "core/number/number.h"

enum {
    CONTAINER_BYTES = 3,         /* overhead of a list or map, even an empty one */
    CONTAINER_ELEMENT_BYTES = 1, /* overhead of each list or map element */
    CACHE_LINE_BYTES = 64,
    PREFETCH_BYTES_MAX = 2048,
};

static uint64_t container_size(enum item_type type, struct tc_slice body);

static inline uint64_t value_size(enum item_type type, struct tc_slice body) {
    if (type == ITEM_S || type == ITEM_B)
        return body.len;
    if (type == ITEM_N)
        return number_size_bytes(body);
    return type == ITEM_NULL || type == ITEM_BOOL ? 1 : container_size(type, body);
}

/* Return the size of the names and values from the cursor to its end. Every row that is read is
 * measured, so this does not build a view of each value, as item_next would. */
static inline __attribute__((always_inline)) uint64_t elements_size(struct item_cursor c,
                                                                    bool are_named) {
    uint64_t size = 0;
    while (c.at < c.end) {
        if (are_named)
            size += item__lenbytes(&c).len;
        const enum item_type type = (enum item_type)item__bytes(&c, 1).data[0];
        if (type == ITEM_NULL || type == ITEM_BOOL)
            size += value_size(type, item__bytes(&c, type == ITEM_BOOL));
        else
            size += value_size(type, item__lenbytes(&c));
    }
    return size;
}

/* Recursion is bounded by ITEM_DEPTH_MAX, which item_check guarantees. */
static uint64_t container_size(enum item_type type, struct tc_slice body) {
    struct item_cursor c = item_cursor(body);
    const uint64_t overhead = CONTAINER_BYTES + item__varint(&c) * CONTAINER_ELEMENT_BYTES;
    if (type == ITEM_M)
        return overhead + elements_size(c, /* are_named= */ true);
    if (type == ITEM_L)
        return overhead + elements_size(c, /* are_named= */ false);
    TC_ASSERT(type >= ITEM_SS && type <= ITEM_BS);
    uint64_t size = 0;
    while (c.at < c.end)
        size += value_size(type == ITEM_NS ? ITEM_N : ITEM_B, item__lenbytes(&c));
    return size;
}

uint64_t item_value_size_bytes(struct item_value v) {
    return value_size(v.type, v.body);
}

/* This is often the first access to a stored item. Each length leads to the next, so without the
 * prefetch the cache misses would happen one after another. */
uint64_t item_size_bytes(struct tc_slice item) {
    for (size_t at = 0; at < item.len && at < PREFETCH_BYTES_MAX; at += CACHE_LINE_BYTES)
        __builtin_prefetch(item.data + at);
    struct item_cursor c = item_cursor(item);
    (void)item__varint(&c);
    return elements_size(c, /* are_named= */ true);
}
