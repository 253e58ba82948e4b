#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/addrbook/addrbook.h"

#include <stdio.h>

#define MS   UINT64_C(1000000)
#define HOLD (1000 * MS)

static struct addrbook_place at(uint8_t store, const char *addr, uint64_t since) {
    uint8_t uuid[ADDRBOOK_UUID_BYTES] = {store};
    struct addrbook_place p;
    assert_true(addrbook_place_set(&p, tc_slice(uuid, sizeof uuid), addr, since));
    return p;
}

static const char *addr_of(const struct addrbook *b, uint8_t store) {
    uint8_t uuid[ADDRBOOK_UUID_BYTES] = {store};
    const struct addrbook_entry *e = addrbook_find(b, tc_slice(uuid, sizeof uuid));
    return e ? e->place.addr : "";
}

static int heard(struct addrbook *b, uint8_t store, const char *addr, uint64_t since,
                 uint64_t now_ms) {
    struct addrbook_place p = at(store, addr, since);
    return (int)addrbook_heard(b, &p, now_ms * MS);
}

static int told(struct addrbook *b, uint8_t store, const char *addr, uint64_t since,
                uint64_t now_ms) {
    struct addrbook_place p = at(store, addr, since);
    return (int)addrbook_reported(b, &p, now_ms * MS, now_ms * MS);
}

static void test_address_validation(void **state) {
    (void)state;
    struct addrbook_place p;
    char longest[ADDRBOOK_ADDR_BYTES + 1];
    uint8_t uuid[ADDRBOOK_UUID_BYTES] = {1};
    memset(longest, 'a', sizeof longest);
    longest[sizeof longest - 1] = '\0';
    assert_false(addrbook_place_set(&p, tc_slice(uuid, sizeof uuid), "", 1));
    assert_false(addrbook_place_set(&p, tc_slice(uuid, 15), "a:1", 1));
    assert_false(addrbook_place_set(&p, tc_slice(uuid, sizeof uuid), longest, 1));
    longest[sizeof longest - 2] = '\0';
    assert_true(addrbook_place_set(&p, tc_slice(uuid, sizeof uuid), longest, 1));
}

/* The most recent move wins, in whatever order the reports arrive. */
static void test_highest_since_wins(void **state) {
    (void)state;
    struct addrbook b;
    addrbook_init(&b, HOLD);
    assert_int_equal(told(&b, 1, "old:1", 3, 1), ADDRBOOK_NEWS);
    assert_int_equal(told(&b, 1, "new:1", 7, 2), ADDRBOOK_NEWS);
    assert_int_equal(told(&b, 1, "mid:1", 5, 3), ADDRBOOK_STALE);
    assert_int_equal(told(&b, 1, "rec:1", 0, 3), ADDRBOOK_STALE);
    assert_int_equal(told(&b, 1, "new:1", 7, 4), ADDRBOOK_KNOWN);
    assert_int_equal(heard(&b, 1, "old:1", 3, 5), ADDRBOOK_STALE);
    assert_string_equal(addr_of(&b, 1), "new:1");
    assert_string_equal(addr_of(&b, 2), "");
    addrbook_deinit(&b);
}

/* Among reports with since == 0 the latest wins, until the store itself is heard. */
static void test_reports_without_boot_number(void **state) {
    (void)state;
    struct addrbook b;
    addrbook_init(&b, HOLD);
    assert_int_equal(told(&b, 1, "a:1", 0, 1), ADDRBOOK_NEWS);
    assert_int_equal(told(&b, 1, "b:1", 0, 2), ADDRBOOK_NEWS);
    assert_int_equal(heard(&b, 1, "c:1", 0, 3), ADDRBOOK_NEWS);
    assert_int_equal(told(&b, 1, "a:1", 0, 2000), ADDRBOOK_STALE);
    assert_string_equal(addr_of(&b, 1), "c:1");
    addrbook_deinit(&b);
}

/* A store's new address is accepted once its old one has been inactive for the hold time. */
static void test_moved(void **state) {
    (void)state;
    struct addrbook b;
    addrbook_init(&b, HOLD);
    assert_int_equal(heard(&b, 1, "a:1", 1, 100), ADDRBOOK_NEWS);
    assert_int_equal(heard(&b, 1, "b:1", 2, 300), ADDRBOOK_DOUBT);
    assert_int_equal(told(&b, 1, "b:1", 2, 500), ADDRBOOK_DOUBT);
    assert_int_equal(heard(&b, 1, "b:1", 2, 1099), ADDRBOOK_DOUBT);
    assert_int_equal(heard(&b, 1, "b:1", 2, 1100), ADDRBOOK_NEWS);
    assert_string_equal(addr_of(&b, 1), "b:1");
    assert_int_equal(heard(&b, 1, "a:1", 1, 1101), ADDRBOOK_STALE);
    addrbook_deinit(&b);
}

/* A copy of a live store cannot take over its address, and is reported. A single delayed message is
 * not reported. */
static void test_duplicated_store_is_reported(void **state) {
    (void)state;
    struct addrbook b;
    addrbook_init(&b, HOLD);
    int twins = 0;
    assert_int_equal(heard(&b, 1, "a:1", 5, 1), ADDRBOOK_NEWS);
    assert_int_equal(heard(&b, 1, "b:1", 6, 2), ADDRBOOK_DOUBT);
    for (uint64_t ms = 100; ms < 5000; ms += 100)
        assert_int_equal(heard(&b, 1, "a:1", 5, ms), ADDRBOOK_KNOWN);
    assert_int_equal(heard(&b, 1, "b:1", 6, 5000), ADDRBOOK_DOUBT);
    for (uint64_t ms = 5100; ms < 8000; ms += 100) {
        assert_int_equal(heard(&b, 1, "a:1", 5, ms), ADDRBOOK_KNOWN);
        int v = heard(&b, 1, "b:1", 6, ms);
        assert_true(v == ADDRBOOK_DOUBT || v == ADDRBOOK_TWINS);
        twins += v == ADDRBOOK_TWINS;
    }
    assert_int_equal(twins, 2);
    assert_string_equal(addr_of(&b, 1), "a:1");
    addrbook_deinit(&b);
}

static void test_entry_limit(void **state) {
    (void)state;
    struct addrbook b;
    addrbook_init(&b, HOLD);
    for (unsigned i = 0; i < ADDRBOOK_ENTRIES_MAX + 1; i++) {
        uint8_t uuid[ADDRBOOK_UUID_BYTES] = {(uint8_t)i, (uint8_t)(i >> 8)};
        struct addrbook_place p;
        char addr[16];
        snprintf(addr, sizeof addr, "n:%u", i);
        assert_true(addrbook_place_set(&p, tc_slice(uuid, sizeof uuid), addr, 1));
        assert_int_equal(addrbook_reported(&b, &p, (i + 1) * MS, (i + 1) * MS), ADDRBOOK_NEWS);
        addrbook_list(&b, tc_slice(uuid, sizeof uuid), /* listed= */ i == 0);
    }
    assert_int_equal(addrbook_count(&b), ADDRBOOK_ENTRIES_MAX);
    assert_string_equal(addr_of(&b, 0), "n:0"); /* a member */
    assert_string_equal(addr_of(&b, 1), "");    /* the least recently active of the others */
    for (size_t i = 0; i < addrbook_count(&b); i++) {
        const struct addrbook_entry *e = addrbook_at(&b, i);
        assert_ptr_equal(addrbook_find(&b, tc_slice(e->place.store, ADDRBOOK_UUID_BYTES)), e);
    }
    addrbook_deinit(&b);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_address_validation),
        cmocka_unit_test(test_highest_since_wins),
        cmocka_unit_test(test_reports_without_boot_number),
        cmocka_unit_test(test_moved),
        cmocka_unit_test(test_duplicated_store_is_reported),
        cmocka_unit_test(test_entry_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
