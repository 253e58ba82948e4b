/* tc_clock: the interface to the monotonic and wall clocks, real or simulated.
 *
 * Monotonic time is a uint64_t count of nanoseconds from an arbitrary origin. It never goes
 * backward, and it keeps running during suspend (CLOCK_BOOTTIME). Wall time may jump. It has its
 * own type so that the compiler rejects mixing the two.
 * Both functions may be called from any thread, but the simulated clock (env/sim) is
 * single-threaded.
 */
#ifndef TC_ENV_CLOCK_H
#define TC_ENV_CLOCK_H

#include <stdint.h>

struct tc_wall {
    uint64_t unix_ns; /* since 1970-01-01 UTC */
};

struct tc_clock {
    uint64_t (*mono_ns)(struct tc_clock *c);
    struct tc_wall (*wall)(struct tc_clock *c);
};

static inline uint64_t tc_clock_mono_ns(struct tc_clock *c) {
    return c->mono_ns(c);
}

static inline struct tc_wall tc_clock_wall(struct tc_clock *c) {
    return c->wall(c);
}

static inline uint64_t tc_wall_ms(struct tc_wall w) {
    return w.unix_ns / 1000000;
}

#endif
