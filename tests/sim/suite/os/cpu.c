/* CPU time, for scenarios that enable it. Each process has one CPU, or a share of one.
 *
 * A thread is charged for building or handling a message and for writing to the log. The charged
 * time passes when the thread next takes a lock or reads the clock, which is where it may lose
 * its CPU. The thread then queues for the CPU behind the other threads of its process.
 */
#include "sim/suite/suite.h"

#include "base/assert.h"

#include <sched.h>
#include <sys/syscall.h>
#include <sys/types.h>

pid_t __wrap_gettid(void);
int __wrap_sched_setscheduler(pid_t pid, int policy, const struct sched_param *param);
long __wrap_syscall(long number, ...);
uint64_t __wrap_posix_cpu_wait_ns(int tid);
struct cpu_sample *__wrap_cpu_sample_new(void);

void suite_cpu_charge(uint64_t ns) {
    struct suite_fiber *f = suite_fiber_self();
    if (f && suite_fiber_proc(f)->cpu_slowness)
        suite_fiber_cpu(f)->pending_ns += ns;
}

void suite_cpu_pay(void) {
    struct suite_fiber *f = suite_fiber_self();
    struct suite_cpu *c = f ? suite_fiber_cpu(f) : NULL;
    if (c == NULL || c->pending_ns == 0)
        return;
    struct suite_proc *p = suite_fiber_proc(f);
    uint64_t now_ns = p->suite->now_ns, ran_ns = c->pending_ns;
    if (p->cpu_free_ns < now_ns)
        p->cpu_free_ns = now_ns;
    p->cpu_free_ns += ran_ns * (p->cpu_slowness ? p->cpu_slowness : 1);
    c->pending_ns = 0;
    c->starved_ns += p->cpu_free_ns - now_ns - ran_ns;
    suite_sleep(p->cpu_free_ns - now_ns);
}

pid_t __wrap_gettid(void) {
    return suite_fiber_cpu(suite_fiber_self())->tid;
}

uint64_t __wrap_posix_cpu_wait_ns(int tid) {
    return suite_fiber_starved_ns(suite_proc_self(), tid);
}

/* The times of the real process would make a run unrepeatable, so daemons report no CPU usage. */
struct cpu_sample *__wrap_cpu_sample_new(void) {
    return NULL;
}

/* A simulated daemon must not change the scheduling policy of the real process. Under SCHED_IDLE,
 * the whole simulation would starve on a busy machine. */
int __wrap_sched_setscheduler(pid_t pid, int policy, const struct sched_param *param) {
    (void)pid;
    (void)policy;
    (void)param;
    return 0;
}

/* The same holds for sched_setattr, which is called by its number because glibc has no wrapper. A
 * simulated thread id could even name a thread of another process. Any other direct system call
 * would escape the simulation, and needs a model here first. */
long __wrap_syscall(long number, ...) {
    TC_ASSERT(number == SYS_sched_setattr);
    return 0;
}
