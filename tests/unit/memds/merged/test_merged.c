/* A memds node that missed the removal of a merged partition corrects its map. */
#include "memds/map/map.h"
#include "proto/bytes.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum {
    TABLE = 7,
    NEXT_TABLE = 8,
    NOW_MS = 1000000,
};

struct range {
    uint64_t table_id;
    uint64_t group_id;
    const char *start;
    const char *end;
    uint64_t epoch;
};

static void push_range(struct map *m, struct range r, uint64_t leader_round) {
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT, *list = &p;
    Tercet__Pb__PushRequest push = TERCET__PB__PUSH_REQUEST__INIT;
    struct map_counts counts = {0};
    p.table_id = r.table_id;
    p.group_id = r.group_id;
    p.start = proto_bytes(tc_slice_str(r.start));
    p.end = proto_bytes(tc_slice_str(r.end));
    p.epoch = r.epoch;
    p.leader_round = leader_round;
    push.partitions = &list;
    push.n_partitions = 1;
    assert_int_equal(map_push(m, &push, NOW_MS, &counts), TC_OK);
}

static uint64_t group_of(struct map *m, uint64_t table_id, const char *key) {
    Tercet__Pb__Lookup lookup = TERCET__PB__LOOKUP__INIT;
    lookup.table_id = table_id;
    lookup.has_key = true;
    lookup.key = proto_bytes(tc_slice_str(key));
    const struct map_found found = map_lookup(m, &lookup, MAP_WARM_NS);
    assert_int_equal(found.err, TC_OK);
    Tercet__Pb__Partition *p =
        tercet__pb__partition__unpack(NULL, found.partition.len, found.partition.data);
    const uint64_t group_id = p ? p->group_id : 0;
    tercet__pb__partition__free_unpacked(p, NULL);
    return group_id;
}

static void a_leader_replaces_only_the_ancestors_in_its_range(void **state) {
    (void)state;
    struct map m;
    const struct range merged = {TABLE, 20, "", "t", 3}, whole = {TABLE, 21, "", "", 4};
    map_init(&m, 100, (struct map_time){.ms = NOW_MS});
    push_range(&m, (struct range){NEXT_TABLE, 9, "", "", 1}, 1);
    push_range(&m, (struct range){TABLE, 10, "", "g", 1}, 1);
    push_range(&m, (struct range){TABLE, 11, "g", "m", 1}, 1);
    push_range(&m, (struct range){TABLE, 12, "m", "t", 1}, 1);
    push_range(&m, (struct range){TABLE, 13, "t", "", 1}, 1);
    push_range(&m, merged, /* leader_round= */ 0);
    assert_int_equal(group_of(&m, TABLE, "h"), 11);
    push_range(&m, merged, 1);
    assert_int_equal(group_of(&m, TABLE, "h"), 20);
    assert_int_equal(group_of(&m, TABLE, "n"), 20);
    assert_int_equal(group_of(&m, TABLE, "t"), 13);
    push_range(&m, whole, 1);
    assert_int_equal(group_of(&m, TABLE, "t"), 21);
    assert_int_equal(group_of(&m, NEXT_TABLE, "t"), 9);

    push_range(&m, (struct range){TABLE, 23, "m", "", 5}, 1); /* it is split again */
    push_range(&m, whole, 1);                                 /* a delayed push */
    assert_int_equal(group_of(&m, TABLE, "n"), 23);
    map_deinit(&m);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_replaces_only_the_ancestors_in_its_range),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
