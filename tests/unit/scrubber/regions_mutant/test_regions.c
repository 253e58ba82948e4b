/* Seeded properties of the comparison of regions, and the rules for holding the floor. */
#include "mutant_rule.h"

#include "core/key/key.h"
#include "env/sim/sim.h"
#include "model.h"
#include "replicator/global/hold.h"

enum {
    SEEDS = 500,
};

struct trial {
    struct model model;
    struct regions_session session;
    struct regions_range range;
    size_t differences;
    size_t ranges;
    uint32_t reports[MODEL_KEYS];
    uint32_t blamed[MODEL_KEYS]; /* one bit for each region */
};

static void on_key(void *user, const struct regions_difference *d) {
    struct trial *t = user;
    const size_t key = (d->key.data[0] - 1u) % MODEL_KEYS;
    t->reports[key]++;
    for (size_t i = 0; d->majority != SIZE_MAX && i < t->model.count; i++)
        t->blamed[key] |= (uint32_t)regions_copies_differ(d->copies[i], d->copies[d->majority])
                          << i;
}

static void on_range(void *user, const struct regions_member *m, struct regions_range range) {
    (void)m;
    (void)range;
    ((struct trial *)user)->ranges++;
}

static void begin_idle(struct trial *t, uint64_t seed, size_t regions) {
    *t = (struct trial){.differences = 0};
    model_init(&t->model, seed, regions);
}

/* In a quarter of the trials, the floor is still 0. */
static void begin_random(struct trial *t, uint64_t seed) {
    struct tc_prng *rng = &t->model.rng;
    begin_idle(t, seed, 2 + seed % (MODEL_REGIONS_MAX - 1));
    t->model.write_percent = tc_prng_below(rng, 101);
    model_run(&t->model, 100 * tc_prng_below(rng, 4));
    if (tc_prng_chance(rng, 1, 2))
        t->range.start = model_key(tc_prng_below(rng, MODEL_KEYS / 2));
    if (tc_prng_chance(rng, 1, 2))
        t->range.end = model_key(tc_prng_between(rng, MODEL_KEYS / 2, MODEL_KEYS - 1));
}

/* Return true if every member was compared. This ends the trial. */
static bool scrub(struct trial *t) {
    struct sim_fs *fs = sim_fs_new(1);
    bool is_complete = true;
    t->session = model_session(&t->model);
    assert_true(regions_hold(&t->session, 0));
    model_run(&t->model, 20);
    struct reference *reference = model_reference(&t->model, sim_fs_fs(fs), t->range);
    const uint64_t claimed_rows = tc_prng_below(&t->model.rng, 8000); /* varies the page size */
    t->differences = regions_compare(
        &(struct regions_comparison){.session = &t->session,
                                     .reference = reference,
                                     .range = t->range,
                                     .reference_rows = claimed_rows,
                                     .request_keys = tc_prng_between(&t->model.rng, 1, 60),
                                     .on_key = on_key,
                                     .on_range = on_range,
                                     .user = t});
    regions_release(&t->session);
    for (size_t i = 0; i < t->model.count; i++) {
        is_complete &= regions_takes_part(&t->session.members[i]);
        assert_true(t->model.regions[i].progress.hold == 0 || t->model.regions[i].calls_left == 0);
    }
    reference_free(reference);
    sim_fs_free(fs);
    model_deinit(&t->model);
    return is_complete;
}

/* Change, remove or add the item, without a version. */
static void damage(struct trial *t, size_t region, size_t key) {
    uint64_t *value = &t->model.regions[region].items[key].value;
    *value = *value != 0 && tc_prng_chance(&t->model.rng, 1, 2) ? 0 : *value + 1000;
}

/* ---- the comparison */

static bool writes_raise_no_alarm(void) {
    struct trial t;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin_random(&t, seed);
        if (!scrub(&t) || t.differences > 0)
            return false;
    }
    return true;
}

static bool a_lost_hold_raises_no_alarm(void) {
    struct trial t;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin_random(&t, seed);
        t.model.loses_holds = true;
        (void)scrub(&t);
        if (t.differences > 0)
            return false;
    }
    return true;
}

static bool exactly_the_damaged_copies_are_named(void) {
    struct trial t;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        uint32_t wrong[MODEL_KEYS] = {0};
        begin_random(&t, seed);
        for (size_t key = 0; key < MODEL_KEYS; key += MODEL_COLD_EVERY) {
            const size_t region = tc_prng_below(&t.model.rng, 8 * t.model.count);
            if (region >= t.model.count)
                continue;
            damage(&t, region, key);
            wrong[key] = (uint32_t)key_in_range(model_key(key), t.range.start, t.range.end)
                         << region;
        }
        if (!scrub(&t) || t.ranges > 0)
            return false;
        for (size_t key = 0; key < MODEL_KEYS; key++)
            if (t.reports[key] != (wrong[key] != 0) ||
                t.blamed[key] != (t.model.count > 2 ? wrong[key] : 0))
                return false;
    }
    return true;
}

static void each_key_is_counted_once(void **state) {
    struct trial t;
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        uint64_t items = 0, recent = 0;
        begin_idle(&t, seed, 2);
        for (size_t key = 0; key < MODEL_KEYS; key++) {
            const size_t writer = tc_prng_below(&t.model.rng, 6);
            if (writer < 2)
                t.model.regions[writer].items[key] = (struct model_item){1, key % 2, true};
            recent += writer < 2;
            items += writer >= 2 && t.model.regions[0].items[key].value != 0;
        }
        assert_true(scrub(&t));
        assert_int_equal(t.session.members[1].compared, items);
        assert_int_equal(t.session.members[1].skipped, recent);
    }
}

static void an_unfit_or_unreachable_region_is_excluded(void **state) {
    struct trial t;
    (void)state;
    for (uint64_t seed = 0; seed < 60; seed++) {
        const size_t region = seed % 3, fault = seed % 4;
        struct model_region *r = &t.model.regions[region];
        begin_idle(&t, seed, 3);
        damage(&t, region, 0);
        damage(&t, 0, 1);
        r->calls_left = fault == 0 ? region / 2 : UINT64_MAX;
        r->group.suspect = fault == 1;
        r->group.epoch += fault == 2;
        r->group.phase = fault == 3 ? GLOBAL_FILLING : GLOBAL_SERVING;
        assert_false(scrub(&t));
        assert_false(regions_takes_part(&t.session.members[region]));
        assert_int_equal(t.reports[0], 0);
        assert_int_equal(t.reports[1], region != 0);
        assert_int_equal(t.blamed[1], 0);
    }
}

static void the_search_is_bounded(void **state) {
    struct trial t;
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        begin_idle(&t, seed, 3);
        for (size_t key = 0; key < MODEL_KEYS; key++)
            damage(&t, seed % 3, key);
        assert_true(scrub(&t));
        assert_int_equal(t.differences, REGIONS_DIFFERENCES_MAX);
    }
}

static void invalid_responses_end_the_comparison(void **state) {
    struct trial t;
    size_t incomplete = 0, ranges = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin_random(&t, seed);
        t.model.garbles = true;
        incomplete += !scrub(&t);
        ranges += t.ranges;
    }
    assert_true(incomplete > 0 && ranges > 0);
}

/* ---- holds */

static void overlapping_scrubs_let_the_floor_rise(void **state) {
    struct model m;
    (void)state;
    model_init(&m, 1, 3);
    m.write_percent = 100;
    struct regions_session held = model_session(&m);
    assert_true(regions_hold(&held, 0));
    for (bool is_admitted = true; is_admitted;) {
        struct regions_session next = model_session(&m);
        assert_true(m.now_ms < 2 * GLOBAL_HOLD_ADMITS_MS && held.env.pause(&m, 10000));
        is_admitted = regions_hold(&next, 0);
        assert_true(!is_admitted || next.floor_ns == held.floor_ns);
        regions_release(&held);
        held = next;
    }
    assert_false(regions_can_compare(&held));
    const uint64_t complete_ns = m.complete_ns;
    held = model_session(&m);
    assert_true(regions_hold(&held, 30000));
    for (size_t i = 0; i < m.count; i++)
        assert_true(m.regions[i].group.floor_ns >= complete_ns);
    model_deinit(&m);
}

static void a_hold_is_renewed_for_a_limited_time(void **state) {
    struct model m;
    (void)state;
    model_init(&m, 1, 2);
    struct regions_session s = model_session(&m);
    assert_true(regions_hold(&s, 0));
    while (regions_can_compare(&s)) {
        const uint64_t hold = m.regions[1].progress.hold;
        assert_true(m.now_ms < GLOBAL_HOLD_RENEWS_MS + REGIONS_RENEW_MS);
        m.now_ms += REGIONS_RENEW_MS;
        regions_renew(&s);
        assert_true(m.regions[1].progress.hold != hold || m.now_ms >= GLOBAL_HOLD_RENEWS_MS);
    }
    model_deinit(&m);
}

int large_group_tests(void); /* test_large_group.c */

int main(void) {
    const struct CMUnitTest tests[] = {
        MUTANT_RULE("global-scrub-ignores-recent-keys", writes_raise_no_alarm),
        MUTANT_RULE("global-scrub-ignores-peer-floor", a_lost_hold_raises_no_alarm),
        MUTANT_RULE("global-scrub-ignores-missing-items", exactly_the_damaged_copies_are_named),
        cmocka_unit_test(each_key_is_counted_once),
        cmocka_unit_test(an_unfit_or_unreachable_region_is_excluded),
        cmocka_unit_test(the_search_is_bounded),
        cmocka_unit_test(invalid_responses_end_the_comparison),
        cmocka_unit_test(overlapping_scrubs_let_the_floor_rise),
        cmocka_unit_test(a_hold_is_renewed_for_a_limited_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + large_group_tests();
}
