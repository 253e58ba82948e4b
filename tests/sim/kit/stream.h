/* sim_stream: an independent random stream for each component of a simulator.
 *
 * A stream depends only on the run's seed and on the component's name and index. A change that
 * makes one component draw an extra number therefore does not shift the numbers of any other.
 */
#ifndef TC_SIM_STREAM_H
#define TC_SIM_STREAM_H

#include "base/prng.h"

/* Return the generator of one component. `index` distinguishes instances that share a name, such
 * as the disks of different nodes; pass 0 if there is only one. */
static inline struct tc_prng sim_stream(uint64_t seed, const char *name, uint64_t index) {
    /* Each input is mixed in separately, so that (seed + 1, index) and (seed, index + 1) differ. */
    struct tc_prng p = tc_prng(seed);
    for (const char *c = name; *c != '\0'; c++)
        p = tc_prng(tc_prng_u64(&p) ^ (uint8_t)*c);
    p = tc_prng(tc_prng_u64(&p)); /* ends the name */
    return tc_prng(tc_prng_u64(&p) ^ index);
}

#endif
