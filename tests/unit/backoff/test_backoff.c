#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/backoff.h"
#include "base/minmax.h"

static void doubles_up_to_the_limit(void **state) {
    (void)state;
    for (uint64_t limit = 0; limit < 200; limit++) {
        uint64_t expected = min_u64(3, limit);
        for (uint64_t doublings = 0; doublings < 130; doublings++) {
            assert_int_equal(tc_backoff(3, doublings, limit), expected);
            expected = min_u64(2 * expected, limit);
        }
    }
    assert_int_equal(tc_backoff(1, 63, UINT64_MAX), UINT64_C(1) << 63);
    assert_int_equal(tc_backoff(2, 63, UINT64_MAX), UINT64_MAX);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(doubles_up_to_the_limit),
    };
    return cmocka_run_group_tests_name("backoff", tests, NULL, NULL);
}
