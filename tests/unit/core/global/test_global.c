/* The rules for a group of a global table. */
#include "core/global/rules.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define STEP(g, ...) global_group_step(g, &(struct global_command){__VA_ARGS__})

static const struct global_group serving = {
    .phase = GLOBAL_SERVING, .member = 2, .epoch = 5, .floor_ns = 100};

static struct global_item item_at(uint64_t time_ns, uint32_t member, const char *bytes) {
    return (struct global_item){{time_ns, member}, tc_slice_str(bytes)};
}

static void a_fill_passes_through_every_phase(void **state) {
    (void)state;
    struct global_group g = serving;
    assert_true(STEP(&g, .kind = GLOBAL_FENCE, .epoch = 6, .filling = true));
    assert_false(STEP(&g, .kind = GLOBAL_SERVE, .epoch = 6));
    assert_false(STEP(&g, .kind = GLOBAL_MARK, .epoch = 6, .floor_ns = 900));
    assert_true(STEP(&g, .kind = GLOBAL_FENCE, .epoch = 7) && g.phase == GLOBAL_FENCED);
    assert_true(STEP(&g, .kind = GLOBAL_FILL, .epoch = 7, .floor_ns = 200));
    assert_true(g.phase == GLOBAL_PURGING && g.floor_ns == 200 && !global_group_replicates(&g, 7));
    assert_false(STEP(&g, .kind = GLOBAL_SERVE, .epoch = 7));
    g.phase = GLOBAL_FILLING;
    assert_true(global_group_replicates(&g, 7) && !global_group_replicates(&g, 6));
    assert_false(STEP(&g, .kind = GLOBAL_FILL, .epoch = 7, .floor_ns = 300));
    struct global_group recovered = g;
    global_group_recover(&recovered, 1, 250);
    assert_false(STEP(&recovered, .kind = GLOBAL_SERVE, .epoch = 7));
    assert_true(STEP(&g, .kind = GLOBAL_SERVE, .epoch = 7) && !global_group_is_incomplete(&g));
}

static void late_commands_change_nothing(void **state) {
    (void)state;
    struct global_group g = serving;
    for (enum global_command_kind kind = GLOBAL_QUERY; kind <= GLOBAL_DISSOLVE; kind++)
        assert_false(STEP(&g, .kind = kind, .epoch = 4, .floor_ns = 900));
    assert_true(STEP(&g, .kind = GLOBAL_MARK, .epoch = 5, .floor_ns = 50) && g.floor_ns == 100);
    assert_true(STEP(&g, .kind = GLOBAL_DISSOLVE, .epoch = 6));
    assert_false(STEP(&g, .kind = GLOBAL_FENCE, .epoch = 6));
    assert_true(global_version_is_obsolete(&g, (struct global_version){900, 1}));
}

static void a_merge_is_suspect_only_if_the_parents_differ(void **state) {
    (void)state;
    struct global_group right = serving;
    right.floor_ns = 200;
    right.generation = 3;
    struct global_group g = global_group_merge(serving, right);
    assert_true(!g.suspect && g.floor_ns == 200 && g.generation == 0);
    right.epoch++;
    g = global_group_merge(serving, right);
    assert_true(g.suspect && g.epoch == 6 && g.phase == GLOBAL_SERVING && g.generation == 0);
    right.phase = GLOBAL_FILLING;
    assert_int_equal(global_group_merge(serving, right).phase, GLOBAL_FENCED);
    right = serving;
    global_group_recover(&right, 1, 150);
    g = global_group_merge(serving, right);
    assert_true(g.suspect && g.recovered_ns == 150);
}

static void a_local_write_beats_the_stored_version_and_the_floor(void **state) {
    (void)state;
    const struct global_version none = {0}, ahead = {700, 9};
    assert_int_equal(global_write_version(&serving, 500, none).time_ns, 500);
    assert_int_equal(global_write_version(&serving, 50, none).time_ns, 101);
    assert_int_equal(global_write_version(&serving, 500, ahead).time_ns, 701);
    assert_int_equal(global_write_version(&serving, 500, ahead).member, 2);
}

static void rows_win_by_time_then_member_then_bytes(void **state) {
    (void)state;
    const struct global_item ascending[] = {item_at(101, 3, "z"), item_at(102, 1, "y"),
                                            item_at(102, 2, ""), item_at(102, 2, "a"),
                                            item_at(102, 2, "b")};
    for (size_t i = 0; i < 5; i++)
        for (size_t k = 0; k < 5; k++)
            assert_int_equal(global_row_wins(&serving, ascending[i], ascending[k]), i > k);
    assert_false(global_row_wins(&serving, item_at(100, 1, "a"), item_at(0, 0, "")));
}

static void a_fill_needs_a_filling_group_and_no_version(void **state) {
    (void)state;
    struct global_group g = serving;
    assert_false(global_row_wins(&g, item_at(0, 0, "a"), item_at(0, 0, "")));
    g.phase = GLOBAL_FILLING;
    assert_true(global_row_wins(&g, item_at(0, 0, "a"), item_at(0, 0, "")));
    assert_false(global_row_wins(&g, item_at(0, 0, "a"), item_at(101, 1, "")));
}

static void a_suspect_group_neither_expires_nor_compares(void **state) {
    (void)state;
    struct global_group g = serving;
    assert_int_equal(global_expiry_limit_ns(&g, 500), 0);
    g.expires = true;
    assert_int_equal(global_expiry_limit_ns(&g, 500), 100);
    assert_true(global_group_may_compare(&g, 5, 100) && !global_group_may_compare(&g, 5, 99));
    global_group_recover(&g, 1, 150);
    assert_int_equal(global_expiry_limit_ns(&g, 500), 0);
    assert_false(global_group_may_compare(&g, 5, 100));
}

static void every_recovery_makes_all_locks_old(void **state) {
    (void)state;
    for (uint64_t random = 0; random <= UINT16_MAX; random++) {
        struct global_group g = serving;
        for (uint64_t generation = 1; generation < 3; generation++) {
            const uint64_t number = global_lock_number(&g, random);
            assert_true(number != 0 && !global_lock_predates_recovery(&g, number));
            global_group_recover(&g, generation, 150 * generation);
            assert_true(global_lock_predates_recovery(&g, number) && g.recovered_ns == 150);
        }
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fill_passes_through_every_phase),
        cmocka_unit_test(late_commands_change_nothing),
        cmocka_unit_test(a_merge_is_suspect_only_if_the_parents_differ),
        cmocka_unit_test(a_local_write_beats_the_stored_version_and_the_floor),
        cmocka_unit_test(rows_win_by_time_then_member_then_bytes),
        cmocka_unit_test(a_fill_needs_a_filling_group_and_no_version),
        cmocka_unit_test(a_suspect_group_neither_expires_nor_compares),
        cmocka_unit_test(every_recovery_makes_all_locks_old),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
