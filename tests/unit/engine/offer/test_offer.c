/* When a store makes its offers, and which of them may go to any archiver. */
#include "cluster.h"

#include "base/crc32c.h"
#include "core/cluster/format_levels.h"
#include "engine/archive/positions.h"
#include "engine/store/store_offer.h"

/* Accept the store's next offer. Return true if it was an upload that any archiver may get. */
static bool accept_offer(struct store *s, Tercet__Pb__SegmentReply *end) {
    struct tc_buf packed = {0};
    uint64_t group_id = 0;
    bool spread = false;
    if (cluster_next_offer(s, &packed, &group_id) == TC_OK) {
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

/* Write entries that fill several offers and do not stay in the log's cache. Return the leader. */
static int write_backlog(struct cluster *c) {
    static char value[30000];
    struct store_options options = store_options_default();
    options.readers = 2;
    options.segment_offer_bytes = options.wal_cache_bytes = 64 << 10;
    memset(value, 'v', sizeof value - 1);
    cluster_init(c, 23, &options);
    cluster_create_group(c);
    for (int i = 0; i < 20; i++)
        cluster_put(c, i, value);
    return cluster_wait_leader(c);
}

/* Pack, check and free the offer, and return the archiver's response. */
static Tercet__Pb__SegmentReply finish_upload(struct store_offer *offer) {
    Tercet__Pb__SegmentReply end = TERCET__PB__SEGMENT_REPLY__INIT;
    store_offer_pack(offer);
    Tercet__Pb__SegmentOffer *o =
        tercet__pb__segment_offer__unpack(NULL, offer->packed.len, offer->packed.data);
    assert_int_equal(o->group_id, GID);
    assert_int_equal(o->n_entries, o->first ? o->last - o->first + 1 : 0);
    assert_true(o->first_ms <= o->last_ms);
    for (size_t i = 0; i < o->n_entries; i++) {
        const Tercet__Pb__LogEntry *e = o->entries[i];
        assert_int_equal(e->index, o->first + i);
        assert_int_equal(e->body_crc, tc_crc32c(0, e->body.data, e->body.len));
    }
    end.archived = o->last;
    end.archived_chain = o->chain_after;
    tercet__pb__segment_offer__free_unpacked(o, NULL);
    tc_buf_deinit(&offer->packed);
    return end;
}

/* Accept the query and the entries without a body, and return the first offer of full size. */
static struct store_offer first_upload(struct cluster *c, struct store *s) {
    struct store_offer offer = {0};
    for (int step = 0; step < 500 && offer.entry_bytes < 64 << 10; step++) {
        cluster_run(c, 10);
        if (store_offer_next(s, &offer) != TC_OK || offer.entry_bytes >= 64 << 10)
            continue;
        const Tercet__Pb__SegmentReply end = finish_upload(&offer);
        store_archived(s, GID, &end);
    }
    assert_true(offer.entry_count > 0);
    return offer;
}

static void an_offer_is_packed_without_its_store(void **state) {
    (void)state;
    static struct cluster c;
    const int leader = write_backlog(&c);
    struct store_offer offer = first_upload(&c, c.nodes[leader].store);
    cluster_deinit(&c);
    assert_true(offer.packed.len < 1000 && offer.entry_bytes >= 64 << 10);
    (void)finish_upload(&offer);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(uploads_are_spread_from_level_3_except_the_first),
        cmocka_unit_test(a_suspected_gap_is_checked_at_once),
        cmocka_unit_test(an_offer_is_packed_without_its_store),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
