#include "daemon/process/scheduling.h"

#include "base/backoff.h"
#include "env/posix/posix.h"

#include <dirent.h>
#include <fcntl.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum {
    CHECK_INTERVAL_MS = 1000,
    TRY_MS = 100,
    BACKOFF_MS_MIN = 5000,
    BACKOFF_MS_MAX = 60000,
    /* Measured ratios over one second: up to 4 among Tercet's own threads and clients, and 5 to 13
     * next to busy loops. */
    WAIT_PER_RUN_MAX = 5,
    WAIT_NS_MIN = 10000000,
    RUN_NS_MIN = 5000000,       /* with less CPU time per check, there is nothing to gain */
    CALM_RUN_NS_MIN = 25000000, /* the same while no check has found excessive waiting */
    /* Consecutive checks, because threads briefly wait for each other when load starts. */
    CHECKS_MIN = 3,
    URGENT_MAX = 64,
    URGENT_SLICE_NS = 100000,
    BATCH_SLICE_NS = 300000,
    BACKGROUND_NICE = 5, /* a third of the default weight: scheduled later, but never starved */
};

bool daemon_sched_is_check_due(const struct daemon_sched *t, uint64_t run_ns) {
    bool is_calm = t->backoff_ms == 0 && t->starved_checks == 0;
    return !t->uses_batch || run_ns >= t->run_ns + (is_calm ? CALM_RUN_NS_MIN : RUN_NS_MIN);
}

int daemon_sched_decide(struct daemon_sched *t, uint64_t run_ns, uint64_t wait_ns) {
    uint64_t ran = run_ns - t->run_ns;
    /* A thread may have exited. */
    uint64_t waited = wait_ns > t->wait_ns ? wait_ns - t->wait_ns : 0;
    t->run_ns = run_ns;
    t->wait_ns = wait_ns;
    if (!t->uses_batch) {
        t->uses_batch = true;
        t->recent_run_ns = t->recent_wait_ns = 0;
        return TRY_MS;
    }
    t->recent_run_ns = t->recent_run_ns / 2 + ran;
    t->recent_wait_ns = t->recent_wait_ns / 2 + waited;
    if (t->recent_wait_ns < WAIT_NS_MIN)
        return CHECK_INTERVAL_MS;
    if (t->recent_wait_ns <= t->recent_run_ns * WAIT_PER_RUN_MAX) {
        t->backoff_ms = 0;
        t->starved_checks = 0;
        return CHECK_INTERVAL_MS;
    }
    if (++t->starved_checks < (t->backoff_ms ? 1 : CHECKS_MIN))
        return CHECK_INTERVAL_MS;
    t->starved_checks = 0;
    t->uses_batch = false;
    t->backoff_ms = t->backoff_ms ? tc_backoff(t->backoff_ms, 1, BACKOFF_MS_MAX) : BACKOFF_MS_MIN;
    return (int)t->backoff_ms;
}

/* ---- applying the decision to this process */

/* The second field of schedstat is the time that the thread was runnable but not running. */
static uint64_t waited_ns(const char *tid) {
    char path[64], text[128], *end;
    snprintf(path, sizeof path, "/proc/self/task/%.20s/schedstat", tid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, text, sizeof text - 1) : 0;
    if (fd >= 0)
        close(fd);
    text[len > 0 ? len : 0] = '\0';
    (void)strtoull(text, &end, 10);
    return strtoull(end, NULL, 10);
}

static uint64_t all_waited_ns(void) {
    DIR *d = opendir("/proc/self/task");
    uint64_t sum = 0;
    for (const struct dirent *e; d && (e = readdir(d)) != NULL;)
        sum += e->d_name[0] != '.' ? waited_ns(e->d_name) : 0;
    if (d)
        (void)closedir(d);
    return sum;
}

/* struct sched_attr of sched_setattr(2), version 0; glibc 2.36 has no wrapper. */
struct sched_attr_v0 {
    uint32_t size;
    uint32_t sched_policy;
    uint64_t sched_flags;
    int32_t sched_nice;
    uint32_t sched_priority;
    uint64_t sched_runtime;
    uint64_t sched_deadline;
    uint64_t sched_period;
};

static _Atomic pid_t urgent[URGENT_MAX];
static atomic_size_t urgent_count;

static bool is_urgent(pid_t tid) {
    for (size_t i = 0; i < urgent_count && i < URGENT_MAX; i++)
        if (urgent[i] == tid)
            return true;
    return false;
}

/* Set the time slice of a thread (0 for the calling one). Under SCHED_BATCH, a woken thread waits
 * for the end of the running one's slice. Kernels before 6.12 ignore the slice. */
static void set_time_slice(pid_t tid) {
    int class = sched_getscheduler(tid);
    if (class != SCHED_OTHER && class != SCHED_BATCH)
        return;
    struct sched_attr_v0 attr = {.size = sizeof attr,
                                 .sched_policy = (uint32_t)class,
                                 .sched_nice = getpriority(PRIO_PROCESS, (id_t)tid),
                                 .sched_runtime =
                                     class == SCHED_OTHER ? URGENT_SLICE_NS : BATCH_SLICE_NS};
    (void)syscall(SYS_sched_setattr, tid, &attr, 0);
}

void daemon_sched_setup(void) {
    if (sched_getscheduler(0) == SCHED_BATCH)
        set_time_slice(0);
}

void daemon_sched_mark_bulk(void) {
    const int class = sched_getscheduler(0);
    const struct sched_attr_v0 attr = {.size = sizeof attr,
                                       .sched_policy = (uint32_t)class,
                                       .sched_nice = getpriority(PRIO_PROCESS, 0) +
                                                     BACKGROUND_NICE, /* the kernel clamps it */
                                       .sched_runtime = BATCH_SLICE_NS};
    if (class == SCHED_OTHER || class == SCHED_BATCH)
        (void)syscall(SYS_sched_setattr, 0, &attr, 0);
}

/* Linux charges a thread for its time, and checks its slice, whenever its CPU clock is read. */
void daemon_sched_allow_preemption(void) {
    static thread_local uint64_t checked_ns;
    const uint64_t now_ns = posix_mono_ns();
    if (now_ns - checked_ns < BATCH_SLICE_NS / 2)
        return;
    struct timespec used;
    checked_ns = now_ns;
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
}

void daemon_sched_mark_urgent(void) {
    size_t at = urgent_count++;
    if (at < URGENT_MAX)
        urgent[at] = gettid();
    set_time_slice(0);
}

void daemon_sched_mark_background(struct daemon_sched *t) {
    t->is_background = true;
    if (sched_getscheduler(0) == SCHED_BATCH && getpriority(PRIO_PROCESS, 0) == 0)
        (void)setpriority(PRIO_PROCESS, 0, BACKGROUND_NICE);
}

/* A thread that is created meanwhile inherits the policy of its creator. */
static void set_policy(int class) {
    const struct sched_param none = {0};
    DIR *d = opendir("/proc/self/task");
    for (const struct dirent *e; d && (e = readdir(d)) != NULL;) {
        pid_t tid = e->d_name[0] != '.' ? (pid_t)strtol(e->d_name, NULL, 10) : 0;
        if (tid != 0 && sched_getscheduler(tid) != SCHED_IDLE)
            (void)sched_setscheduler(tid, class, &none);
        if (tid != 0 && is_urgent(tid))
            set_time_slice(tid);
    }
    if (d)
        (void)closedir(d);
}

void daemon_sched_set_idle(bool last) {
    const struct sched_param none = {0};
    int others = sched_getscheduler(getpid()); /* the main thread's policy */
    (void)sched_setscheduler(0, last ? SCHED_IDLE : others, &none);
}

static uint64_t ran_ns(void) {
    struct timespec t = {0};
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

int daemon_sched_update(struct daemon_sched *t) {
    uint64_t run_ns = ran_ns();
    if (t->is_background || (t->run_ns == 0 && sched_getscheduler(0) != SCHED_BATCH))
        return -1;
    if (t->run_ns == 0)
        t->uses_batch = true;
    else if (!daemon_sched_is_check_due(t, run_ns))
        return CHECK_INTERVAL_MS;
    bool before = t->uses_batch;
    int next_ms = daemon_sched_decide(t, run_ns, all_waited_ns());
    if (before != t->uses_batch)
        set_policy(t->uses_batch ? SCHED_BATCH : SCHED_OTHER);
    return next_ms;
}
