/* The amount of reading that a merge does. */
#include "../lsm/harness.h"

static void a_new_base_does_not_read_replaced_values(void **state) {
    (void)state;
    static const uint8_t value[10 * BTREE_PAGE_BYTES - 1000];
    struct rig r;
    struct lsm_merge *m = NULL;
    rig_init(&r, 2, NULL);
    for (size_t i = 0; i < 4; i++) {
        for (uint8_t key = 0; key < 10; key++)
            rig_put(&r, tc_slice(&key, 1), tc_slice(value, sizeof value - i));
        OK(rig_checkpoint(&r));
    }
    OK(lsm_merge_begin(r.tree, &RIG_ANY_MERGE, &m));
    lsm_merge_step(m, 120); /* the live values take 100 of 400 pages */
    OK(lsm_merge_end(r.tree, m));
    assert_int_equal(lsm_run_count(r.tree), 0);
    rig_assert_equal(r.tree, &r.now);
    rig_deinit(&r);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_new_base_does_not_read_replaced_values)};
    return cmocka_run_group_tests_name("lsm merge", tests, NULL, NULL);
}
