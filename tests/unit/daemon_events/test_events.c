/* The history of events is a bounded set. */
#include "daemon/events/events.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct events *history;
static struct tc_arena arena;
static unsigned kinds;

static int set_up(void **state) {
    (void)state;
    history = events_new();
    kinds = EVENTS_ALL_KINDS;
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    events_free(history);
    tc_arena_deinit(&arena);
    return 0;
}

static void add(uint64_t time_ms, const char *kind, const char *text) {
    Tercet__Pb__ClusterEvent e = TERCET__PB__CLUSTER_EVENT__INIT, *list = &e;
    e.time_ms = time_ms;
    e.kind = (char *)(uintptr_t)kind;
    e.text = (char *)(uintptr_t)text;
    events_merge(history, kinds, &(Tercet__Pb__EventBatch){.n_events = 1, .events = &list},
                 /* now_ms= */ 0);
}

static void test_storms_keep_rare_events(void **state) {
    (void)state;
    add(1, "split", "rare");
    for (uint64_t time_ms = 2; time_ms <= 10000; time_ms++) {
        add(time_ms, "election", "frequent");
        add(time_ms, "version", "a crash loop");
    }
    const Tercet__Pb__EventBatch *all = events_after(history, 0, &arena);
    assert_int_equal(all->n_events, 2 + EVENTS_PER_KIND_MAX);
    assert_string_equal(all->events[0]->text, "rare");
    assert_int_equal(all->events[1]->time_ms, 2);
    assert_int_equal(all->events[2]->time_ms, 10001 - EVENTS_PER_KIND_MAX);

    /* Known and displaced events are not new, or daemons would exchange them forever. */
    add(2, "election", "frequent");
    events_merge(history, kinds, all, /* now_ms= */ 0);
    assert_int_equal(events_sequence(history), all->sequence);
    add(0, "merge", "late");
    assert_int_equal(events_after(history, all->sequence, &arena)->n_events, 1);
    assert_int_equal(events_after(history, UINT64_MAX, &arena)->n_events, 0);
}

static void test_rollback_is_kept_when_the_earlier_history_arrives(void **state) {
    add(1, "version", "old");
    add(2, "version", "new");
    const Tercet__Pb__EventBatch *saved = events_after(history, 0, &arena);
    events_free(history);
    set_up(state);
    add(3, "version", "old");
    events_merge(history, kinds, saved, /* now_ms= */ 0);
    assert_int_equal(events_after(history, 0, &arena)->n_events, 3);
}

static void test_unacceptable_events_are_skipped(void **state) {
    (void)state;
    char long_text[EVENTS_TEXT_BYTES_MAX + 2] = "";
    memset(long_text, 'x', sizeof long_text - 1);
    add(1, "split", long_text);
    add(1, "unknown", "of a newer release");
    add(EVENTS_AHEAD_MS_MAX + 1, "split", "from a wrong clock");
    kinds = 1U << EVENT_RESTART;
    add(1, "split", "from a router");
    assert_int_equal(events_sequence(history), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(test_storms_keep_rare_events),
        TEST(test_rollback_is_kept_when_the_earlier_history_arrives),
        TEST(test_unacceptable_events_are_skipped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
