/* When a store makes its offers, and which of them may go to any archiver. */
#include "cluster.h"

#include "core/cluster/format_levels.h"
#include "engine/archive/positions.h"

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

/* Accept all offers for `ms`. Return for how long some node has held back the restore point. */
static int measure_hold_ms(struct cluster *c, Tercet__Pb__SegmentReply *end, int ms) {
    int held_ms = 0;
    for (int at_ms = 0; at_ms < ms; at_ms += 10) {
        bool is_held = false;
        cluster_run(c, 10);
        for (int n = 0; n < NODES; n++) {
            is_held |= store_archived_until_ms(c->nodes[n].store) == ARCHIVE_HELD_MS;
            (void)accept_offer(c->nodes[n].store, end);
        }
        held_ms += is_held ? 10 : 0;
    }
    return held_ms;
}

/* To a follower, an entry that is archived late looks like one that its leader has dropped. */
static void a_suspected_gap_is_checked_at_once(void **state) {
    (void)state;
    static struct cluster c;
    Tercet__Pb__SegmentReply end = TERCET__PB__SEGMENT_REPLY__INIT;
    struct store_options options = store_options_default();
    options.segment_age_ms = options.bundle_age_ms = 15000;
    options.allows_archive_gaps = true;
    cluster_init(&c, 22, &options);
    c.format_level = FORMAT_LEVEL_ARCHIVE_GAPS;
    cluster_report_directory(&c, 1);
    cluster_create_group(&c);
    cluster_wait_leader(&c);
    (void)measure_hold_ms(&c, &end, 25000);
    for (int i = 0; i < 3; i++) {
        cluster_put(&c, i, "value");
        assert_in_range(measure_hold_ms(&c, &end, 25000), 10, 200);
    }
    cluster_deinit(&c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(uploads_are_spread_from_level_3_except_the_first),
        cmocka_unit_test(a_suspected_gap_is_checked_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
