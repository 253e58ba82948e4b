/* The order of turns, in virtual time. */
#include "base/prng.h"
#include "core/turns/turns.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum {
    ACCOUNTS = 5,
    COST_NS_MAX = 500000,
    RUN_NS = 500000000,
};

struct world {
    struct turns turns;
    struct turns_account accounts[ACCOUNTS];
    struct turns_entry entries[ACCOUNTS];
    uint64_t now_ns;
};

static void world_init(struct world *w) {
    *w = (struct world){0};
    turns_init(&w->turns);
    for (size_t i = 0; i < ACCOUNTS; i++)
        turns_account_init(&w->accounts[i]);
}

static void push(struct world *w, size_t account, enum turns_kind kind, size_t entry) {
    turns_push(&w->turns, &w->accounts[account], kind, &w->entries[entry], w->now_ns);
}

static size_t take(struct world *w) {
    return (size_t)(turns_take(turns_next(&w->turns, w->now_ns)) - w->entries);
}

/* Account 0 is light, and the others always have work. Their recent use differs by at most one
 * turn, and each halving forgives half of that. */
static void run_seed(uint64_t seed) {
    struct tc_prng prng = tc_prng(seed);
    struct world w;
    uint64_t used_ns[ACCOUNTS] = {0};
    world_init(&w);
    for (size_t i = 1; i < ACCOUNTS; i++)
        push(&w, i, TURNS_NEW, i);
    while (w.now_ns < RUN_NS) {
        const size_t i = take(&w);
        const uint64_t ns = tc_prng_between(&prng, 1000, COST_NS_MAX / (i * i * i));
        w.now_ns += ns;
        used_ns[i] += ns;
        turns_charge(&w.accounts[i], ns, w.now_ns);
        push(&w, i, (enum turns_kind)tc_prng_below(&prng, TURNS_KIND_COUNT), i);
        if (used_ns[ACCOUNTS - 1] > COST_NS_MAX && tc_prng_chance(&prng, 1, 100)) {
            push(&w, 0, TURNS_NEW, 0);
            assert_int_equal(take(&w), 0);
            turns_charge(&w.accounts[0], 1000, w.now_ns);
        }
    }
    const uint64_t error_ns = (uint64_t)COST_NS_MAX * (2 + (RUN_NS >> TURNS_16_MS) / 2);
    for (size_t i = 2; i < ACCOUNTS; i++)
        assert_in_range(used_ns[i], used_ns[1] - error_ns, used_ns[1] + error_ns);
}

static void busy_accounts_get_equal_time_and_a_light_one_goes_first(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 10; seed++)
        run_seed(seed);
}

static void kinds_rotate(void **state) {
    (void)state;
    struct world w;
    world_init(&w);
    for (size_t kind = 0; kind < TURNS_KIND_COUNT; kind++)
        push(&w, 0, (enum turns_kind)kind, kind);
    for (size_t i = 0, last = take(&w); i < 10; i++) {
        push(&w, 0, (enum turns_kind)last, last);
        last = (last + 1) % TURNS_KIND_COUNT;
        assert_int_equal(take(&w), last);
    }
}

static void entries_can_be_held_moved_and_canceled(void **state) {
    (void)state;
    struct world w;
    world_init(&w);
    for (size_t i = 0; i < 4; i++)
        push(&w, 0, TURNS_NEW, i);
    w.accounts[0].is_held = true;
    assert_null(turns_next(&w.turns, 0));
    w.accounts[0].is_held = false;
    turns_move_to_front(&w.entries[2], TURNS_NEW);
    turns_cancel(&w.entries[0]);
    assert_int_equal(take(&w), 2);
    assert_int_equal(take(&w), 1);
    turns_cancel(&w.entries[3]);
    assert_false(turns_are_waiting(&w.turns));
}

static void background_work_does_not_count_as_delay(void **state) {
    (void)state;
    struct world w;
    world_init(&w);
    push(&w, 0, TURNS_BACKGROUND, 0);
    w.now_ns = 30;
    push(&w, 1, TURNS_CONTINUED, 1);
    assert_int_equal(turns_delay_ns(&w.turns, 100), 70);
}

static void use_is_forgotten(void **state) {
    (void)state;
    const struct turns_use use = {.amount = 800, .period = 1};
    assert_int_equal(turns_use_at(use, TURNS_1_S, 0), 800);
    assert_int_equal(turns_use_at(use, TURNS_1_S, UINT64_C(3) << TURNS_1_S), 200);
    assert_int_equal(turns_use_at(use, TURNS_1_S, UINT64_C(65) << TURNS_1_S), 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(busy_accounts_get_equal_time_and_a_light_one_goes_first),
        cmocka_unit_test(kinds_rotate),
        cmocka_unit_test(entries_can_be_held_moved_and_canceled),
        cmocka_unit_test(background_work_does_not_count_as_delay),
        cmocka_unit_test(use_is_forgotten),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
