#include "base/hash.h"

#include "base/hash_private.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

uint64_t tc_hash64(struct tc_slice s, uint64_t seed) {
    return XXH3_64bits_withSeed(s.data, s.len, seed);
}

struct tc_hash128 tc_hash128(struct tc_slice s, uint64_t seed) {
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx2"))
        return tc_hash128__avx2(s, seed);
#endif
    XXH128_hash_t h = XXH3_128bits_withSeed(s.data, s.len, seed);
    return (struct tc_hash128){.lo = h.low64, .hi = h.high64};
}
