/* Monotonic time and sleeping, in milliseconds. The functions are inline so that they follow a
 * simulator's replacements of posix_mono_ns and nanosleep. */
#ifndef TC_ENV_POSIX_MILLIS_H
#define TC_ENV_POSIX_MILLIS_H

#include "env/posix/posix.h"

#include <time.h>

static inline uint64_t posix_mono_ms(void) {
    return posix_mono_ns() / 1000000;
}

/* A signal ends the sleep early. */
static inline void posix_sleep_ms(uint64_t ms) {
    struct timespec t = {.tv_sec = (time_t)(ms / 1000), .tv_nsec = (long)(ms % 1000) * 1000000};
    (void)nanosleep(&t, NULL);
}

#endif
