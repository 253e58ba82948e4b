/* Tests how the latest restore point is computed from node reports and stored in the archive. */
#include "restore/restore_points/restore_points.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "env/sim/sim.h"
#include "objstore/objstore.h"

#define OK(call) assert_int_equal(call, TC_OK)

static void test_nodes(void **state) {
    (void)state;
    struct restore_points_node n[] = {{"a", 700}, {"b", 500}, {"c", 600}, {"a", 650}};
    assert_int_equal(restore_points_compute(n, 0), 0);
    assert_int_equal(restore_points_compute(n, 4),
                     500); /* the oldest time of all responding nodes */
    n[1].archived_ms = 0;
    assert_int_equal(restore_points_compute(n, 4),
                     600); /* two zones have every acknowledged write */
    n[2].archived_ms = 0;
    assert_int_equal(restore_points_compute(n, 4), 0);
    n[1].archived_ms = 500;
    n[2].archived_ms = 600;
    n[3].archived_ms = 0; /* one unreachable node makes its zone unreachable */
    assert_int_equal(restore_points_compute(n, 4), 500);
    n[1].archived_ms = 0;
    assert_int_equal(restore_points_compute(n, 4), 0);
}

static void test_unknown_zones(void **state) {
    (void)state;
    struct restore_points_node n[] = {{"a", 700}, {"b", 500}, {"", 0}, {"", 0}};
    assert_int_equal(restore_points_compute(n, 3), 500);
    assert_int_equal(restore_points_compute(n, 4), 0); /* they may be in two other zones */
    assert_int_equal(restore_points_compute(n, 2), 500);
    n[1].archived_ms = 0;
    assert_int_equal(restore_points_compute(n, 2), 0); /* with only two zones, both must respond */
}

static void count_object(void *user, const char *key, uint64_t size_bytes) {
    (void)key;
    (void)size_bytes;
    ++*(size_t *)user;
}

static size_t count_objects(struct objstore *o) {
    size_t n = 0;
    bool more = false;
    OK(objstore_list(o, "moments/", NULL, count_object, &n, &more));
    return n;
}

static void test_objects(void **state) {
    (void)state;
    struct sim_fs *s = sim_fs_new(1);
    struct objstore *o = NULL;
    struct restore_points_stored kept = {0}, next = {0};
    uint64_t ms = 0;
    OK(tc_fs_mkdir(sim_fs_fs(s), "store"));
    OK(objstore_dir_new(sim_fs_fs(s), "store", &o));
    assert_int_equal(restore_points_newest(o, &ms), TC_ENOTFOUND);
    OK(restore_points_rewind(o, 5));
    assert_int_equal(count_objects(o), 0);
    for (uint64_t i = 1; i <= 10; i++)
        OK(restore_points_put(o, i * 1000, &kept));
    OK(restore_points_put(o, 9500, &kept)); /* older than the newest: ignored */
    OK(restore_points_newest(o, &ms));
    assert_int_equal(ms, 10000);
    assert_int_equal(count_objects(o), 2);
    OK(restore_points_put(o, 11000, &next)); /* another scrubber takes over */
    assert_int_equal(count_objects(o), 2);
    OK(restore_points_rewind(o, 10500));
    OK(restore_points_newest(o, &ms));
    assert_int_equal(ms, 10500);
    OK(restore_points_rewind(o, 10500));
    OK(restore_points_rewind(o, 20000)); /* it never moves forward */
    OK(restore_points_newest(o, &ms));
    assert_int_equal(ms, 10500);
    objstore_free(o);
    sim_fs_free(s);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_nodes),
                                       cmocka_unit_test(test_unknown_zones),
                                       cmocka_unit_test(test_objects)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
