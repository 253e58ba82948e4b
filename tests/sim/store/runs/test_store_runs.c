/* Tests of the store simulator: the correct store passes, and a seed always gives the same run. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sim/store/faults/rollback.h"
#include "sim/store/scenario.h"
#include "sim/store/world.h"

enum {
    CLEAN_SEEDS = 5,
    STRANDED_SEEDS_MAX = 30, /* not every run reaches the last stage */
};

static void test_random_seeds_pass(void **state) {
    (void)state;
    struct world_result sum = {0};
    for (uint64_t seed = 1; seed <= CLEAN_SEEDS; seed++) {
        struct world_result r = world_run(NULL, seed, NULL, NULL);
        if (!r.ok)
            fail_msg("seed %lu: %s", (unsigned long)seed, r.failure);
        assert_true(r.acked_count > 0);
        sum.restart_count += r.restart_count;
        sum.fault_count += r.fault_count;
    }
    assert_true(sum.restart_count > 0 && sum.fault_count > CLEAN_SEEDS);
}

static void hash_line(void *user, const char *line) {
    uint64_t *hash = user;
    for (; *line; line++)
        *hash = (*hash ^ (uint8_t)*line) * 0x100000001b3u;
}

static void test_same_seed_same_run(void **state) {
    (void)state;
    uint64_t lines[2] = {1, 1};
    struct world_result plain = world_run(NULL, 7, NULL, NULL);
    struct world_result first = world_run(NULL, 7, hash_line, &lines[0]);
    struct world_result again = world_run(NULL, 7, hash_line, &lines[1]);
    assert_true(plain.hash == first.hash && first.hash == again.hash);
    assert_true(plain.event_count == again.event_count);
    assert_true(lines[0] == lines[1] && lines[0] != 1);
    assert_true(world_run(NULL, 8, NULL, NULL).hash != plain.hash);
}

static struct world_result run_passing(const struct world_scenario *scenario, uint64_t seed) {
    assert_non_null(scenario);
    struct world_result r = world_run(scenario, seed, NULL, NULL);
    if (!r.ok)
        fail_msg("scenario %s, seed %lu: %s", scenario->name, (unsigned long)seed, r.failure);
    return r;
}

static void test_scenarios_pass(void **state) {
    (void)state;
    for (const struct world_scenario *s = world_scenarios; s->name; s++)
        (void)run_passing(s, 1);
}

/* The last storage replica of a group lags behind what its log replica has trimmed. It must lead
 * again with entries from the archive, although some responses of the archive are corrupt. */
static void test_entries_come_back_from_the_archive(void **state) {
    (void)state;
    uint64_t restored = 0;
    for (uint64_t seed = 1; seed <= STRANDED_SEEDS_MAX && restored == 0; seed++)
        restored = run_passing(world_scenario_find("stranded"), seed).restored_count;
    assert_true(restored > 0);
}

static void test_a_node_is_started_from_an_old_copy(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= WORLD_ROLLBACK_CASES; seed++)
        assert_true(run_passing(world_scenario_find("rollback"), seed).acked_count > 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_random_seeds_pass),
        cmocka_unit_test(test_same_seed_same_run),
        cmocka_unit_test(test_entries_come_back_from_the_archive),
        cmocka_unit_test(test_scenarios_pass),
        cmocka_unit_test(test_a_node_is_started_from_an_old_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
