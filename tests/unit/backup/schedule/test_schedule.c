/* The syntax of backup schedules, and their decisions under failures, downtime and wrong clocks. */
#include "base/minmax.h"
#include "base/prng.h"
#include "jobs/schedule/schedule.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define HOUR_MS UINT64_C(3600000)

enum {
    SEEDS = 500,
    STEPS = 300,
};

static bool parses(const char *text, struct backup_schedules *ret) {
    struct tc_buf problem = {0};
    const bool is_valid = backup_schedules_parse(tc_slice_str(text), ret, &problem);
    tc_buf_deinit(&problem);
    return is_valid;
}

static void invalid_text_is_rejected(void **state) {
    (void)state;
    static const char *const texts[] = {"daily",
                                        "every 0h keep 1 table t",
                                        "every 1 keep 1 table t",
                                        "every 1h keep 0 table t",
                                        "every 1h keep 7d table t",
                                        "every 1h keep 4294967297 table t",
                                        "every 1h keep 1",
                                        "every 1h keep 1 table",
                                        "every 1h keep 1 table a,b",
                                        "every 1h keep 1 table *a",
                                        "every 1h keep 1 tag env",
                                        "every 1h keep 1 tag =prod",
                                        "every 1h keep 1 table t; x"};
    struct backup_schedules all;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_false(parses(texts[i], &all));
}

static void the_longest_retention_of_a_period_governs(void **state) {
    (void)state;
    struct backup_schedules all;
    char name[BACKUP_SCHEDULE_NAME_BYTES];
    Tercet__Pb__Tag tag = {.key = (char[]){"my env"}, .value = (char[]){"a=b"}}, *tags = &tag;
    Tercet__Pb__TableDescriptor d = {.name = (char[]){"music"}, .tags = &tags, .n_tags = 1};
    assert_true(parses("every 1d keep 2 table *; every 24h  keep 7 tag my env=a=b ;"
                       "every 1d keep 7 table music; every 1h keep 1 table mu*;"
                       "every 1d keep 9 table mus; every 1d keep 9 tag my env=a;",
                       &all));
    assert_int_equal(all.count, 6);
    for (size_t i = 0; i < all.count; i++)
        assert_int_equal(backup_schedule_governs(&all, i, &d), i == 1 || i == 3);
    backup_schedule_name(&all.at[1], name);
    assert_string_equal(name, "scheduled$1d");
    d.name = (char[]){"tercet-canary-a"};
    assert_false(backup_schedule_selects(&all.at[0], &d));
}

static void failed_attempts_do_not_reset_the_overdue_time(void **state) {
    (void)state;
    const struct backup_schedule s = {.period_ms = 100, .keep = 1};
    const struct scheduled_backup series[] = {
        {150, SCHEDULED_AVAILABLE}, {210, SCHEDULED_UNUSABLE}, {310, SCHEDULED_UNUSABLE}};
    assert_int_equal(backup_schedule_decide(&s, series, 1, 199).overdue_ms, 0);
    assert_int_equal(backup_schedule_decide(&s, series, 3, 350).overdue_ms, 150);
    assert_int_equal(backup_schedule_decide(&s, series + 1, 2, 350).overdue_ms, 140);
}

struct series {
    struct scheduled_backup at[STEPS];
    size_t count;
};

static size_t count_proven(const struct series *b, uint64_t now_ms) {
    size_t count = 0;
    for (size_t i = 0; i < b->count; i++)
        count +=
            b->at[i].state == SCHEDULED_PROVEN && b->at[i].created_ms / HOUR_MS <= now_ms / HOUR_MS;
    return count;
}

static void decide_and_check(const struct backup_schedule *s, struct series *b, uint64_t now_ms) {
    const struct backup_decision d = backup_schedule_decide(s, b->at, b->count, now_ms);
    const size_t proven = count_proven(b, now_ms);
    assert_true(d.delete_count == 0 || proven >= s->keep);
    b->count -= d.delete_count;
    memmove(b->at, b->at + d.delete_count, b->count * sizeof *b->at);
    assert_int_equal(count_proven(b, now_ms), min_u64(proven, s->keep));
    if (d.creates) {
        size_t i = b->count++;
        for (; i > 0 && b->at[i - 1].created_ms > now_ms; i--)
            b->at[i] = b->at[i - 1];
        b->at[i] = (struct scheduled_backup){now_ms, SCHEDULED_UNUSABLE};
    }
    size_t current = 0;
    for (size_t i = 0; i < b->count; i++)
        current += b->at[i].created_ms / HOUR_MS == now_ms / HOUR_MS;
    assert_int_equal(current, 1);
    const struct backup_decision again = backup_schedule_decide(s, b->at, b->count, now_ms);
    assert_true(!again.creates && again.delete_count == 0);
}

static void each_period_gets_one_backup_and_good_ones_survive(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct tc_prng prng = tc_prng(seed);
        const struct backup_schedule s = {.period_ms = HOUR_MS, .keep = 1 + (uint32_t)(seed % 5)};
        const uint64_t failure_percent = tc_prng_below(&prng, 100);
        struct series b = {0};
        uint64_t now_ms = 500000 * HOUR_MS;
        for (int step = 0; step < STEPS; step++) {
            const uint64_t event = tc_prng_below(&prng, 30); /* 0: downtime; 1: a wrong clock */
            now_ms += tc_prng_below(&prng, event == 0 ? 1000 * HOUR_MS : HOUR_MS);
            decide_and_check(&s, &b, event == 1 ? tc_prng_below(&prng, 2 * now_ms) : now_ms);
            struct scheduled_backup *changed = &b.at[tc_prng_below(&prng, b.count)];
            changed->state = tc_prng_below(&prng, 100) < failure_percent ? SCHEDULED_UNUSABLE
                             : changed->state == SCHEDULED_UNUSABLE      ? SCHEDULED_AVAILABLE
                                                                         : SCHEDULED_PROVEN;
        }
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(invalid_text_is_rejected),
        cmocka_unit_test(the_longest_retention_of_a_period_governs),
        cmocka_unit_test(failed_attempts_do_not_reset_the_overdue_time),
        cmocka_unit_test(each_period_gets_one_backup_and_good_ones_survive),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
