/* Runs the simulation of world.h. Usage: test_trigger_delivery [FIRST_SEED COUNT] */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/mutant.h"
#include "world.h"

#include <inttypes.h>
#include <stdlib.h>

static uint64_t first_seed = 1, seed_count = 100;

static bool finds_violation(const char *mutant) {
    tc_mutant = mutant;
    for (uint64_t seed = first_seed; seed < first_seed + seed_count; seed++) {
        const char *violation = world_run(seed);
        if (violation) {
            print_message("%s, seed %" PRIu64 ": %s\n", mutant ? mutant : "no mutant", seed,
                          violation);
            return true;
        }
    }
    return false;
}

static void guarantees_hold(void **state) {
    (void)state;
    assert_false(finds_violation(NULL));
}

static void mutants_are_caught(void **state) {
    (void)state;
    assert_true(finds_violation("trigger-checkpoints-before-ack"));
    assert_true(finds_violation("trigger-starts-child-early"));
    assert_true(finds_violation("trigger-starts-stream-early"));
    assert_true(finds_violation("trigger-steals-lease"));
    assert_true(finds_violation("trigger-resends-stored-records"));
}

#define TRIMMED(advice, members)                                                                   \
    "{\"message\":\"The data you are trying to access has been trimmed" advice "\"" members "}"

static struct trigger_task task_after_loss(const char *response, bool expired) {
    const struct trigger_page page = {.gap_end = trigger_parse_gap_end(tc_slice_str(response)),
                                      .gap_end_unknown =
                                          trigger_is_gap_end_unknown(tc_slice_str(response))};
    struct trigger_task t = {
        .shard.expired = expired, .prng = tc_prng(1), .in_flight = TRIGGER_READ};
    trigger_task_read(&t, TC_ENOTFOUND, &page, /* now_ms= */ 0);
    assert_true(t.alarm);
    return t;
}

static void a_shard_is_skipped_only_if_nothing_is_left(void **state) {
    (void)state;
    assert_false(task_after_loss(TRIMMED("", ""), /* expired= */ false).at_end);
    assert_true(task_after_loss(TRIMMED("", ""), /* expired= */ true).at_end);
    assert_true(
        task_after_loss(TRIMMED("", ",\"TercetShardEnded\":true"), /* expired= */ false).at_end);
    assert_false(
        task_after_loss(TRIMMED(". AFTER_SEQUENCE_NUMBER 17", ""), /* expired= */ false).at_end);
}

static bool ends_after(enum trigger_action action, tc_err err, struct trigger_sequence position) {
    struct trigger_task t = {
        .shard.last = {"17"}, .position.after = position, .prng = tc_prng(1), .in_flight = action};
    t.iterator[0] = action == TRIGGER_READ ? 'i' : '\0';
    trigger_task_read(&t, err, &(struct trigger_page){.gap_end_unknown = true}, /* now_ms= */ 0);
    assert_int_equal(t.alarm, err == TC_ENOTFOUND);
    return t.at_end;
}

static void a_failed_read_does_not_hide_a_final_gap(void **state) {
    const struct trigger_sequence last = {"17"}, dropped = {"18"};
    (void)state;
    assert_false(ends_after(TRIGGER_READ, TC_EUNAVAILABLE, last));
    assert_false(ends_after(TRIGGER_LOCATE, TC_EUNAVAILABLE, last));
    assert_false(ends_after(TRIGGER_READ, TC_ESTALE, last));
    assert_true(ends_after(TRIGGER_LOCATE, TC_ESTALE, last));
    assert_true(ends_after(TRIGGER_READ, TC_ENOTFOUND, last));
    assert_true(ends_after(TRIGGER_READ, TC_EUNAVAILABLE, dropped));
}

int main(int argc, char **argv) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(guarantees_hold),
                                       cmocka_unit_test(a_shard_is_skipped_only_if_nothing_is_left),
                                       cmocka_unit_test(a_failed_read_does_not_hide_a_final_gap),
                                       cmocka_unit_test(mutants_are_caught)};
    if (argc == 3) {
        first_seed = strtoull(argv[1], NULL, 10);
        seed_count = strtoull(argv[2], NULL, 10);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
