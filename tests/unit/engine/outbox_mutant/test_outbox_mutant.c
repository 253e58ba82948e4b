/* Rows that an index rejects stay in the outbox. The mutant loses them, and the same check catches
 * it. */
#include "index_fixture.h"

#include "base/mutant.h"
#include "engine/store/store_private.h"

static void reject_rows(struct cluster *c, struct node *n, const struct store_effect *e) {
    (void)c;
    cluster_refuse_rows(n, e, TC_ETHROTTLED);
}

static uint64_t pending_after_rejections(struct cluster *c) {
    index_install_schema(c, 1);
    c->on_rows = reject_rows;
    index_put(c, GID, ITEM("a", "1", "5", ",\"g\":{\"S\":\"q\"}"));
    cluster_run(c, 1000);
    return store__find(c->nodes[index_leader(c, GID)].store, GID)->data.aux.outbox_count;
}

static void rejected_rows_stay_pending(void **state) {
    tc_mutant = NULL;
    assert_int_equal(pending_after_rejections(*state), 1);
}

static void the_mutant_loses_rejected_rows(void **state) {
    tc_mutant = "outbox-deletes-rejected-row";
    assert_int_equal(pending_after_rejections(*state), 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(rejected_rows_stay_pending, index_setup, index_teardown),
        cmocka_unit_test_setup_teardown(the_mutant_loses_rejected_rows, index_setup,
                                        index_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
