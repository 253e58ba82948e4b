/* The table in memory, against an array of flags. */
#include "harness.h"

#include "engine/lsm/memtable.h"

enum {
    KEYS = 3000, /* enough for three levels */
    KEY_BYTES = 80,
    PHASES = 8,
};

/* Keys sort by their numbers. Each 64 of them differ only in their last byte, and such groups have
 * different lengths. */
static struct tc_slice key_of(int number, uint8_t bytes[KEY_BYTES]) {
    const size_t len = 3 + (size_t)(number / 64 * 7 % (KEY_BYTES - 3));
    memset(bytes, 0, KEY_BYTES);
    bytes[1] = (uint8_t)(number / 64);
    bytes[len - 1] = (uint8_t)(number % 64);
    return tc_slice(bytes, len);
}

static int number_of(const struct memtable_node *n) {
    return n ? memtable_key(n).data[1] * 64 + memtable_key(n).data[memtable_key(n).len - 1] : -1;
}

static void assert_matches(const struct memtable *m, const bool present[KEYS]) {
    uint8_t bytes[KEY_BYTES];
    const struct memtable_node *before = NULL, *after = memtable_first(m);
    for (int i = 0; i < KEYS; i++) {
        const struct tc_slice key = key_of(i, bytes);
        assert_int_equal(number_of(after) == i, present[i]);
        assert_ptr_equal(memtable_get(m, key), present[i] ? after : NULL);
        assert_ptr_equal(memtable_seek(m, BTREE_LT, key), before);
        assert_ptr_equal(memtable_seek(m, BTREE_GE, key), after);
        if (present[i]) {
            before = after;
            after = memtable_next(after);
        }
        assert_ptr_equal(memtable_seek(m, BTREE_LE, key), before);
        assert_ptr_equal(memtable_seek(m, BTREE_GT, key), after);
    }
    assert_null(after);
}

/* Each phase fills or empties a range in random order, so whole subtrees come and go. */
static void seeks_match_while_ranges_fill_and_empty(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct tc_prng rng = tc_prng(seed);
        struct memtable *m = memtable_new();
        bool present[KEYS] = {false};
        uint8_t bytes[KEY_BYTES];
        for (int phase = 0; phase < PHASES; phase++) {
            const uint64_t first = phase < 2 ? 0 : tc_prng_below(&rng, KEYS / 2);
            const uint64_t count = phase < 2 ? KEYS : KEYS / 2;
            const struct lsm_entry e = {.deleted = phase % 2 == 1};
            for (uint64_t i = 0; i < 8 * count; i++) {
                const int number = (int)(first + tc_prng_below(&rng, count));
                memtable_set(m, key_of(number, bytes), &e);
                present[number] = !e.deleted;
                if (i == count)
                    assert_matches(m, present);
            }
            assert_matches(m, present);
        }
        memtable_free(m);
    }
}

int memtable_tests(void);

int memtable_tests(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(seeks_match_while_ranges_fill_and_empty)};
    return cmocka_run_group_tests_name("memtable", tests, NULL, NULL);
}
