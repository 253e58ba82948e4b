/* Splits and merges whose parent was recovered to before a sealing entry that the operation had
 * already seen. */
#include "core/reshape/reshape.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct reshape_group unsealed = {.led = true, .members = 1, .holders = 1};

static void expect_enter(const struct reshape_view *v, enum reshape_step step) {
    struct reshape_action a = reshape_next(v);
    assert_int_equal(a.type, RESHAPE_ENTER);
    assert_int_equal(a.step, step);
}

static void a_lost_split_is_repeated(void **state) {
    (void)state;
    struct reshape_view v = {.kind = RESHAPE_SPLIT,
                             .step = RESHAPE_RECORDING,
                             .reserved = true,
                             .parents = {unsealed},
                             .parent_count = 1,
                             .child_count = 2};
    expect_enter(&v, RESHAPE_MAKING);
    v.step = RESHAPE_RETIRING; /* unlisted children were split themselves */
    assert_int_equal(reshape_next(&v).type, RESHAPE_WAIT);
    v.children[0].listed = v.children[1].listed = true;
    expect_enter(&v, RESHAPE_MAKING);
    v.parents[0].sealed = true;
    assert_int_equal(reshape_next(&v).type, RESHAPE_WAIT);
}

static void a_lost_seal_is_repeated(void **state) {
    (void)state;
    struct reshape_view v = {.kind = RESHAPE_MERGE,
                             .step = RESHAPE_MAKING,
                             .reserved = true,
                             .leader_covered = true,
                             .quorum_covered = true,
                             .parents = {unsealed, unsealed},
                             .parent_count = 2,
                             .child_count = 1};
    expect_enter(&v, RESHAPE_SEALING);
    v.parents[1].sealed = true;
    assert_int_equal(reshape_next(&v).type, RESHAPE_ASK);
}

static void a_parent_keeps_its_record_while_it_may_be_needed(void **state) {
    (void)state;
    const struct reshape_group child = {
        .led = true, .members = 3, .present = 3, .holders = 3, .recorded = true, .listed = true};
    struct reshape_view v = {.step = RESHAPE_RETIRING,
                             .nodes_answer = false,
                             .parents = {{.recorded = true}},
                             .parent_count = 1,
                             .children = {child, child},
                             .child_count = 2};
    assert_int_equal(reshape_next(&v).type, RESHAPE_FORGET_PARENT);
    v.children[1].led = false; /* the unreachable node may have the last copy of its items */
    assert_int_equal(reshape_next(&v).type, RESHAPE_WAIT);
    v.children[1].led = v.parents[0].hidden = true;
    assert_int_equal(reshape_next(&v).type, RESHAPE_WAIT);
    v.nodes_answer = true;
    assert_int_equal(reshape_next(&v).type, RESHAPE_FORGET_PARENT);
    v.parents[0].recorded = false;
    assert_int_equal(reshape_next(&v).step, RESHAPE_DONE);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_parent_keeps_its_record_while_it_may_be_needed),
        cmocka_unit_test(a_lost_split_is_repeated),
        cmocka_unit_test(a_lost_seal_is_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
