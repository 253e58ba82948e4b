/* rendezvous: highest-random-weight hashing, which assigns a key to one of several servers.
 *
 * Each server is scored by a hash of the pair (server, key), and the highest score wins. Adding or
 * removing a server therefore moves only that server's keys. Processes of different versions must
 * agree on the result, so neither the hash nor the tie-breaking may change.
 *
 * The functions do no I/O and allocate no memory. */
#ifndef TC_CORE_RENDEZVOUS_H
#define TC_CORE_RENDEZVOUS_H

#include "base/assert.h"
#include "base/hash.h"

enum {
    RENDEZVOUS_SERVERS_MAX = 64,
};

/* One (server, key) pair. The caller puts one of the two in `bytes` and the other in `seed`. */
struct rendezvous_pair {
    struct tc_slice bytes;
    uint64_t seed;
};

/* Return the position of the pair with the given rank: 0 is the highest score, 1 the next, and so
 * on. Of two equal scores the earlier one ranks first. `rank` must be less than `count`. */
static inline size_t rendezvous_pick(const struct rendezvous_pair *pairs, size_t count,
                                     size_t rank) {
    TC_ASSERT(rank < count && count <= RENDEZVOUS_SERVERS_MAX);
    uint64_t scores[RENDEZVOUS_SERVERS_MAX];
    for (size_t i = 0; i < count; i++)
        scores[i] = tc_hash64(pairs[i].bytes, pairs[i].seed);
    size_t best = 0;
    for (size_t taken = 0; taken <= rank; taken++) {
        best = 0;
        for (size_t i = 1; i < count; i++)
            if (scores[i] > scores[best])
                best = i;
        scores[best] = 0;
    }
    return best;
}

#endif
