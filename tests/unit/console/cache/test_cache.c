/* The console's cache, with a clock that the tests advance. */
#include "console/cache/cache.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <pthread.h>
#include <sched.h>

enum {
    AGE_MS = 10,
    THREAD_COUNT = 8,
};

static struct cache *cache;
static struct cache_holds holds;
static uint64_t now_ms;
static _Atomic unsigned load_count, clock_reads;

static uint64_t now_ns(void) {
    clock_reads++;
    return now_ms * 1000000;
}

static int setup(void **state) {
    (void)state;
    cache = cache_new(now_ns);
    load_count = clock_reads = 0;
    return 0;
}

static int teardown(void **state) {
    (void)state;
    cache_release(cache, &holds);
    cache_free(cache);
    return 0;
}

static const unsigned *get(unsigned key, void (*load)(void *, struct cache_value *),
                           struct cache_holds *into) {
    const struct cache_request request = {tc_slice(&key, sizeof key), AGE_MS, load, NULL};
    return cache_get(cache, &request, into)->data;
}

/* The value is the number of the load. */
static void count(void *user, struct cache_value *value) {
    (void)user;
    unsigned number = ++load_count;
    unsigned *copy = tc_arena_alloc(&value->arena, sizeof *copy);
    *copy = number;
    value->data = copy;
}

static void borrow(void *user, struct cache_value *value) {
    (void)user;
    value->data = get(0, count, &value->holds);
}

static void an_expired_value_lives_while_it_is_held(void **state) {
    (void)state;
    assert_int_equal(*get(0, count, &holds), 1);
    now_ms += AGE_MS - 1;
    assert_int_equal(*get(1, borrow, &holds), 1);
    now_ms++;
    cache_release(cache, &holds);
    assert_int_equal(*get(0, count, &holds), 2);
    assert_int_equal(*get(1, borrow, &holds), 1);
}

static void the_least_recently_used_value_is_dropped(void **state) {
    (void)state;
    for (unsigned key = 0; key <= CACHE_ENTRIES_MAX; key++)
        get(key, count, &holds);
    get(0, count, &holds);
    cache_release(cache, &holds);
    assert_int_equal(*get(0, count, &holds), 1);
    assert_int_equal(*get(2, count, &holds), 3);
    assert_int_equal(*get(1, count, &holds), CACHE_ENTRIES_MAX + 2);
}

/* Every lookup reads the clock once, so this waits until all threads want the value. */
static void fail_slowly(void *user, struct cache_value *value) {
    while (clock_reads < THREAD_COUNT)
        sched_yield();
    count(user, value);
    value->err = TC_ETIMEOUT;
}

static void *get_in_thread(void *user) {
    struct cache_holds own = {0};
    *(unsigned *)user = *get(0, fail_slowly, &own);
    cache_release(cache, &own);
    return NULL;
}

static void a_failure_is_shared_but_not_kept(void **state) {
    (void)state;
    pthread_t threads[THREAD_COUNT];
    unsigned seen[THREAD_COUNT];
    for (size_t i = 0; i < THREAD_COUNT; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, get_in_thread, &seen[i]), 0);
    for (size_t i = 0; i < THREAD_COUNT; i++) {
        pthread_join(threads[i], NULL);
        assert_int_equal(seen[i], 1);
    }
    assert_int_equal(*get(0, count, &holds), 2);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_expired_value_lives_while_it_is_held, setup, teardown),
        cmocka_unit_test_setup_teardown(the_least_recently_used_value_is_dropped, setup, teardown),
        cmocka_unit_test_setup_teardown(a_failure_is_shared_but_not_kept, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
