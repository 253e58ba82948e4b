/* Compares the reported top keys with the requests that were made. */
#include "core/heat/heat_watch.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct heat_watch watch;
static struct heat_watch_top top;

static size_t whole(struct tc_slice key) {
    return key.len;
}

/* Map "a/1" to "a". Keys without a slash are omitted. */
static size_t before_slash(struct tc_slice key) {
    const uint8_t *at = memchr(key.data, '/', key.len);
    return at ? (size_t)(at - key.data) : 0;
}

static void note(const char *key, uint32_t requests, uint32_t now_s) {
    heat_watch_note(&watch, tc_slice_str(key), requests, now_s);
}

static void expect(size_t at, const char *key, uint64_t requests) {
    assert_true(at < top.count && tc_slice_eq(top.keys[at].key, tc_slice_str(key)));
    assert_int_equal(top.keys[at].requests, requests);
}

static void few_requests_are_counted_exactly(void **state) {
    (void)state;
    heat_watch_init(&watch, 1, 100);
    heat_watch_top(&watch, 100, whole, &top);
    assert_true(top.count == 0 && top.seconds == 0 && top.requests == 0);
    for (uint32_t i = 0; i < 9; i++)
        note(i % 3 ? "a/1" : "b/2", 1, 100 + i);
    note("a/2", 5, 109);
    note("lone", 1, 109);
    heat_watch_top(&watch, 119, whole, &top);
    assert_true(top.count == 4 && top.seconds == 20 && top.requests == 15);
    expect(0, "a/1", 6);
    expect(1, "a/2", 5);
    expect(2, "b/2", 3);
    expect(3, "lone", 1);
    heat_watch_top(&watch, 119, before_slash, &top);
    assert_true(top.count == 2 && top.requests == 15);
    expect(0, "a", 11);
    expect(1, "b", 3);
    heat_watch_top(&watch, 105 + HEAT_WATCH_AGE_S, whole, &top);
    assert_int_equal(top.requests, 4 + 5 + 1); /* requests at 105 s and later */
    heat_watch_top(&watch, 110 + HEAT_WATCH_AGE_S, whole, &top);
    assert_true(top.count == 0 && top.seconds == 0);
}

/* At thousands of requests per second, the shares cover about the last minute and are as accurate
 * as 256 samples allow. */
static void high_rates_are_reported_by_share(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct tc_prng prng = tc_prng(seed);
        heat_watch_init(&watch, seed, 0);
        for (uint32_t now_s = 0; now_s < 300; now_s++)
            for (int i = 0; i < 3000; i++) {
                char key[2] = {(char)(tc_prng_below(&prng, 10) < 4 ? 'x' : 'a' + i % 20), 0};
                note(key, 1, now_s);
            }
        heat_watch_top(&watch, 299, whole, &top);
        assert_int_equal(top.count, HEAT_WATCH_TOP_MAX);
        assert_true(tc_slice_eq(top.keys[0].key, TC_SLICE_LIT("x")));
        assert_in_range(top.keys[0].requests * 100 / top.requests, 28, 54);
        assert_in_range(top.seconds, 45, 80);
        assert_in_range(top.requests / top.seconds, 2700, 3300);
    }
}

/* A sampling gap chosen at a high request rate must not hide the few requests that follow. */
static void a_rate_that_falls_is_followed(void **state) {
    (void)state;
    heat_watch_init(&watch, 3, 0);
    for (uint32_t now_s = 0; now_s < 60; now_s++)
        for (int i = 0; i < 20000; i++)
            note("busy", 1, now_s);
    for (uint32_t now_s = 200; now_s < 260; now_s++)
        note("quiet", 1, now_s);
    heat_watch_top(&watch, 260, whole, &top);
    assert_int_equal(top.count, 2);
    expect(1, "quiet", top.keys[1].requests);
    assert_in_range(top.keys[1].requests, 50, 20000 * 2);
}

static void long_keys_are_truncated_and_the_ring_wraps(void **state) {
    (void)state;
    char key[HEAT_KEY_BYTES_MAX + 10];
    memset(key, 'k', sizeof key);
    heat_watch_init(&watch, 4, 0);
    for (int i = 0; i < HEAT_SAMPLES; i++)
        note("old", 1, 0);
    for (int i = 0; i < HEAT_SAMPLES; i++)
        heat_watch_note(&watch, tc_slice(key, sizeof key - (size_t)i % 10), 1, 0);
    heat_watch_top(&watch, 0, whole, &top);
    assert_true(top.count == 1 && top.keys[0].key.len == HEAT_KEY_BYTES_MAX);
    assert_int_equal(top.requests, HEAT_SAMPLES);
}

int heat_watch_tests(void);
int heat_watch_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(few_requests_are_counted_exactly),
        cmocka_unit_test(high_rates_are_reported_by_share),
        cmocka_unit_test(a_rate_that_falls_is_followed),
        cmocka_unit_test(long_keys_are_truncated_and_the_ring_wraps),
    };
    return cmocka_run_group_tests_name("heat_watch", tests, NULL, NULL);
}
