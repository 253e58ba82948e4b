#include "base/arena.h"
#include "base/ascii.h"
#include "base/blob.h"
#include "base/buf.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/err.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/map_free.h"
#include "base/name_text.h"
#include "base/prng.h"
#include "base/reader.h"
#include "base/sort.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

static void err_table_names_and_classes(void **state) {
    (void)state;
    assert_string_equal(tc_err_name(TC_ETHROTTLED), "ETHROTTLED");
    assert_int_equal(tc_err_class(TC_EUNKNOWN), TC_CLASS_UNKNOWN);
    assert_int_equal(tc_err_from_wire(-4), TC_ETHROTTLED);
    assert_int_equal(tc_err_from_wire(77), TC_EINTERNAL);
}

static void hash128_is_the_same_on_every_processor(void **state) {
    (void)state;
    uint8_t bytes[3000];
    struct tc_prng prng = tc_prng(1);
    for (size_t len = 1; len <= sizeof bytes; len++) {
        const uint64_t seed = tc_prng_u64(&prng);
        bytes[len - 1] = (uint8_t)seed;
        const XXH128_hash_t want = XXH3_128bits_withSeed(bytes, len, seed);
        const struct tc_hash128 got = tc_hash128(tc_slice(bytes, len), seed);
        assert_true(got.lo == want.low64 && got.hi == want.high64);
    }
}

static void crc32c_known_answers(void **state) {
    (void)state;
    /* RFC 3720 B.4 and the common check value. */
    assert_int_equal(tc_crc32c(0, "123456789", 9), 0xe3069283u);
    uint8_t zeros[32] = {0};
    assert_int_equal(tc_crc32c(0, zeros, 32), 0x8a9136aau);
    struct tc_prng p = tc_prng(7);
    uint8_t bytes[2500];
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)tc_prng_u64(&p);
    for (size_t len = 0; len <= sizeof bytes; len++)
        assert_int_equal(tc_crc32c(3, bytes, len), tc_crc32c_portable(3, bytes, len));
}

static void reader_round_trips_buf(void **state) {
    (void)state;
    struct tc_buf b = {0};
    uint64_t values[] = {0, 1, 127, 128, 300, UINT32_MAX, UINT64_MAX};
    for (size_t i = 0; i < 7; i++)
        tc_buf_append_varint(&b, values[i]);
    tc_buf_append_u16(&b, 0x1234);
    tc_buf_append_u32(&b, 0x12345678);
    tc_buf_append_u64be(&b, 5);
    struct tc_reader r = tc_reader(tc_buf_slice(&b));
    for (size_t i = 0; i < 7; i++)
        assert_true(tc_reader_varint(&r) == values[i]);
    assert_int_equal(tc_reader_u16(&r), 0x1234);
    assert_int_equal(tc_reader_u32(&r), 0x12345678);
    assert_true(tc_reader_u64be(&r) == 5);
    assert_true(tc_reader_at_end(&r));
    assert_int_equal(tc_reader_u8(&r), 0);
    assert_false(tc_reader_ok(&r));
    tc_buf_deinit(&b);
}

static void reader_rejects_overlong_varint(void **state) {
    (void)state;
    uint8_t bytes[11];
    memset(bytes, 0xff, sizeof bytes);
    struct tc_reader r = tc_reader(tc_slice(bytes, sizeof bytes));
    (void)tc_reader_varint(&r);
    assert_false(tc_reader_ok(&r));
}

static void arena_enforces_its_limit(void **state) {
    (void)state;
    struct tc_arena a;
    tc_arena_init(&a, 64);
    assert_non_null(tc_arena_alloc(&a, 48));
    assert_null(tc_arena_alloc(&a, 17));
    assert_non_null(tc_arena_alloc(&a, 16));
    tc_arena_reset(&a);
    assert_non_null(tc_arena_calloc(&a, 4, 16));
    assert_null(tc_arena_calloc(&a, SIZE_MAX, 2));
    tc_arena_deinit(&a);
}

static void map_agrees_with_an_array(void **state) {
    (void)state;
    enum {
        KEYS = 512
    };
    static int marks[KEYS];
    void *model[KEYS] = {0};
    struct tc_map m = {0};
    struct tc_prng p = tc_prng(1);
    for (int i = 0; i < 20000; i++) {
        uint64_t k = tc_prng_below(&p, KEYS);
        if (tc_prng_chance(&p, 1, 2)) {
            assert_ptr_equal(tc_map_put(&m, tc_map_u64_key(&k), &marks[k]), model[k]);
            model[k] = &marks[k];
        } else {
            assert_ptr_equal(tc_map_del(&m, tc_map_u64_key(&k)), model[k]);
            model[k] = NULL;
        }
        k = tc_prng_below(&p, KEYS);
        assert_ptr_equal(tc_map_get(&m, tc_map_u64_key(&k)), model[k]);
    }
    size_t at = 0, seen = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&m, &at, &key, &value))
        seen++;
    assert_int_equal(seen, m.count);
    tc_map_deinit(&m);
}

static void blob_counts_references(void **state) {
    (void)state;
    struct tc_blob *b = tc_blob_dup(TC_SLICE_LIT("abc"));
    tc_blob_unref(tc_blob_ref(b));
    assert_true(tc_slice_eq(tc_blob_slice(b), TC_SLICE_LIT("abc")));
    tc_blob_unref(b);
}

static void slices_order_like_keys(void **state) {
    (void)state;
    assert_true(tc_slice_cmp(TC_SLICE_LIT("a"), TC_SLICE_LIT("ab")) < 0);
    assert_true(tc_slice_cmp(TC_SLICE_LIT("\xff"), TC_SLICE_LIT("ab")) > 0);
    assert_true(tc_slice_eq(TC_SLICE_EMPTY, TC_SLICE_LIT("")));
}

static void prng_stays_in_bounds(void **state) {
    (void)state;
    struct tc_prng p = tc_prng(42);
    for (int i = 0; i < 1000; i++) {
        assert_true(tc_prng_below(&p, 10) < 10);
        uint64_t v = tc_prng_between(&p, 5, 6);
        assert_true(v == 5 || v == 6);
    }
}

static void buffer_shrinks_when_mostly_empty(void **state) {
    (void)state;
    struct tc_buf b = {0};
    memset(tc_buf_extend(&b, 100000), 'x', 100000);
    size_t full = b.cap;
    tc_buf_shrink(&b);
    assert_int_equal(b.cap, full); /* a full buffer does not shrink */
    b.len = 3;
    for (int i = 0; i < 10; i++)
        tc_buf_shrink(&b);
    assert_true(b.cap <= 4096);
    assert_memory_equal(b.data, "xxx", 3);
    tc_buf_append_str(&b, "y");
    assert_memory_equal(b.data, "xxxy", 4);
    tc_buf_deinit(&b);
}

static void ascii_ignores_only_the_case_of_letters(void **state) {
    (void)state;
    for (size_t len = 1; len <= 26; len++)
        for (size_t at = 0; at < len; at++)
            for (int c = 0; c <= UINT8_MAX; c++) {
                uint8_t a[] = "abcdefghijklmnopqrstuvwxyz", b[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
                a[at] = (uint8_t)c;
                b[at] = (uint8_t)(c ^ 32);
                const bool is_letter = (c | 32) >= 'a' && (c | 32) <= 'z';
                assert_int_equal(tc_ascii_eq(tc_slice(a, len), tc_slice(b, len)), is_letter);
            }
    assert_false(tc_ascii_eq(TC_SLICE_LIT("host"), TC_SLICE_LIT("hosts")));
}

static void names_in_messages_keep_nul(void **state) {
    (void)state;
    uint8_t name[258] = {0};
    assert_int_equal(strcmp(tc_name_text(TC_SLICE_LIT("a\0\xff")).text, "a\\u0000\xff"), 0);
    assert_int_equal(strlen(tc_name_text(TC_SLICE_EMPTY).text), 0);
    assert_int_equal(strlen(tc_name_text(tc_slice(name, sizeof name)).text), 255 * 6);
}

static int by_value(const void *a, const void *b) {
    return *(const uint8_t *)a - *(const uint8_t *)b;
}

static void sort_and_search_accept_a_null_array(void **state) {
    (void)state;
    uint8_t values[] = {3, 1, 2};
    const uint8_t key = 3;
    tc_sort(NULL, 0, 1, by_value);
    assert_null(tc_search(&key, NULL, 0, 1, by_value));
    tc_sort(values, sizeof values, 1, by_value);
    assert_ptr_equal(tc_search(&key, values, sizeof values, 1, by_value), &values[2]);
    assert_null(tc_search(&key, values, 2, 1, by_value));
}

static void parts_are_found_in_slices_that_may_be_null(void **state) {
    (void)state;
    const struct tc_slice s = TC_SLICE_LIT("a=b=c"), equals = TC_SLICE_LIT("=");
    assert_int_equal(tc_slice_find(s, equals), 1);
    assert_int_equal(tc_slice_find(s, TC_SLICE_LIT("c=")), s.len);
    assert_true(tc_slice_contains(s, TC_SLICE_LIT("c")) && tc_slice_contains(s, s));
    assert_true(tc_slice_eq(tc_slice_after(s, equals), TC_SLICE_LIT("b=c")));
    assert_int_equal(tc_slice_after(s, TC_SLICE_LIT("d")).len, 0);
    assert_false(tc_slice_contains(TC_SLICE_EMPTY, equals));
    assert_int_equal(tc_slice_after(TC_SLICE_EMPTY, equals).len, 0);
    assert_true(tc_slice_contains(TC_SLICE_EMPTY, TC_SLICE_EMPTY));
    assert_true(tc_slice_eq(tc_slice_after(s, TC_SLICE_EMPTY), s));
}

static void byte_strings_are_scanned_and_copied(void **state) {
    (void)state;
    struct tc_slice s = tc_slice_str("id=09");
    assert_true(tc_slice_has_byte(s, '='));
    assert_false(tc_slice_has_byte(s, 0));
    assert_false(tc_slice_has_only(s, '0', '9'));
    assert_false(tc_slice_skip(&s, "id=091"));
    assert_true(tc_slice_skip(&s, "id="));
    assert_true(tc_slice_has_only(s, '0', '9'));
    struct tc_buf b = {0};
    tc_buf_append_lenbytes(&b, s);
    struct tc_reader r = tc_reader(tc_buf_slice(&b));
    assert_true(tc_slice_eq(tc_reader_lenbytes(&r), s));
    tc_buf_set(&b, s);
    assert_true(tc_slice_eq(tc_buf_slice(&b), s));
    tc_buf_deinit(&b);
}

static void map_is_reusable_after_freeing_its_values(void **state) {
    (void)state;
    struct tc_map m = {0};
    for (int i = 0; i < 2; i++) {
        assert_null(tc_map_put(&m, tc_slice_str("key"), calloc(1, 1)));
        tc_map_free_all(&m);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(buffer_shrinks_when_mostly_empty),
        cmocka_unit_test(err_table_names_and_classes),
        cmocka_unit_test(hash128_is_the_same_on_every_processor),
        cmocka_unit_test(crc32c_known_answers),
        cmocka_unit_test(reader_round_trips_buf),
        cmocka_unit_test(reader_rejects_overlong_varint),
        cmocka_unit_test(arena_enforces_its_limit),
        cmocka_unit_test(map_agrees_with_an_array),
        cmocka_unit_test(blob_counts_references),
        cmocka_unit_test(slices_order_like_keys),
        cmocka_unit_test(ascii_ignores_only_the_case_of_letters),
        cmocka_unit_test(names_in_messages_keep_nul),
        cmocka_unit_test(sort_and_search_accept_a_null_array),
        cmocka_unit_test(prng_stays_in_bounds),
        cmocka_unit_test(parts_are_found_in_slices_that_may_be_null),
        cmocka_unit_test(byte_strings_are_scanned_and_copied),
        cmocka_unit_test(map_is_reusable_after_freeing_its_values),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
