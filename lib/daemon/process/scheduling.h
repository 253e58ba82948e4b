/* Adaptive use of the SCHED_BATCH scheduling policy (see sched(7)).
 *
 * `tercet local` starts its daemons with SCHED_BATCH. Under this policy, a thread that is woken by
 * a message does not preempt the running thread, so several messages have accumulated by the time
 * it runs. This halves the CPU cost of a read. If CPU-bound programs share the machine, however,
 * each message waits several milliseconds for a scheduler tick. If the daemon's threads wait much
 * longer than they run, the daemon therefore switches to SCHED_OTHER and tries SCHED_BATCH again
 * later. A daemon that was started with another policy keeps it.
 */
#ifndef TC_DAEMON_PROCESS_SCHEDULING_H
#define TC_DAEMON_PROCESS_SCHEDULING_H

#include <stdint.h>

struct daemon_sched {
    bool uses_batch;         /* SCHED_BATCH is in use; false until the first check */
    bool is_background;      /* stay with SCHED_BATCH, however long the threads wait */
    unsigned starved_checks; /* consecutive checks that found excessive waiting */
    uint64_t backoff_ms;     /* length of the last period without SCHED_BATCH */
    uint64_t run_ns;         /* CPU time of all threads at the last check */
    uint64_t wait_ns;        /* time that all threads had spent runnable but not running */
    uint64_t recent_run_ns, recent_wait_ns; /* recent totals, halved at each check */
};

/* Return true if the process has run enough to justify reading every thread's times from /proc. */
bool daemon_sched_is_check_due(const struct daemon_sched *t, uint64_t run_ns);

/* Decide whether to use SCHED_BATCH (t->uses_batch), given the threads' total run and wait times.
 * Returns the milliseconds until the next check. This function does no I/O. */
int daemon_sched_decide(struct daemon_sched *t, uint64_t run_ns, uint64_t wait_ns);

/* Read this process's times from /proc, call daemon_sched_decide and set the policy of all threads.
 * Returns a timeout for poll(2): the milliseconds until the next check, or -1 if none is needed.
 * Zero `t` before the first call. */
int daemon_sched_update(struct daemon_sched *t);

/* Shorten the time slices of a daemon that runs under SCHED_BATCH. Call this before starting any
 * thread, so that they all inherit the setting. */
void daemon_sched_setup(void);

/* Lower the priority of the calling thread, which makes long computations, below that of the event
 * loops. */
void daemon_sched_mark_bulk(void);

/* Let the kernel run a waiting thread now if the caller has used up its time slice. The kernel may
 * otherwise notice that only at its next tick, up to 4 ms later. Call this between the steps of a
 * long computation. It is cheap, and unlike sched_yield it gives up none of the thread's share. */
void daemon_sched_allow_preemption(void);

/* Mark the calling thread as one that clients wait for. The thread gets a short time slice whenever
 * the daemon does not use SCHED_BATCH. Without that, on a machine with CPU-bound programs, the
 * thread would wake only at the next tick, up to 4 ms after its disk write has completed. */
void daemon_sched_mark_urgent(void);

/* Mark this daemon as one that no client waits for. If it was started with SCHED_BATCH, it keeps
 * that policy however long its threads wait, and also lowers its priority if its nice value is
 * still 0. Call this before starting any thread. */
void daemon_sched_mark_background(struct daemon_sched *t);

/* Switch the calling thread to SCHED_IDLE if `last` is true, and otherwise back to the policy of
 * the main thread. If the kernel does not permit the switch, the thread keeps its policy. This is
 * for work that takes minutes and is not latency-sensitive. */
void daemon_sched_set_idle(bool last);

#endif
