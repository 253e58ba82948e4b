/* The simulator's own test: the clean core passes, one seed is one run, and deliberate faults in
 * the core are found within a stated number of seeds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/mutant.h"
#include "sim/core/cluster.h"

enum {
    CLEAN_SEEDS = 16,
};

static void test_clean(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= CLEAN_SEEDS; seed++) {
        struct sim_result r = sim_run(seed, NULL, NULL);
        if (!r.ok)
            fail_msg("seed %lu: %s", (unsigned long)seed, r.failure);
        assert_true(r.acked_count > 0 && r.election_count > 0);
    }
}

static void count_line(void *user, const char *line) {
    uint64_t *hash = user;
    for (; *line; line++)
        *hash = (*hash ^ (uint8_t)*line) * 0x100000001b3u;
}

static void test_same_seed_same_run(void **state) {
    (void)state;
    uint64_t lines[2] = {1, 1};
    struct sim_result plain = sim_run(3, NULL, NULL);
    struct sim_result first = sim_run(3, count_line, &lines[0]);
    struct sim_result again = sim_run(3, count_line, &lines[1]);
    assert_true(plain.hash == first.hash && first.hash == again.hash);
    assert_true(lines[0] == lines[1] && lines[0] != 1);
    assert_true(sim_run(4, NULL, NULL).hash != plain.hash);
}

/* Seeds that once failed. */
static void test_kept_seeds(void **state) {
    (void)state;
    static const uint64_t kept[] = {
        2947,  /* an unreadable committed entry that only the archive had left nobody who could lead
                */
        31406, /* a log that ended below its leader's base was offered the same copy for ever */
        50175, /* likewise */
        107507,  /* the only one that could lead had an unreadable entry that was never chosen */
        110743,  /* the atlas lost the disk with the last copy of an entry that had rotted */
        305852,  /* a candidate asked for the same page again, of which it held all */
        207220,  /* an unreadable CONF below the leader's base: nothing could give it back */
        509474,  /* a hand-over by choice was given up after the leader had been removed */
        703511,  /* a better log came while an unreadable entry of a worse one was looked for */
        711151,  /* the administrator cleaned up the leader it looked at, and spoke to it */
        708608,  /* a snapshot from before its removal made an outcast forget that */
        2002462, /* the only storage replica left before its successor knew that it was a member */
        2006509, /* who was to survive a lost quorum had been replaced */
        2018028, /* the new members of a joint configuration lost their only storage replica */
        706075, /* a read and the resignation that was due in one step: the judge looked after it */
        205435, /* the administrator replaced the last replica that could lead: itself */
        1001662, /* the others were lost before the log behind a snapshot had come, and the survivor
                  * led from where its log ended */
    };
    for (size_t i = 0; i < sizeof kept / sizeof kept[0]; i++) {
        struct sim_result r = sim_run(kept[i], NULL, NULL);
        if (!r.ok)
            fail_msg("seed %lu: %s", (unsigned long)kept[i], r.failure);
    }
}

/* In a child, because an assertion of the core ends the process: that counts as found. */
static bool found_within(const char *mutant, uint64_t first, uint64_t seeds) {
    fflush(stdout);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        tc_mutant = mutant;
        if (freopen("/dev/null", "w", stderr) == NULL)
            _exit(0);
        for (uint64_t seed = first; seed < first + seeds; seed++)
            if (!sim_run(seed, NULL, NULL).ok)
                _exit(1);
        _exit(0);
    }
    int status = 0;
    assert_true(waitpid(child, &status, 0) == child);
    return !WIFEXITED(status) || WEXITSTATUS(status) != 0;
}

/* The other mutants have scripted scenarios: tests/script, and the whole list
 * with the same bounds is tests/sim/core/mutants.txt. */
static void test_mutants_are_found(void **state) {
    (void)state;
    static const struct {
        const char *mutant;
        uint64_t first; /* some need a seed that aims at leaders: start near one */
        uint64_t seeds;
    } table[] = {{"follower-acks-before-sync", 1, 20},
                 {"leader-counts-unsynced-entry", 1, 20},
                 {"promise-not-durable", 1, 20},
                 {"accept-stale-ballot", 1, 20},
                 {"read-without-lease", 1, 20},
                 {"lease-starts-at-ack", 1, 20},
                 {"no-quarantine-after-start", 20, 40},
                 {"promise-during-grant", 1, 20},
                 {"leader-skips-adoption", 1, 40},
                 {"adopt-longest-log", 1, 20},
                 {"overlapping-config-changes", 1, 40},
                 {"no-joint-config", 1, 40},
                 {"truncate-corrupt-entry", 1, 20},
                 {"trim-unarchived-log", 1, 20},
                 {"log-replica-skips-unarchived", 1, 20},
                 {"restart-commits-whole-log", 1, 20},
                 {"commit-beyond-match", 1, 40},
                 {"lease-check-stale-clock", 130, 40},
                 {"failed-condition-without-lease", 1, 40},
                 {"follower-serves-strong-read", 1, 20},
                 {"clock-stops-in-pause", 1, 20},
                 {"excessive-clock-drift", 90, 40},
                 {"nondeterministic-apply", 1, 20},
                 {"commit-by-old-config", 1, 20},
                 {"forget-ballot-rounds", 1, 20},
                 {"archiver-skips-entry", 1, 20},
                 {"adopt-without-prefix-check", 20, 40},
                 {"drop-unreadable-entry", 1, 20},
                 {"joint-quorum-one-set", 1, 40}};
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++)
        if (!found_within(table[i].mutant, table[i].first, table[i].seeds))
            fail_msg("mutant %s survives %lu seeds", table[i].mutant,
                     (unsigned long)table[i].seeds);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_clean),
        cmocka_unit_test(test_same_seed_same_run),
        cmocka_unit_test(test_kept_seeds),
        cmocka_unit_test(test_mutants_are_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
