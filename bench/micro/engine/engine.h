/* The storage engines that micro_engine compares. None writes a log or compresses, and each gets
 * the same memory, of which a quarter may hold unwritten changes. Any failure ends the process. */
#ifndef TC_BENCH_MICRO_ENGINE_ENGINE_H
#define TC_BENCH_MICRO_ENGINE_ENGINE_H

#include "base/slice.h"

#include <time.h>

struct engine {
    const char *name;
    void (*open)(const char *dir, size_t memory_bytes);
    /* An empty value deletes the key. */
    void (*write)(struct tc_slice key, struct tc_slice value);
    bool (*has)(struct tc_slice key);
    /* Write all changes, and finish the background work that is due. */
    void (*settle)(void);
    /* CPU time that the calling thread has spent on work that belongs to a background thread. */
    uint64_t (*background_ns)(void);
};

extern const struct engine ENGINE_RUNS;
extern const struct engine ENGINE_BTREE;
extern const struct engine ENGINE_ROCKSDB;

static inline uint64_t engine_clock_ns(clockid_t clock) {
    struct timespec t;
    clock_gettime(clock, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

#endif
