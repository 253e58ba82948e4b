/* XXH3 chooses its instructions at compile time, so this file alone is compiled for AVX2. */
#include "base/checksum.h"
#include "base/hash_private.h"

#if defined(__x86_64__)
#define XXH_INLINE_ALL
#include <xxhash.h>

uint64_t tc_checksum__avx2(struct tc_slice bytes) {
    return XXH3_64bits(bytes.data, bytes.len);
}

struct tc_hash128 tc_hash128__avx2(struct tc_slice s, uint64_t seed) {
    XXH128_hash_t h = XXH3_128bits_withSeed(s.data, s.len, seed);
    return (struct tc_hash128){.lo = h.low64, .hi = h.high64};
}
#endif
