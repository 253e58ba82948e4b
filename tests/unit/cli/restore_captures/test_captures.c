/* What a cluster restore does to a table's captures. */
#include "restore/recovery/refill.h"
#include "restore/recovery/restore_captures.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define STATE(name) TERCET__PB__CAPTURE_STATE__CAPTURE_##name

static void expect_capture(const Tercet__Pb__Capture *c, uint64_t id,
                           Tercet__Pb__CaptureState state, bool rewound) {
    assert_int_equal(c->id, id);
    assert_int_equal(c->state, state);
    assert_int_equal(c->rewound, rewound);
}

static void wanted_captures_are_replaced(void **state) {
    (void)state;
    struct tc_arena arena = {0};
    char arn[] = "arn";
    Tercet__Pb__Capture old[] = {
        {.id = 10, .state = STATE(DISABLED)},
        {.id = 20, .state = STATE(ENABLED), .view = TERCET__PB__CAPTURE_VIEW__VIEW_OLD_IMAGE},
        {.id = 30, .state = STATE(ENABLING), .kinesis_arn = arn}};
    Tercet__Pb__Capture *list[] = {&old[0], &old[1], &old[2]};
    Tercet__Pb__TableDescriptor d = {.captures = list, .n_captures = 1, .schema_version = 4};
    assert_false(restore_captures_any_open(&d));
    d.n_captures = 3;
    assert_int_equal(restore_captures_replace(&d, 100, &arena), TC_OK);
    assert_true(d.n_captures == 5 && d.schema_version == 5 && !old[1].rewound);
    expect_capture(d.captures[0], 10, STATE(DISABLED), false);
    expect_capture(d.captures[1], 20, STATE(DISABLING), true);
    expect_capture(d.captures[2], 30, STATE(DISABLING), true);
    expect_capture(d.captures[3], 101, STATE(ENABLING), false);
    expect_capture(d.captures[4], 102, STATE(ENABLING), false);
    assert_true(d.captures[3]->view == old[1].view && d.captures[4]->kinesis_arn == arn);

    /* A second restore, with a clock that is behind. */
    assert_int_equal(restore_captures_replace(&d, 50, &arena), TC_OK);
    assert_int_equal(d.n_captures, 7);
    expect_capture(d.captures[5], 103, STATE(ENABLING), false);

    d.status = TERCET__PB__TABLE_STATUS__TABLE_DELETING;
    assert_int_equal(restore_captures_replace(&d, 200, &arena), TC_OK);
    assert_int_equal(d.n_captures, 7);
    expect_capture(d.captures[5], 103, STATE(DISABLING), true);
    tc_arena_deinit(&arena);
}

static void a_global_table_defers_its_new_captures(void **state) {
    (void)state;
    struct tc_arena arena = {0};
    Tercet__Pb__Capture stream = {.id = 20, .state = STATE(ENABLED)}, *list[] = {&stream};
    Tercet__Pb__GlobalState old = {.stage = TERCET__PB__GLOBAL_STAGE__STAGE_SERVING,
                                   .incarnation = 7,
                                   .accepts_epoch = 3,
                                   .donor = 2};
    Tercet__Pb__TableDescriptor d = {.captures = list, .n_captures = 1};
    assert_false(refill_applies_to(&d));
    d.global = &old;
    for (uint64_t random = 0; random <= 2; random += 2) { /* the second one interrupts the fill */
        const uint64_t before = d.global->incarnation;
        assert_int_equal(refill_mark(&d, random, 100, &arena), TC_OK);
        const Tercet__Pb__GlobalState *g = d.global;
        assert_true(g->incarnation != 0 && g->incarnation != before && old.incarnation == 7);
        assert_int_equal(g->stage, TERCET__PB__GLOBAL_STAGE__STAGE_FILLING);
        assert_true(g->accepts_epoch == 0 && g->donor == 0);
        assert_true(d.n_captures == 1 && g->n_deferred_captures == 1);
        expect_capture(d.captures[0], 20, STATE(DISABLING), true);
        expect_capture(g->deferred_captures[0], 101, STATE(ENABLING), false);
    }
    d.global->stage = TERCET__PB__GLOBAL_STAGE__STAGE_DISSOLVING;
    assert_false(refill_applies_to(&d));
    tc_arena_deinit(&arena);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(wanted_captures_are_replaced),
                                       cmocka_unit_test(a_global_table_defers_its_new_captures)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
