/* Which of a store's offers may go to any archiver. */
#include "cluster.h"

/* Accept the store's next offer. Return true if it was an upload that any archiver may get. */
static bool accept_offer(struct store *s, Tercet__Pb__SegmentReply *end) {
    struct tc_buf packed = {0};
    uint64_t group_id = 0;
    bool spread = false;
    if (store_segment_next(s, &packed, &group_id) == TC_OK) {
        Tercet__Pb__SegmentOffer *o =
            tercet__pb__segment_offer__unpack(NULL, packed.len, packed.data);
        if (o->n_entries > 0) {
            end->archived = o->last;
            end->archived_chain = o->chain_after;
            spread = store_segment_may_spread(s, group_id);
        }
        tercet__pb__segment_offer__free_unpacked(o, NULL);
        store_archived(s, group_id, end);
    }
    tc_buf_deinit(&packed);
    return spread;
}

static void uploads_are_spread_from_level_3_except_the_first(void **state) {
    (void)state;
    static struct cluster c;
    struct store_options options = store_options_default();
    options.segment_age_ms = 200;
    for (uint32_t level = 2; level <= 3; level++) {
        Tercet__Pb__SegmentReply end = TERCET__PB__SEGMENT_REPLY__INIT;
        cluster_init(&c, 21, &options);
        c.format_level = level;
        cluster_report_directory(&c, 1);
        cluster_create_group(&c);
        int leader = cluster_wait_leader(&c), spread = 0;
        for (int i = 0; i < 3; i++) {
            const struct op put = {.op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = i};
            assert_int_equal(cluster_do(&c, leader, &put), TC_OK);
            for (int step = 0; step < 200; step++) {
                cluster_run(&c, 10);
                spread += accept_offer(c.nodes[leader].store, &end);
            }
            assert_int_equal(spread, level == 3 ? i : 0);
        }
        cluster_deinit(&c);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(uploads_are_spread_from_level_3_except_the_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
