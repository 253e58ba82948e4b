#include "tests.h"

#include "daemon/process/scheduling.h"

enum {
    MS = 1000000
};

/* Simulate one-second checks in which threads run for 200 ms and wait for waited_ms. Returns how
 * many of them kept SCHED_BATCH. */
static int simulate_checks(struct daemon_sched *t, uint64_t waited_ms, int *ret_next_ms) {
    int uses_batch = 0;
    for (int i = 0; i < 10; i++) {
        *ret_next_ms = daemon_sched_decide(t, t->run_ns + 200 * MS, t->wait_ns + waited_ms * MS);
        uses_batch += t->uses_batch;
    }
    return uses_batch;
}

void test_scheduling_backs_off_under_contention(void **state) {
    (void)state;
    struct daemon_sched t = {.uses_batch = true};
    int next_ms, first_ms;
    assert_int_equal(simulate_checks(&t, 500, &next_ms), 10); /* typical of one busy cluster */
    assert_int_equal(next_ms, 1000);

    /* An almost idle process is rarely checked. */
    assert_false(daemon_sched_is_check_due(&t, t.run_ns + 10 * MS));
    assert_true(daemon_sched_is_check_due(&t, t.run_ns + 30 * MS));

    /* A short spike changes nothing. */
    for (int i = 0; i < 2; i++)
        (void)daemon_sched_decide(&t, t.run_ns + 200 * MS, t.wait_ns + 2000 * MS);
    assert_true(t.uses_batch);
    assert_true(daemon_sched_is_check_due(&t, t.run_ns + 10 * MS));
    simulate_checks(&t, 100, &next_ms);

    /* Next to busy loops, SCHED_BATCH is dropped and retried at growing intervals. */
    for (int i = 0; i < 3; i++)
        first_ms = daemon_sched_decide(&t, t.run_ns + 200 * MS, t.wait_ns + 2000 * MS);
    assert_false(t.uses_batch);
    assert_true(daemon_sched_is_check_due(&t, t.run_ns));
    assert_true(daemon_sched_decide(&t, t.run_ns, t.wait_ns) < 1000);
    assert_true(t.uses_batch);
    simulate_checks(&t, 2000, &next_ms);
    (void)daemon_sched_decide(&t, t.run_ns, t.wait_ns);
    next_ms = daemon_sched_decide(&t, t.run_ns + 200 * MS, t.wait_ns + 2000 * MS);
    assert_true(next_ms > 4 * first_ms);

    /* the busy loops have ended */
    assert_int_equal(simulate_checks(&t, 100, &next_ms), 10);
    assert_int_equal(next_ms, 1000);
    assert_int_equal(t.backoff_ms, 0);
}
