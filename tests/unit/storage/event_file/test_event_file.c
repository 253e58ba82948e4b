/* The saved events are loaded whatever the clock says. */
#include "event_file.h"
#include "proto/arena.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

tc_err fake_store_load_events(struct tc_fs *fs, const char *dir,
                              struct tc_buf *ret_batch) __asm__("__wrap_store_load_events");
tc_err fake_store_load_events(struct tc_fs *fs, const char *dir, struct tc_buf *ret_batch) {
    (void)fs;
    (void)dir;
    char kind[] = "split";
    struct tc_arena arena = {0};
    Tercet__Pb__ClusterEvent e = TERCET__PB__CLUSTER_EVENT__INIT, *list = &e;
    Tercet__Pb__EventBatch batch = TERCET__PB__EVENT_BATCH__INIT;
    e.kind = kind;
    e.time_ms = 2 * posix_wall_ms();
    batch.events = &list;
    batch.n_events = 1;
    tc_buf_append_slice(ret_batch, proto_arena_pack(&arena, &batch.base));
    tc_arena_deinit(&arena);
    return TC_OK;
}

static void test_a_clock_that_is_behind_drops_nothing(void **state) {
    (void)state;
    struct event_file f = {.events = events_new()};
    assert_int_equal(event_file_start(&f), TC_OK);
    event_file_stop(&f);
    assert_int_equal(events_sequence(f.events), 1);
    events_free(f.events);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_clock_that_is_behind_drops_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
