/* Tests the job queue: ordering, the worker that is kept free, backoff and stall time. */
#include "jobs/queue/queue.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct job_step none = {.need = JOB_NEED_NONE};
static const struct job_step quick = {.need = JOB_NEED_QUICK};
static const struct job_step slow = {.need = JOB_NEED_LONG};
static const struct job_step background = {.need = JOB_NEED_LONG, .background = true};

static void add_job(struct job_queue *q, const char *name, const struct job_step *step,
                    uint64_t ms) {
    job_queue_add(q, 0, tc_slice_str(name), step, ms);
}

static struct job *start_job(struct job_queue *q, enum job_need need, const char *name,
                             uint64_t ms) {
    struct job *job = job_queue_next(q, need, ms);
    assert_non_null(job);
    assert_string_equal(job->name, name);
    job_queue_start(job, ms);
    return job;
}

static void jobs_start_once_and_oldest_first(void **state) {
    struct job_queue q = {.workers = {0, 1, 2}};
    (void)state;
    add_job(&q, "b", &slow, 1);
    add_job(&q, "a", &slow, 2);
    add_job(&q, "q", &quick, 3);
    add_job(&q, "finished", &none, 3);
    job_queue_add(&q, 0, TC_SLICE_LIT("zero\0byte"), &slow, 3);
    struct job *b = start_job(&q, JOB_NEED_LONG, "b", 5);
    add_job(&q, "b", &slow, 5);
    start_job(&q, JOB_NEED_LONG, "a", 5);
    assert_null(job_queue_next(&q, JOB_NEED_LONG, 5));
    start_job(&q, JOB_NEED_QUICK, "q", 5);
    assert_false(job_queue_finish(&q, b, JOB_ATTEMPTED, &none, 6));
    add_job(&q, "waiting", &slow, 7);
    job_queue_drop_waiting(&q);
    assert_int_equal(q.jobs.count, 2);
    job_queue_deinit(&q);
}

static void background_jobs_leave_a_worker_free(void **state) {
    struct job_queue q = {.workers = {0, 1, 3}};
    (void)state;
    add_job(&q, "p1", &background, 1);
    add_job(&q, "p2", &background, 2);
    add_job(&q, "p3", &background, 3);
    add_job(&q, "restore", &slow, 4);
    struct job *restore = start_job(&q, JOB_NEED_LONG, "restore", 5);
    start_job(&q, JOB_NEED_LONG, "p1", 5);
    start_job(&q, JOB_NEED_LONG, "p2", 5);
    assert_false(job_queue_finish(&q, restore, JOB_ATTEMPTED, &none, 6));
    assert_null(job_queue_next(&q, JOB_NEED_LONG, 6));
    job_queue_deinit(&q);

    struct job_queue single = {.workers = {0, 1, 1}};
    add_job(&single, "p1", &background, 1);
    start_job(&single, JOB_NEED_LONG, "p1", 1);
    job_queue_deinit(&single);
}

static void lasting_jobs_do_not_starve_background_jobs(void **state) {
    const struct job_step lasting = {.need = JOB_NEED_LONG, .background = true, .lasting = true};
    (void)state;
    for (size_t workers = 2; workers <= 4; workers++) {
        struct job_queue q = {.workers = {0, 1, workers}};
        add_job(&q, "b1", &lasting, 1);
        add_job(&q, "b2", &lasting, 1);
        add_job(&q, "b3", &lasting, 1);
        start_job(&q, JOB_NEED_LONG, "b1", 1);
        if (workers == 4)
            start_job(&q, JOB_NEED_LONG, "b2", 1);
        assert_null(job_queue_next(&q, JOB_NEED_LONG, 1));
        add_job(&q, "p1", &background, 2);
        add_job(&q, "p2", &background, 2);
        start_job(&q, JOB_NEED_LONG, "p1", 2);
        assert_null(job_queue_next(&q, JOB_NEED_LONG, 2));
        job_queue_deinit(&q);
    }
}

static void a_failing_job_backs_off_and_yields(void **state) {
    struct job_queue q = {.workers = {0, 1, 2}};
    uint64_t now_ms = 1000, delay_ms = 0;
    (void)state;
    add_job(&q, "bad", &slow, now_ms);
    for (int i = 0; i < 50; i++) {
        struct job *job = start_job(&q, JOB_NEED_LONG, "bad", now_ms);
        assert_true(job_queue_finish(&q, job, JOB_ATTEMPTED, &slow, now_ms));
        assert_in_range(job->due_ms - now_ms, delay_ms ? delay_ms : JOB_QUEUE_RETRY_MIN_MS,
                        JOB_QUEUE_RETRY_LONG_MAX_MS);
        delay_ms = job->due_ms - now_ms;
        now_ms = job->due_ms;
        assert_null(job_queue_next(&q, JOB_NEED_LONG, now_ms - 1));
        assert_int_equal(job_stalled_ms(job, now_ms), now_ms - 1000);
    }
    assert_int_equal(delay_ms, JOB_QUEUE_RETRY_LONG_MAX_MS);
    add_job(&q, "new", &slow, now_ms + 1);
    start_job(&q, JOB_NEED_LONG, "new", now_ms + 1);
    struct job *job = start_job(&q, JOB_NEED_LONG, "bad", now_ms + 1);
    now_ms += 1 + JOB_QUEUE_RECOVERED_MS;
    job->active_ms = now_ms - 7;
    assert_int_equal(job_stalled_ms(job, now_ms), 7);
    job_queue_deinit(&q);
}

static void a_new_step_or_a_foreign_lease_is_not_a_failure(void **state) {
    struct job_queue q = {.workers = {0, 1, 1}};
    (void)state;
    add_job(&q, "backup", &quick, 0);
    struct job *job = start_job(&q, JOB_NEED_QUICK, "backup", 0);
    assert_true(job_queue_finish(&q, job, JOB_ATTEMPTED, &quick, 10));
    start_job(&q, JOB_NEED_QUICK, "backup", 1000);
    assert_false(job_queue_finish(&q, job, JOB_ATTEMPTED, &background, 1000));
    assert_null(job_queue_next(&q, JOB_NEED_QUICK, 1000));
    start_job(&q, JOB_NEED_LONG, "backup", 1000);
    assert_false(job_queue_finish(&q, job, JOB_LEASED, &background, 1000));
    assert_int_equal(job->due_ms, 1000 + JOB_QUEUE_LEASED_MS);
    assert_int_equal(job_stalled_ms(job, 99999), 0);
    job_queue_deinit(&q);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(jobs_start_once_and_oldest_first),
        cmocka_unit_test(background_jobs_leave_a_worker_free),
        cmocka_unit_test(lasting_jobs_do_not_starve_background_jobs),
        cmocka_unit_test(a_failing_job_backs_off_and_yields),
        cmocka_unit_test(a_new_step_or_a_foreign_lease_is_not_a_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
