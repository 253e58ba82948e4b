/* The definition, rows and errors of a vector index. */
#include "core/index/index_vector.h"

#include "base/prng.h"
#include "core/index/index_derive.h"
#include "core/number/number_float.h"
#include "fixture.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define ITEM(attributes) "{\"pk\":{\"S\":\"a\"}," attributes "}"
#define VECTOR(a, b)     "\"v\":{\"L\":[{\"N\":\"" a "\"},{\"N\":\"" b "\"}]}"
#define INVALID          "One or more parameter values were invalid. "

static struct index_schema with_vectors(void) {
    return (struct index_schema){
        .version = 1,
        .kind = INDEX_TABLE,
        .hash = {NAME("pk"), ITEM_S},
        .defs = {{.id = 1,
                  .global = true,
                  .table_id = 9,
                  .name = NAME("near"),
                  .projection = INDEX_KEYS_ONLY,
                  .vector = {.attribute = NAME("v"), .dimensions = 2, .filter_count = 1}}},
        .def_count = 1,
        .filters = {{NAME("f"), ITEM_S}},
        .filter_count = 1};
}

static void assert_rounded(const char *text) {
    struct number n;
    uint32_t bits;
    assert_int_equal(number_parse(tc_slice_str(text), &n, NULL), TC_OK);
    const float expected = strtod(text, NULL) == 0 ? 0 : strtof(text, NULL);
    memcpy(&bits, &expected, sizeof bits);
    assert_int_equal(number_fits_float(number_slice(&n)), !isinf(expected));
    if (!isinf(expected) && number_float_bits(number_slice(&n)) != bits)
        fail_msg("%s", text);
}

static void numbers_round_like_the_c_library(void **state) {
    (void)state;
    struct tc_prng prng = tc_prng(1);
    char text[80];
    for (int i = 0; i < 200000; i++) {
        snprintf(text, sizeof text, "%.*fe%d", i % 37, (double)(int64_t)tc_prng_u64(&prng) / 1e18,
                 i % 95 - 52);
        assert_rounded(text);
        const uint64_t tie = (1 << 24 | tc_prng_below(&prng, 1 << 24) | 1) << i % 40;
        snprintf(text, sizeof text, "%.10f", (double)tie / 1024);
        assert_rounded(text);
    }
}

static void invalid_definitions_are_rejected(void **state) {
    (void)state;
    struct tc_buf bytes = {0};
    for (int i = 0; i <= 5; i++) {
        struct index_schema s = with_vectors();
        s.defs[0].vector.dimensions = INDEX_DIMENSIONS_MAX + (i == 0);
        s.defs[0].vector.distance = INDEX_DOT_PRODUCT + (i == 1);
        s.defs[0].global = i != 2;
        s.filter_count -= i == 3;
        s.filters[0].type = i == 4 ? ITEM_L : ITEM_B;
        assert_int_equal(index_schema_encode(&s, &bytes), i < 5 ? TC_EINVAL : TC_OK);
    }
    struct index_schema again;
    for (size_t len = 0; len <= bytes.len; len++)
        assert_int_equal(index_schema_decode(tc_slice(bytes.data, len), &again),
                         len < bytes.len ? TC_ECORRUPT : TC_OK);
    assert_int_equal(again.defs[0].vector.dimensions, INDEX_DIMENSIONS_MAX);
    tc_buf_deinit(&bytes);
}

static void a_row_has_the_packed_vector_and_the_filters(void **state) {
    (void)state;
    const struct index_schema s = with_vectors();
    struct text_item t = {0};
    struct tc_buf base = {0}, key = {0}, row = {0};
    const struct tc_slice item =
        item_of(&t, ITEM(VECTOR("1", "-3.4028235E38") ",\"f\":{\"S\":\"\"},\"x\":{\"S\":\"x\"}"));
    base_key_of(&s, item, &base);
    assert_true(index_row_key(&s, &s.defs[0], item, tc_buf_slice(&base), &key));
    assert_true(tc_slice_eq(tc_buf_slice(&key), tc_buf_slice(&base)));
    index_row_item(&s, &s.defs[0], item, &row);
    assert_true(
        tc_slice_eq(tc_buf_slice(&row),
                    item_of(&t, ITEM("\"v\":{\"B\":\"AACAP///f/8=\"},\"f\":{\"S\":\"\"}"))));
    tc_buf_deinit(&t.bytes);
    tc_buf_deinit(&base);
    tc_buf_deinit(&key);
    tc_buf_deinit(&row);
}

/* An item that is older than the index gets no row, and may be updated. */
static void assert_rejected(const char *json, const char *message) {
    const struct index_schema s = with_vectors();
    struct text_item t = {0};
    struct tc_buf base = {0}, out = {0};
    struct index_fault fault;
    const struct tc_slice item = item_of(&t, json);
    base_key_of(&s, item, &base);
    assert_false(index_row_key(&s, &s.defs[0], item, tc_buf_slice(&base), &out));
    assert_true(index_item_check(&s, item, item, tc_buf_slice(&base), &fault));
    assert_false(index_item_check(&s, item, TC_SLICE_EMPTY, tc_buf_slice(&base), &fault));
    index_fault_text(&fault, /* updated= */ false, &out);
    tc_buf_append_u8(&out, 0);
    assert_string_equal((const char *)out.data, message);
    tc_buf_deinit(&t.bytes);
    tc_buf_deinit(&base);
    tc_buf_deinit(&out);
}

static void invalid_items_get_the_errors_of_dynamodb(void **state) {
    (void)state;
    assert_rejected(ITEM("\"v\":{\"B\":\"AACAP///f/8=\"}"),
                    INVALID "Invalid type for parameter v, Expected: 32-bit floating point number "
                            "list IndexName: near");
    assert_rejected(ITEM("\"v\":{\"L\":[]}"),
                    INVALID "Invalid size for parameter v, Expected: 2, Actual: 0 IndexName: near");
    assert_rejected(ITEM("\"v\":{\"L\":[{\"N\":\"0\"},{\"NULL\":true}]}"),
                    INVALID "Invalid type for parameter v[1], Expected: 32-bit floating point "
                            "number, Actual: NULL. IndexName: near");
    assert_rejected(ITEM(VECTOR("-3.4028236E38", "0")),
                    INVALID "Invalid value for parameter v[0], Value: -3.4028236E+38 is outside "
                            "valid range [-3.4028235E38, 3.4028235E38]. IndexName: near");
    assert_rejected(ITEM(VECTOR("1", "2") ",\"f\":{\"N\":\"1\"}"),
                    INVALID "Attribute 'f' type mismatch. Expected: S, Actual: N. IndexName: near");
}

static uint32_t charge_of(const char *old_json, const char *new_json) {
    const struct index_schema s = with_vectors();
    struct text_item old = {0}, new = {0};
    struct tc_buf base = {0};
    struct tc_arena scratch = {0};
    struct index_derived d;
    struct index_write w = {
        .old_item = item_of(&old, old_json), .new_item = item_of(&new, new_json), .hlc_ns = 1};
    base_key_of(&s, w.new_item, &base);
    w.key = tc_buf_slice(&base);
    assert_int_equal(index_derive(&s, &w, &scratch, &d), TC_OK);
    assert_int_equal(d.count, d.unit_count); /* the outbox row */
    tc_buf_deinit(&old.bytes);
    tc_buf_deinit(&new.bytes);
    tc_buf_deinit(&base);
    tc_arena_deinit(&scratch);
    return d.unit_count ? d.units[0].units : 0;
}

static void only_a_changed_row_is_sent_and_charged(void **state) {
    (void)state;
    assert_int_equal(charge_of(ITEM(VECTOR("1", "2")), ITEM(VECTOR("1", "3"))), 1024);
    assert_int_equal(charge_of(ITEM(VECTOR("1", "2")), ITEM("\"x\":{\"N\":\"1\"}")), 1024);
    assert_int_equal(charge_of(ITEM(VECTOR("1", "2")), ITEM(VECTOR("1", "2.000000001"))), 0);
    assert_int_equal(charge_of(ITEM(VECTOR("1", "2")), ITEM(VECTOR("1.000000001", "3"))), 1024);
    assert_int_equal(charge_of(ITEM(VECTOR("1", "2")), ITEM(VECTOR("-1", "2"))), 1024);
    assert_int_equal(
        charge_of(ITEM(VECTOR("1", "2")), ITEM(VECTOR("1", "2") ",\"x\":{\"N\":\"1\"}")), 0);
    assert_int_equal(
        charge_of(ITEM(VECTOR("1", "2")), ITEM(VECTOR("1", "2") ",\"f\":{\"S\":\"\"}")), 1024);
    assert_int_equal(charge_of(ITEM(VECTOR("1", "1e39")), ITEM("\"x\":{\"N\":\"1\"}")), 0);
}

int vector_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_round_like_the_c_library),
        cmocka_unit_test(invalid_definitions_are_rejected),
        cmocka_unit_test(a_row_has_the_packed_vector_and_the_filters),
        cmocka_unit_test(invalid_items_get_the_errors_of_dynamodb),
        cmocka_unit_test(only_a_changed_row_is_sent_and_charged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
