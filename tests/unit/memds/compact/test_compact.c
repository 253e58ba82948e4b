/* Tests of the compact form of partition records, and of large maps. */
#include "base/prng.h"
#include "fleet.h"
#include "sync.h"

#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void start_map(struct map *m) {
    map_init(m, /* record_count_max= */ 1 << 20, (struct map_time){.ms = FLEET_NOW_MS});
}

static struct tc_hash128 root_of(const struct map *m) {
    struct perkle_part root;
    perkle_part(&m->tree, TC_SLICE_EMPTY, &root);
    return root.hash;
}

/* The constants come from a release that stored records as they were pushed. */
static void the_root_hash_is_that_of_earlier_releases(void **state) {
    (void)state;
    struct fleet f = {.stores = 300, .tables = 5, .partitions_per_table = 600, .key_bytes = 8};
    struct map m;
    start_map(&m);
    f.epoch = 1;
    fleet_push(&f, 0, 3000, &m);
    f.epoch = 9;
    f.indexed = true;
    fleet_push(&f, 1000, 1000, &m);
    for (uint64_t i = 0; i < 3000; i += 100)
        fleet_remove(&f, i, /* with_key= */ i % 200 == 0, &m);
    assert_true(perkle_check(&m.tree));
    assert_int_equal(perkle_live_count(&m.tree), 2970);
    assert_int_equal(root_of(&m).lo, 0xc1c5b0b2a6ac775f);
    assert_int_equal(root_of(&m).hi, 0xac9a5c2422fe7fc7);
    map_deinit(&m);
}

/* Damaged records cover unknown fields, padded varints and values that contradict the key. */
static void any_bytes_are_reproduced_exactly(void **state) {
    (void)state;
    const struct fleet f = {30, 1, 16, .key_bytes = 8, .epoch = 5, .indexed = true};
    struct tc_prng prng = tc_prng(1);
    struct tc_buf value = {0}, read = {0};
    struct map source, m;
    start_map(&source);
    start_map(&m);
    fleet_push(&f, 0, 16, &source);
    for (int i = 0; i < 20000; i++) {
        uint8_t key[11] = {'p', '/', [9] = 2, [10] = (uint8_t)tc_prng_u64(&prng)};
        struct perkle_record r, stored;
        assert_true(perkle_floor(&source.tree, tc_slice(key, sizeof key), false, PERKLE_ANY, &r));
        tc_buf_clear(&value);
        perkle_append_value(&source.tree, &r, &value);
        for (uint64_t flips = tc_prng_below(&prng, 4); flips > 0; flips--)
            value.data[tc_prng_below(&prng, value.len)] ^= (uint8_t)(1 << tc_prng_below(&prng, 8));
        r.value = tc_slice(value.data, value.len - tc_prng_below(&prng, 2) * (size_t)(i % 50));
        (void)perkle_erase(&m.tree, r.key);
        assert_int_equal(perkle_put(&m.tree, &r, FLEET_NOW_MS, NULL), TC_OK);
        assert_true(perkle_get(&m.tree, r.key, &stored));
        tc_buf_clear(&read);
        perkle_append_value(&m.tree, &stored, &read);
        assert_true(tc_slice_eq(tc_buf_slice(&read), r.value));
    }
    tc_buf_deinit(&value);
    tc_buf_deinit(&read);
    map_deinit(&source);
    map_deinit(&m); /* asserts that no reference to a node is left */
}

static size_t heap_bytes(void) {
    const struct mallinfo2 info = mallinfo2();
    return info.uordblks + info.hblkhd;
}

static void a_partition_takes_at_most_150_bytes(void **state) {
    (void)state;
    const struct fleet f = {30, 20, 1024, .key_bytes = 8, .epoch = 9, .indexed = true};
    const uint64_t count = f.tables * f.partitions_per_table;
    const size_t before = heap_bytes();
    struct map m;
    start_map(&m);
    fleet_push(&f, 0, count, &m);
    const size_t used = heap_bytes() - before;
    map_deinit(&m);
    if (used == 0)
        skip(); /* a sanitizer has replaced the allocator */
    assert_in_range(used / count, 1, 150);
}

static void one_round_copies_a_large_map(void **state) {
    (void)state;
    const struct fleet f = {30, 40, 512, .key_bytes = 8, .epoch = 1};
    const uint64_t count = f.tables * f.partitions_per_table;
    struct map full, m;
    start_map(&full);
    fleet_push(&f, 0, count, &full);
    for (int warm = 0; warm <= 1; warm++) {
        start_map(&m);
        if (warm)
            map_peer_synced(&m, (struct map_time){.ms = FLEET_NOW_MS}, 0);
        const struct sync_cost cost = sync_from(&m, &full);
        assert_true(cost.complete);
        assert_int_equal(cost.changed, count);
        assert_int_equal(root_of(&m).lo, root_of(&full).lo);
        assert_true(warm || cost.requests == f.tables + 2);
        map_deinit(&m);
    }
    map_deinit(&full);
}

/* The storage nodes of a large cluster need longer than MAP_WARM_NS to push everything. */
static void a_map_that_is_still_filling_is_not_warm(void **state) {
    (void)state;
    const struct fleet f = {30, 8, MAP_FILLING_RECORDS, .key_bytes = 8, .epoch = 1};
    struct map_time now = {.ns = 3 * MAP_WARM_NS, .ms = FLEET_NOW_MS}; /* they connect late */
    struct map m;
    start_map(&m);
    for (uint64_t i = 0; i < f.tables * f.partitions_per_table; i++) {
        const uint64_t pause_at = 5 * f.partitions_per_table - 1;
        now.ns += i == pause_at ? MAP_WARM_NS : MAP_WARM_NS / 2 / MAP_FILLING_RECORDS;
        map_reported(&m, now);
        fleet_push(&f, i, 1, &m);
        assert_int_equal(map_warm(&m, now.ns), i >= pause_at); /* later growth does not matter */
    }
    map_deinit(&m);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_root_hash_is_that_of_earlier_releases),
        cmocka_unit_test(any_bytes_are_reproduced_exactly),
        cmocka_unit_test(a_partition_takes_at_most_150_bytes),
        cmocka_unit_test(a_map_that_is_still_filling_is_not_warm),
        cmocka_unit_test(one_round_copies_a_large_map),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
