/* Runs scrubbers that crash, restart and lose polls, and checks who takes which key. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/prng.h"
#include "scrubber/share/share.h"

enum {
    SCRUBBERS = 5,
    KEYS = 1000,
};

static const char *const names[SCRUBBERS] = {"scrubber-a", "scrubber-b", "scrubber-c", "d", "e"};

struct world {
    struct scrub_share views[SCRUBBERS];
    uint64_t versions[SCRUBBERS]; /* 0: no record */
    bool runs[SCRUBBERS];
    uint64_t wall_ms;
};

static void set_running(struct world *w, size_t i, bool runs) {
    scrub_share_deinit(&w->views[i]);
    w->views[i] = (struct scrub_share){.name = tc_slice_str(names[i])};
    w->runs[i] = runs;
}

static void set_all_running(struct world *w, bool runs) {
    for (size_t i = 0; i < SCRUBBERS; i++)
        set_running(w, i, runs);
}

static void poll_once(struct world *w, size_t self) {
    struct system_record all[SCRUBBERS], listed[SCRUBBERS];
    size_t count = 0;
    for (size_t i = 0; i < SCRUBBERS; i++) {
        all[i] = (struct system_record){.name = tc_slice_str(names[i]), .version = w->versions[i]};
        if (w->versions[i] != 0)
            listed[count++] = all[i];
    }
    scrub_share_observe(&w->views[self], listed, count);
    w->versions[self] = scrub_share_next_version(w->versions[self], w->wall_ms += 100);
    for (size_t i = 0; i < SCRUBBERS; i++)
        if (scrub_share_has_expired(&w->views[self], &all[i]))
            w->versions[i] = 0;
}

static void poll_all(struct world *w, int rounds) {
    for (int round = 0; round < rounds; round++)
        for (size_t i = 0; i < SCRUBBERS; i++)
            if (w->runs[i])
                poll_once(w, i);
}

/* Assert that exactly one running scrubber takes the key, and return it. */
static size_t owner_of(const struct world *w, uint64_t key) {
    size_t owner = SCRUBBERS;
    for (size_t i = 0; i < SCRUBBERS; i++)
        if (w->runs[i] && scrub_share_takes(&w->views[i], key)) {
            assert_int_equal(owner, SCRUBBERS);
            owner = i;
        }
    assert_true(owner < SCRUBBERS);
    return owner;
}

static void only_the_keys_of_a_dead_scrubber_move(void **state) {
    (void)state;
    struct world w = {0};
    size_t before[KEYS], counts[SCRUBBERS] = {0};
    set_all_running(&w, true);
    poll_all(&w, 2);
    for (uint64_t key = 0; key < KEYS; key++)
        counts[before[key] = owner_of(&w, key)]++;
    for (size_t i = 0; i < SCRUBBERS; i++)
        assert_in_range(counts[i], KEYS / SCRUBBERS * 3 / 4, KEYS / SCRUBBERS * 5 / 4);
    set_running(&w, 2, false);
    poll_all(&w, SCRUB_SHARE_POLLS - 1);
    assert_int_equal(scrub_share_count(&w.views[0]), SCRUBBERS);
    poll_all(&w, 2);
    assert_true(scrub_share_count(&w.views[0]) == SCRUBBERS - 1 && w.versions[2] == 0);
    for (uint64_t key = 0; key < KEYS; key++)
        assert_true(owner_of(&w, key) == before[key] || before[key] == 2);
    set_all_running(&w, false);
}

static void a_scrubber_that_cannot_poll_takes_everything(void **state) {
    (void)state;
    struct world w = {0};
    set_all_running(&w, true);
    poll_all(&w, 2);
    for (int i = 0; i < SCRUB_SHARE_POLLS; i++)
        scrub_share_miss(&w.views[0]);
    for (uint64_t key = 0; key < KEYS; key++)
        assert_true(scrub_share_takes(&w.views[0], key));
    set_all_running(&w, false);
}

static void every_key_has_one_owner_after_any_faults(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 100; seed++) {
        struct tc_prng prng = tc_prng(seed);
        struct world w = {0};
        set_all_running(&w, true);
        for (int step = 0; step < 200; step++) {
            size_t i = tc_prng_below(&prng, SCRUBBERS), choice = tc_prng_below(&prng, 10);
            if (choice == 0)
                set_running(&w, i, i == seed % SCRUBBERS || tc_prng_chance(&prng, 1, 2));
            else if (w.runs[i] && choice < 4)
                scrub_share_miss(&w.views[i]);
            else if (w.runs[i])
                poll_once(&w, i);
        }
        poll_all(&w, SCRUB_SHARE_POLLS + 2);
        for (uint64_t key = 0; key < KEYS; key += 10)
            (void)owner_of(&w, key);
        set_all_running(&w, false);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_keys_of_a_dead_scrubber_move),
        cmocka_unit_test(a_scrubber_that_cannot_poll_takes_everything),
        cmocka_unit_test(every_key_has_one_owner_after_any_faults),
    };
    return cmocka_run_group_tests_name("share", tests, NULL, NULL);
}
