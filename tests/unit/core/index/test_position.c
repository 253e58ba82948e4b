/* Decoding storage keys into key attributes. */
#include "fixture.h"

#include "base/prng.h"
#include "core/index/index_aux.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

enum {
    SEEDS = 5000,
    ATTRS = 2 + 2 * INDEX_KEY_ATTRS_MAX,
};

struct random_key {
    struct tc_prng prng;
    struct index_attr attrs[ATTRS];
    struct tc_buf values[ATTRS];
    struct item_builder item;
};

/* Strings and binary values consist of bytes that have a meaning in a storage key. */
static void put_random_value(struct tc_prng *p, enum item_type type, struct tc_buf *out) {
    static const uint8_t alphabet[] = {0, 0, ITEM_S, ITEM_B, INDEX_KIND_LOCAL, 'a', 0xff};
    if (type == ITEM_N) {
        char text[32];
        int digits = (int)tc_prng_below(p, 2001) - 1000;
        snprintf(text, sizeof text, "%de%d", digits, (int)tc_prng_below(p, 241) - 120);
        assert_int_equal(item_put_number(out, tc_slice_str(text)), TC_OK);
        return;
    }
    uint8_t bytes[200];
    size_t len = tc_prng_between(p, 1, tc_prng_chance(p, 1, 8) ? sizeof bytes : 4);
    for (size_t i = 0; i < len; i++)
        bytes[i] = alphabet[tc_prng_below(p, sizeof alphabet - (type == ITEM_S))];
    (type == ITEM_S ? item_put_string : item_put_binary)(out, tc_slice(bytes, len));
}

/* Return attribute i, which gets its type and value on first use. */
static struct index_attr use_attr(struct random_key *k, size_t i) {
    if (k->values[i].len == 0) {
        enum item_type type = (enum item_type)tc_prng_between(&k->prng, ITEM_S, ITEM_B);
        k->attrs[i] = (struct index_attr){tc_slice(&"abcdefghij"[i], 1), type};
        put_random_value(&k->prng, type, &k->values[i]);
        item_builder_add(&k->item, k->attrs[i].name, tc_buf_slice(&k->values[i]));
    }
    return k->attrs[i];
}

/* The index may share attributes 0 and 1 with its table. */
static struct index_def random_index(struct random_key *k, bool global) {
    struct index_def def = {.id = (uint8_t)tc_prng_between(&k->prng, 1, 255), .global = global};
    size_t next = tc_prng_between(&k->prng, 1, global ? ATTRS : 2);
    def.hash_count = global ? tc_prng_between(&k->prng, 1, INDEX_KEY_ATTRS_MAX) : 1;
    def.range_count = global ? tc_prng_between(&k->prng, 0, INDEX_KEY_ATTRS_MAX) : 1;
    for (size_t i = 0; i < def.hash_count; i++)
        def.hash[i] = use_attr(k, global ? next++ % ATTRS : 0);
    for (size_t i = 0; i < def.range_count; i++)
        def.range[i] = use_attr(k, next++ % ATTRS);
    return def;
}

static bool decodes_to(const struct index_schema *s, const struct index_def *def,
                       const struct tc_buf *stored, struct tc_slice expected) {
    struct tc_buf key = {0};
    bool same = index_position_decode(s, def, tc_buf_slice(stored), &key) == TC_OK &&
                tc_slice_eq(tc_buf_slice(&key), expected);
    tc_buf_deinit(&key);
    return same;
}

static void check_round_trip(unsigned seed) {
    struct random_key k = {.prng = tc_prng(seed)};
    struct tc_buf key = {0}, base = {0}, row = {0};
    struct index_schema s = {.hash = use_attr(&k, 0), .has_range = seed % 4 != 0};
    const struct index_def *def = seed % 3 != 0 ? &s.defs[0] : NULL;
    if (s.has_range)
        s.range = use_attr(&k, 1);
    if (def)
        s.defs[0] = random_index(&k, !s.has_range || seed % 3 == 1);
    assert_int_equal(item_builder_finish(&k.item, &key), TC_OK);
    base_key_of(&s, tc_buf_slice(&key), &base);
    assert_true(def == NULL ||
                index_row_key(&s, def, tc_buf_slice(&key), tc_buf_slice(&base), &row));
    if (!decodes_to(&s, def, def ? &row : &base, tc_buf_slice(&key)))
        fail_msg("the key of seed %u does not round-trip", seed);
    item_builder_deinit(&k.item);
    for (size_t i = 0; i < ATTRS; i++)
        tc_buf_deinit(&k.values[i]);
    tc_buf_deinit(&key);
    tc_buf_deinit(&base);
    tc_buf_deinit(&row);
}

static void random_keys_round_trip(void **state) {
    (void)state;
    for (unsigned seed = 1; seed <= SEEDS; seed++)
        check_round_trip(seed);
}

static void missing_values_are_made_up(void **state) {
    (void)state;
    const struct index_schema s = music();
    struct text_item t = {0};
    struct tc_buf base = {0}, row = {0};
    assert_true(
        decodes_to(&s, NULL, &row, item_of(&t, "{\"pk\":{\"S\":\"1\"},\"sk\":{\"N\":\"1\"}}")));
    base_key_of(&s, item_of(&t, "{\"pk\":{\"S\":\"a\"},\"sk\":{\"N\":\"7\"}}"), &base);
    index_collection_key(tc_buf_slice(&base), &row);
    assert_true(
        decodes_to(&s, NULL, &row, item_of(&t, "{\"pk\":{\"S\":\"a\"},\"sk\":{\"N\":\"1\"}}")));
    const char *local = "{\"pk\":{\"S\":\"a\"},\"sk\":{\"N\":\"1\"},\"l\":{\"N\":\"1\"}}";
    assert_true(decodes_to(&s, index_schema_find(&s, 1), &base, item_of(&t, local)));
    tc_buf_deinit(&base);
    tc_buf_deinit(&row);
    tc_buf_deinit(&t.bytes);
}

int position_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_keys_round_trip),
        cmocka_unit_test(missing_values_are_made_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
