/* The journal of the system group: what a reader gets from each kind of position. */
#include "engine/system/journal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct system_journal journal;
static uint8_t large[SYSTEM_JOURNAL_PAGE_BYTES];

struct page {
    uint64_t index;
    size_t changes;
    bool lost, more;
};

static struct system_position position(uint64_t index) {
    return (struct system_position){index, ~index};
}

static void add(uint64_t index, size_t bytes, uint64_t now_ms) {
    system_journal_add(&journal, position(index), TC_SLICE_LIT("key"), tc_slice(large, bytes),
                       now_ms);
}

static void expect(struct system_position since, struct page page) {
    Tercet__Pb__SystemChangesRequest request = TERCET__PB__SYSTEM_CHANGES_REQUEST__INIT;
    struct tc_buf packed = {0};
    request.index = since.index;
    request.chain = since.chain;
    system_journal_read(&journal, &request, &packed);
    Tercet__Pb__SystemChangesReply *r =
        tercet__pb__system_changes_reply__unpack(NULL, packed.len, packed.data);
    assert_int_equal(r->index, page.index);
    assert_int_equal(r->chain, ~page.index);
    assert_int_equal(r->n_changes, page.changes);
    assert_int_equal(r->lost, page.lost);
    assert_int_equal(r->more, page.more);
    tercet__pb__system_changes_reply__free_unpacked(r, NULL);
    tc_buf_deinit(&packed);
}

static int setup(void **state) {
    (void)state;
    system_journal_init(&journal, position(10));
    return 0;
}

static int teardown(void **state) {
    (void)state;
    system_journal_deinit(&journal);
    return journal.bytes != 0;
}

static void a_reader_continues_from_any_write(void **state) {
    (void)state;
    expect(position(10), (struct page){.index = 10});
    add(12, 5, 0);
    add(13, 0, 0);
    expect(position(10), (struct page){.index = 13, .changes = 2});
    expect(position(12), (struct page){.index = 13, .changes = 1});
    expect(position(13), (struct page){.index = 13});
}

static void an_unknown_position_is_lost(void **state) {
    (void)state;
    const struct system_position unknown[] = {{0, 0}, position(9), position(14), {12, 1}, {10, 1}};
    add(12, 5, 0);
    for (size_t i = 0; i < sizeof unknown / sizeof unknown[0]; i++)
        expect(unknown[i], (struct page){.index = 12, .lost = true});
}

static void a_page_ends_between_log_entries(void **state) {
    (void)state;
    add(11, sizeof large, 0);
    add(11, 5, 0);
    add(12, 5, 0);
    expect(position(10), (struct page){.index = 11, .changes = 2, .more = true});
    expect(position(11), (struct page){.index = 12, .changes = 1});
}

static void old_writes_are_dropped(void **state) {
    (void)state;
    add(11, 5, 0);
    add(11, 5, 1);
    add(12, 5, SYSTEM_JOURNAL_KEEP_MS + 1);
    expect(position(10), (struct page){.index = 12, .lost = true});
    expect(position(11), (struct page){.index = 12, .changes = 1});
    for (uint64_t index = 13; index < 40; index++)
        add(index, sizeof large, SYSTEM_JOURNAL_KEEP_MS + 1);
    assert_in_range(journal.bytes, SYSTEM_JOURNAL_BYTES_MAX / 2, SYSTEM_JOURNAL_BYTES_MAX);
    expect(position(13), (struct page){.index = 39, .lost = true});
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(a_reader_continues_from_any_write),
        TEST(an_unknown_position_is_lost),
        TEST(a_page_ends_between_log_entries),
        TEST(old_writes_are_dropped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
