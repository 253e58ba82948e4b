/* Measures how busy the threads of this process and the CPUs of its machine are, from /proc. */
#ifndef TC_DAEMON_RPC_CPU_USAGE_H
#define TC_DAEMON_RPC_CPU_USAGE_H

#include "base/arena.h"
#include "proto/health.pb-c.h"

enum {
    CPU_USAGE_WINDOW_MS_MIN = 5000,
};

/* The times that the process and its machine have used so far. */
struct cpu_sample;

struct cpu_sample *cpu_sample_new(void);
void cpu_sample_free(struct cpu_sample *s);
/* Return the averages between two samples, in an arena without a limit. Returns NULL if `before` is
 * NULL or they are less than CPU_USAGE_WINDOW_MS_MIN apart. */
Tercet__Pb__CpuUsage *cpu_usage_between(const struct cpu_sample *before,
                                        const struct cpu_sample *after, struct tc_arena *arena);

#endif
