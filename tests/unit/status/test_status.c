/* The list of daemons and the inventory of stores. tests/unit/cli/status covers the alert rules. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/status/inventory.h"
#include "cluster/status/listing.h"
#include "engine/system/census.h"
#include "proto/arena.h"

enum {
    FOLLOWS = CENSUS_PRESENT,
    LEADS = CENSUS_PRESENT | CENSUS_LEADER,
};

static void a_listing_from_any_editor_is_read(void **state) {
    (void)state;
    const char *text =
        "\xef\xbb\xbfstorage s a h:1 # optional\r\n\r\n# note\rrouter r b dns+r:2 optional\ngac g";
    struct listing_entry e;
    assert_true(listing_next(&text, &e) && e.is_valid && !e.is_optional);
    assert_string_equal(e.role, "storage");
    assert_true(listing_next(&text, &e) && e.is_valid && e.is_optional);
    assert_string_equal(e.address, "dns+r:2");
    assert_true(listing_next(&text, &e) && !e.is_valid);
    assert_string_equal(e.line, "gac g");
    assert_false(listing_next(&text, &e));
}

/* Return a report on groups 1 to `count`. */
static void *report(struct tc_arena *arena, const unsigned *flags, size_t count) {
    Tercet__Pb__NodeInfoReply reply = TERCET__PB__NODE_INFO_REPLY__INIT;
    Tercet__Pb__Census census = TERCET__PB__CENSUS__INIT;
    struct tc_buf entries = {0};
    for (size_t i = 0; i < count; i++)
        census_append(&entries, i + 1, /* table_id= */ 7, flags[i]);
    census_set_entries(&census, tc_buf_slice(&entries));
    reply.census = &census;
    void *copy = proto_arena_copy(arena, &reply.base);
    tc_buf_deinit(&entries);
    return copy;
}

static void each_group_is_counted_once(void **state) {
    (void)state;
    const unsigned a[] = {FOLLOWS, FOLLOWS, FOLLOWS | CENSUS_NO_TREE};
    const unsigned b[] = {
        LEADS,   LEADS | CENSUS_DEGRADED, LEADS | CENSUS_DEGRADED | CENSUS_CHANGING,
        FOLLOWS, LEADS | CENSUS_RETIRED,  LEADS | CENSUS_CHANGING};
    const uint64_t listed[] = {4, 3, 6, 2};
    struct tc_arena arena = {0};
    struct roster_member stores[] = {{.address = "a", .reply = report(&arena, a, 3)},
                                     {.address = "b", .reply = report(&arena, b, 6)},
                                     {.address = "down"}};
    struct inventory v = inventory_of((struct roster_members){stores, 3}, &arena);
    for (size_t i = 0; i < INVENTORY_STATES; i++)
        assert_int_equal(v.groups[i], 1);
    assert_int_equal(v.listed_count, 4);
    assert_memory_equal(v.listed, listed, sizeof listed);
    assert_string_equal(v.system_leader, "b");
    assert_int_equal(v.stores[0].incomplete, 1);
    assert_int_equal(v.stores[1].leaders, 5);
    assert_int_equal(v.stores[2].replicas, 0);
    tc_arena_deinit(&arena);
}

static void a_long_list_keeps_the_worst_group(void **state) {
    (void)state;
    enum {
        COUNT = 10 * INVENTORY_LISTED_MAX
    };
    unsigned flags[COUNT];
    struct tc_arena arena = {0};
    for (size_t i = 0; i < COUNT; i++)
        flags[i] = i + 1 < COUNT ? LEADS | CENSUS_DEGRADED : FOLLOWS;
    struct roster_member store = {.reply = report(&arena, flags, COUNT)};
    struct inventory v = inventory_of((struct roster_members){&store, 1}, &arena);
    assert_int_equal(v.groups[INVENTORY_WAITING], COUNT - 1);
    assert_int_equal(v.listed_count, INVENTORY_LISTED_MAX);
    assert_int_equal(v.listed[0], COUNT);
    tc_arena_deinit(&arena);
}

static void a_store_without_a_census_is_counted(void **state) {
    (void)state;
    Tercet__Pb__NodeInfoReply reply = TERCET__PB__NODE_INFO_REPLY__INIT;
    Tercet__Pb__Partition partition = TERCET__PB__PARTITION__INIT;
    Tercet__Pb__ReplicaInfo valid = TERCET__PB__REPLICA_INFO__INIT, invalid = valid;
    Tercet__Pb__ReplicaInfo *replicas[] = {&valid, &invalid};
    struct roster_member store = {.reply = &reply};
    struct tc_arena arena = {0};
    valid.partition = &partition;
    valid.role = TERCET__PB__REPLICA_ROLE__REPLICA_LEADER;
    reply.replicas = replicas;
    reply.n_replicas = 2;
    struct inventory v = inventory_of((struct roster_members){&store, 1}, &arena);
    assert_int_equal(v.stores[0].replicas, 1);
    assert_int_equal(v.groups[INVENTORY_WAITING], 1);
    tc_arena_deinit(&arena);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_listing_from_any_editor_is_read),
                                       cmocka_unit_test(each_group_is_counted_once),
                                       cmocka_unit_test(a_long_list_keeps_the_worst_group),
                                       cmocka_unit_test(a_store_without_a_census_is_counted)};
    return cmocka_run_group_tests_name("status", tests, NULL, NULL);
}
