/* The state of a store's encryption at rest, for metrics and messages. Call from the owner thread
 * only. cluster/keys.h describes how the state changes. */
#ifndef TC_ENGINE_STORE_ENCRYPTION_H
#define TC_ENGINE_STORE_ENCRYPTION_H

#include "engine/store/store.h"

/* What may still be plain, or use an earlier key generation than the newest. */
struct store_outdated {
    uint64_t segments;
    uint64_t descriptors;
    uint64_t trees;
};

static inline uint64_t store_outdated_count(struct store_outdated o) {
    return o.segments + o.descriptors + o.trees;
}

struct store_encryption {
    uint32_t generation;        /* encrypts new data; 0: the store does not encrypt */
    uint32_t oldest_generation; /* in the stored ring; 0: plain data may be left */
    struct store_outdated outdated;
    uint64_t stalled_ns; /* since the rewriting last made progress; 0 if nothing is outdated */
    bool is_failing;     /* the last attempt to change the ring failed */
};

struct store_encryption store_encryption(const struct store *s);
/* Return true if the store has failed because a key is missing or wrong, and not for its disk. */
bool store_failed_for_key(const struct store *s);

#endif
