/* Runs peers that crash, restart and lose polls, and checks who takes which key. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/hash.h"
#include "base/prng.h"
#include "core/membership/membership.h"

enum {
    PEERS = 5,
    KEYS = 1000,
    LIFETIME = 5, /* polls */
};

struct world {
    struct membership views[PEERS];
    uint64_t polls[PEERS];
    struct {
        uint64_t version, silent_polls;
    } model[PEERS][PEERS];    /* what each view should know of each peer */
    uint64_t versions[PEERS]; /* 0: no record */
    bool runs[PEERS];
    uint64_t wall_ms;
};

static void set_running(struct world *w, size_t i, bool runs) {
    membership_deinit(&w->views[i]);
    memset(w->model[i], 0, sizeof w->model[i]);
    w->polls[i] = 0;
    w->runs[i] = runs;
}

static void set_all_running(struct world *w, bool runs) {
    for (size_t i = 0; i < PEERS; i++)
        set_running(w, i, runs);
}

static uint64_t score(uint64_t id, struct tc_slice work, uint64_t salt) {
    return tc_hash64(work, id + salt * PEERS);
}

static uint32_t rank_of(const struct world *w, size_t self, uint64_t key) {
    return membership_rank(&w->views[self], self, score, tc_slice(&key, sizeof key), key);
}

/* This is all that happens in a poll that fails. */
static void tick(struct world *w, size_t self) {
    membership_expire(&w->views[self], ++w->polls[self], LIFETIME);
    size_t live = 0;
    for (size_t i = 0; i < PEERS; i++)
        live += ++w->model[self][i].silent_polls < LIFETIME && w->model[self][i].version != 0;
    assert_int_equal(membership_count(&w->views[self]), live);
}

static void poll_once(struct world *w, size_t self) {
    struct membership *m = &w->views[self];
    struct membership_peer listed[PEERS];
    size_t count = 0;
    bool changed = false;
    tick(w, self);
    for (size_t step = 1; step < PEERS; step++) {
        const size_t i = (self + step) % PEERS;
        changed |= (w->model[self][i].version == 0) != (w->versions[i] == 0);
        if (w->model[self][i].version != w->versions[i])
            w->model[self][i].silent_polls = 0;
        w->model[self][i].version = w->versions[i];
        if (w->versions[i] != 0)
            listed[count++] = membership_observe(m, i, w->versions[i], w->polls[self]);
    }
    assert_int_equal(membership_replace(m, tc_slice(listed, count * sizeof *listed)), changed);
    w->wall_ms += 100;
    w->versions[self] = membership_next_version(w->versions[self], w->wall_ms);
    for (size_t i = 0; i < count; i++)
        if (!membership_is_live(m, listed[i]))
            w->versions[listed[i].id] = 0;
}

static void poll_all(struct world *w, int rounds) {
    for (int round = 0; round < rounds; round++)
        for (size_t i = 0; i < PEERS; i++)
            if (w->runs[i])
                poll_once(w, i);
}

/* Assert that the running peers have the ranks 0, 1, 2 and so on, and return the first. */
static size_t owner_of(const struct world *w, uint64_t key) {
    size_t owner = 0;
    unsigned ranks = 0, running = 0;
    for (size_t i = 0; i < PEERS; i++)
        if (w->runs[i]) {
            running++;
            ranks |= 1U << rank_of(w, i, key);
            if (rank_of(w, i, key) == 0)
                owner = i;
        }
    assert_int_equal(ranks, (1U << running) - 1);
    return owner;
}

static void only_the_keys_of_a_dead_peer_move(void **state) {
    (void)state;
    struct world w = {0};
    size_t before[KEYS], counts[PEERS] = {0};
    set_all_running(&w, true);
    poll_all(&w, 2);
    for (uint64_t key = 0; key < KEYS; key++)
        counts[before[key] = owner_of(&w, key)]++;
    for (size_t i = 0; i < PEERS; i++)
        assert_in_range(counts[i], KEYS / PEERS * 3 / 4, KEYS / PEERS * 5 / 4);
    set_running(&w, 2, false);
    poll_all(&w, LIFETIME - 1);
    assert_int_equal(membership_count(&w.views[0]) + 1, PEERS);
    poll_all(&w, 2);
    assert_true(membership_count(&w.views[0]) + 1 == PEERS - 1 && w.versions[2] == 0);
    for (uint64_t key = 0; key < KEYS; key++)
        assert_true(owner_of(&w, key) == before[key] || before[key] == 2);
    set_all_running(&w, false);
}

static void a_peer_that_cannot_poll_takes_everything(void **state) {
    (void)state;
    struct world w = {0};
    set_all_running(&w, true);
    poll_all(&w, 2);
    for (int i = 0; i < LIFETIME; i++)
        tick(&w, 0);
    for (uint64_t key = 0; key < KEYS; key++)
        assert_int_equal(rank_of(&w, 0, key), 0);
    set_all_running(&w, false);
}

static void every_key_has_one_owner_after_any_faults(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 100; seed++) {
        struct tc_prng prng = tc_prng(seed);
        struct world w = {0};
        set_all_running(&w, true);
        for (int step = 0; step < 200; step++) {
            size_t i = tc_prng_below(&prng, PEERS), choice = tc_prng_below(&prng, 10);
            if (choice == 0)
                set_running(&w, i, i == seed % PEERS || tc_prng_chance(&prng, 1, 2));
            else if (w.runs[i] && choice < 4)
                tick(&w, i);
            else if (w.runs[i])
                poll_once(&w, i);
        }
        poll_all(&w, LIFETIME + 2);
        for (uint64_t key = 0; key < KEYS; key += 10)
            (void)owner_of(&w, key);
        set_all_running(&w, false);
    }
}

static void a_new_record_is_not_taken_for_the_deleted_one(void **state) {
    (void)state;
    struct world w = {0};
    poll_once(&w, 0);
    for (int i = 0; i < LIFETIME; i++) {
        poll_once(&w, 1);
        poll_once(&w, 2);
    }
    poll_once(&w, 1);
    assert_int_equal(w.versions[0], 0);
    poll_once(&w, 0);
    poll_once(&w, 2); /* which has not seen the deletion */
    assert_int_not_equal(w.versions[0], 0);
    set_all_running(&w, false);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_keys_of_a_dead_peer_move),
        cmocka_unit_test(a_peer_that_cannot_poll_takes_everything),
        cmocka_unit_test(every_key_has_one_owner_after_any_faults),
        cmocka_unit_test(a_new_record_is_not_taken_for_the_deleted_one),
    };
    return cmocka_run_group_tests_name("membership", tests, NULL, NULL);
}
