/* The compute pool, with real threads. A lost wakeup makes a test hang. */
#include "base/assert.h"
#include "base/prng.h"
#include "daemon/compute/compute.h"

#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <time.h>

#include <cmocka.h>

enum {
    THREADS = 3,
    PER_OWNER = 2,
    BYTES_MAX = 100,
    JOBS = 2000,
    SINGLE_JOBS = 100,
};

struct job {
    struct compute_job base;
    bool waits; /* for the gate */
    atomic_int runs;
    unsigned thread_index;
};

static struct fixture {
    struct compute_pool *pool;
    sem_t started, gate;
    atomic_int hook_calls;
    atomic_bool is_busy[THREADS], shared_an_index;
    struct job jobs[JOBS];
    size_t count;
} f;

static void run_job(struct compute_job *base, unsigned thread_index) {
    struct job *job = TC_CONTAINER(base, struct job, base);
    if (atomic_exchange(&f.is_busy[thread_index], true))
        f.shared_an_index = true;
    job->runs++;
    job->thread_index = thread_index;
    sem_post(&f.started);
    if (job->waits)
        sem_wait(&f.gate);
    f.is_busy[thread_index] = false;
}

static void count_call(void *counter) {
    ++*(atomic_int *)counter;
}

static bool submit(uint64_t owner, size_t bytes, bool waits) {
    struct job *job = &f.jobs[f.count];
    *job = (struct job){.base = {.run = run_job, .owner = owner, .bytes = bytes}, .waits = waits};
    const bool is_accepted = compute_pool_submit(f.pool, &job->base);
    f.count += is_accepted;
    return is_accepted;
}

static void start_pool(unsigned threads_per_owner) {
    const struct compute_pool_config config = {.thread_count = THREADS,
                                               .threads_per_owner = threads_per_owner,
                                               .bytes_max = BYTES_MAX,
                                               .job_begin = count_call,
                                               .job_end = count_call,
                                               .user = &f.hook_calls};
    f = (struct fixture){0};
    sem_init(&f.started, 0, 0);
    sem_init(&f.gate, 0, 0);
    assert_false(submit(1, 0, /* waits= */ false));
    assert_int_equal(compute_pool_start(&config, &f.pool), TC_OK);
}

static void stop_and_check(void) {
    compute_pool_stop(f.pool);
    for (size_t i = 0; i < f.count; i++)
        assert_int_equal(f.jobs[i].runs, 1);
    assert_int_equal(f.hook_calls, 2 * f.count);
    assert_false(f.shared_an_index);
    assert_false(submit(1, 0, /* waits= */ false));
    compute_pool_free(f.pool);
    sem_destroy(&f.started);
    sem_destroy(&f.gate);
}

static void a_busy_owner_leaves_a_thread_and_its_queue_is_bounded(void **state) {
    (void)state;
    start_pool(PER_OWNER);
    for (int i = 0; i < PER_OWNER; i++)
        assert_true(submit(1, 1, /* waits= */ true));
    for (int i = 0; i < PER_OWNER; i++)
        sem_wait(&f.started);
    assert_true(submit(1, BYTES_MAX, /* waits= */ false));
    assert_false(submit(1, 1, /* waits= */ false));
    assert_true(submit(2, 0, /* waits= */ false));
    sem_wait(&f.started);
    assert_int_equal(f.jobs[PER_OWNER].runs, 0);
    assert_int_equal(f.jobs[PER_OWNER + 1].runs, 1);
    for (int i = 0; i < PER_OWNER; i++)
        sem_post(&f.gate);
    stop_and_check();
}

static void every_job_runs_once_across_idle_periods_and_a_stop(void **state) {
    (void)state;
    struct tc_prng prng = tc_prng(1);
    start_pool(PER_OWNER);
    for (size_t seen = 0; f.count < JOBS - 1;) {
        assert_true(submit(tc_prng_below(&prng, 4), 0, /* waits= */ false));
        const bool drains = f.count < JOBS / 2 && tc_prng_chance(&prng, 1, 10);
        for (; drains && seen < f.count; seen++)
            sem_wait(&f.started);
    }
    stop_and_check();
}

/* The pause lets the pool become idle, unless the machine is busy. */
static unsigned thread_of_next_job(void) {
    assert_true(f.count < JOBS && submit(1, 0, /* waits= */ false));
    sem_wait(&f.started);
    nanosleep(&(struct timespec){.tv_nsec = (long)f.count * 10000}, NULL);
    return f.jobs[f.count - 1].thread_index;
}

static void an_owner_loads_exactly_as_many_threads_as_it_may_occupy(void **state) {
    (void)state;
    start_pool(1);
    for (int i = 0; i < SINGLE_JOBS; i++)
        assert_int_equal(thread_of_next_job(), 0);
    stop_and_check();

    start_pool(2);
    for (unsigned jobs[THREADS] = {0}; jobs[0] < SINGLE_JOBS || jobs[1] < SINGLE_JOBS;)
        jobs[thread_of_next_job()]++;
    stop_and_check();
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_busy_owner_leaves_a_thread_and_its_queue_is_bounded),
        cmocka_unit_test(every_job_runs_once_across_idle_periods_and_a_stop),
        cmocka_unit_test(an_owner_loads_exactly_as_many_threads_as_it_may_occupy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
