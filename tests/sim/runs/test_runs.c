/* Tests of the core simulator: the correct core passes, a seed always gives the same run, and the
 * mutants are caught as tests/sim/core/mutants.txt says. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/mutant.h"
#include "sim/core/scenario.h"
#include "source_dir.h"

enum {
    CLEAN_SEEDS = 16,
    SCENARIO_SEEDS = 4,
};

static void test_random_seeds_pass(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= CLEAN_SEEDS; seed++) {
        struct sim_result r = sim_run(seed, NULL, NULL);
        if (!r.ok)
            fail_msg("seed %lu: %s", (unsigned long)seed, r.failure);
        assert_true(r.acked_count > 0 && r.election_count > 0);
    }
}

static void hash_line(void *user, const char *line) {
    uint64_t *hash = user;
    for (; *line; line++)
        *hash = (*hash ^ (uint8_t)*line) * 0x100000001b3u;
}

static void test_same_seed_same_run(void **state) {
    (void)state;
    uint64_t lines[2] = {1, 1};
    struct sim_result plain = sim_run(3, NULL, NULL);
    struct sim_result first = sim_run(3, hash_line, &lines[0]);
    struct sim_result again = sim_run(3, hash_line, &lines[1]);
    assert_true(plain.hash == first.hash && first.hash == again.hash);
    assert_true(lines[0] == lines[1] && lines[0] != 1);
    assert_true(sim_run(4, NULL, NULL).hash != plain.hash);
}

static void test_scenarios_pass(void **state) {
    (void)state;
    for (const struct sim_scenario *s = sim_scenarios; s->name; s++) {
        for (uint64_t seed = 1; seed <= SCENARIO_SEEDS; seed++) {
            struct sim_result r = sim_scenario_run(s, seed, NULL, NULL);
            if (!r.ok)
                fail_msg("scenario %s, seed %lu: %s", s->name, (unsigned long)seed, r.failure);
        }
    }
}

/* The seeds run in a child process, because a failed assertion also counts as catching the mutant.
 */
static bool is_caught(const char *mutant, const struct sim_scenario *scenario, unsigned seeds) {
    fflush(stdout);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        tc_mutant = mutant;
        if (freopen("/dev/null", "w", stderr) == NULL)
            _exit(0);
        for (uint64_t seed = 1; seed <= seeds; seed++)
            if (!sim_scenario_run(scenario, seed, NULL, NULL).ok)
                _exit(1);
        _exit(0);
    }
    int status = 0;
    assert_true(waitpid(child, &status, 0) == child);
    return !WIFEXITED(status) || WEXITSTATUS(status) != 0;
}

/* Mutants that are caught by a script are skipped here; tests/script runs those. */
static void test_mutants_are_caught(void **state) {
    (void)state;
    char line[512], mutant[64], how[128], name[32];
    unsigned seeds = 0, tested = 0;
    FILE *list = fopen(TC_SOURCE_DIR "/tests/sim/core/mutants.txt", "r");
    assert_non_null(list);
    while (fgets(line, sizeof line, list)) {
        const struct sim_scenario *scenario = NULL;
        if (line[0] == '#' || sscanf(line, "%63s | %*[^|]| %127[^\n]", mutant, how) != 2)
            continue;
        if (sscanf(how, "scenario %31s seeds %u", name, &seeds) == 2) {
            scenario = sim_scenario_find(name);
            assert_non_null(scenario);
        } else if (sscanf(how, "seeds %u", &seeds) != 1) {
            continue;
        }
        if (!is_caught(mutant, scenario, seeds))
            fail_msg("mutant %s survives \"%s\"", mutant, how);
        tested++;
    }
    fclose(list);
    assert_true(tested > 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_random_seeds_pass),
        cmocka_unit_test(test_same_seed_same_run),
        cmocka_unit_test(test_scenarios_pass),
        cmocka_unit_test(test_mutants_are_caught),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
