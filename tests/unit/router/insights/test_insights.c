/* The slots in which a router samples the keys of throttled requests. */
#include "router/exec/exec_private.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void throttle(struct exec *e, uint64_t table_id) {
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    d.table_id = table_id;
    d.insights = TERCET__PB__INSIGHTS_MODE__INSIGHTS_THROTTLED;
    exec__insights_sample_throttled(e, &d, NULL, TC_SLICE_LIT("key"));
}

static void an_unreported_sample_gives_way_to_another_table(void **state) {
    static struct exec e;
    const uint64_t idle = 1, busy = idle + EXEC_THROTTLE_SAMPLES_MAX;
    struct exec_throttle_sample *slot = &e.refused[idle];
    (void)state;
    throttle(&e, idle);
    throttle(&e, busy);
    assert_int_equal(slot->table_id, idle);
    slot->until_ns = 0;
    throttle(&e, busy);
    assert_int_equal(slot->table_id, busy);
    assert_int_equal(slot->requests, 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unreported_sample_gives_way_to_another_table),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
