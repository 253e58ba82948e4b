/* Archivers that work at the same time, each for its own groups. */
#include "world.h"

enum {
    ROUNDS = 200, /* enough for tails to be rewritten twice */
};

/* Archiver i serves group i + 1. */
static void offer_one(struct world *w, size_t archiver) {
    bool waits;
    OK(world_offer(w, archiver, archiver + 1, 1, &waits));
}

/* Store each group's first entry, which is never bundled. */
static struct world *begin(void) {
    struct world *w = world_new(6);
    for (size_t i = 0; i < WORLD_ARCHIVERS; i++)
        offer_one(w, i);
    return w;
}

static void store_bundles(struct world *w, size_t archiver, int count) {
    for (int i = 0; i < count; i++) {
        offer_one(w, archiver);
        OK(world_flush(w, archiver));
    }
}

static void flush_second(void *user) {
    OK(world_flush(user, 1));
}

/* The next bundle is stored between an archiver's write and its listing. */
void test_overtaken_bundle_is_kept(void **state) {
    (void)state;
    struct world *w = begin();
    offer_one(w, 0);
    offer_one(w, 1);
    w->gates[0].after_put = flush_second;
    w->gates[0].user = w;
    tc_err err = world_flush(w, 0);
    for (uint64_t id = 1; id <= 2; id++) {
        assert_int_equal(w->logs[id].acked, 2);
        world_check(w, id);
    }
    OK(err);
    world_free(w);
}

/* Every upload is in its archiver's next bundle, even if another archiver rewrites the tail. */
void test_archivers_take_turns(void **state) {
    (void)state;
    struct world *w = begin();
    uint64_t races = 0, bundles = 0;
    for (int round = 0; round < ROUNDS; round++) {
        for (size_t i = 0; i < WORLD_ARCHIVERS; i++)
            offer_one(w, i);
        for (size_t i = 0; i < WORLD_ARCHIVERS; i++)
            OK(world_flush(w, i));
    }
    for (size_t i = 0; i < WORLD_ARCHIVERS; i++) {
        races += intake_counters(w->in[i])->races_lost;
        bundles += intake_counters(w->in[i])->bundles;
        world_check(w, i + 1);
    }
    print_message("%d races for %d bundles\n", (int)races, (int)bundles);
    assert_int_equal(bundles, ROUNDS * WORLD_ARCHIVERS);
    assert_in_range(races, 0, WORLD_ARCHIVERS);
    world_free(w);
}

void test_reads_what_another_archived(void **state) {
    (void)state;
    struct world *w = begin();
    struct tc_buf page = {0}, expected = {0};
    bool waits;
    OK(world_offer(w, 1, 1, 3, &waits));
    OK(world_flush(w, 1));
    OK(intake_read(w->in[0], 1, 2, 4, &page));
    world_entries(w, 1, 2, 4, &expected);
    assert_true(tc_slice_eq(tc_buf_slice(&page), tc_buf_slice(&expected)));
    tc_buf_deinit(&page);
    tc_buf_deinit(&expected);
    world_free(w);
}

/* The second archiver cannot read the end of a tail. The entries must return when the bundle is
 * repaired, or when the first archiver stores them again. */
void test_damage_does_not_shorten_a_tail(void **state) {
    (void)state;
    char path[ARCHIVE_OBJECT_KEY_BYTES + 2] = "s/";
    archive_bundle_key(2, path + 2);
    for (int repairs = 0; repairs < 2; repairs++) {
        struct world *w = begin();
        store_bundles(w, 0, 2);
        OK(sim_fs_flip(w->disk, path, 100, 1));
        store_bundles(w, 1, 2 * ROUNDS);
        if (repairs) {
            OK(sim_fs_flip(w->disk, path, 100, 1));
        } else {
            bool waits;
            OK(world_offer(w, 0, 3, 1, &waits));
            OK(world_flush(w, 0));
        }
        world_check(w, 1);
        world_free(w);
    }
}

/* The second archiver compacts the tail of a new group, whose manifest is not listed yet. */
void test_unlisted_group_keeps_its_tail(void **state) {
    (void)state;
    struct world *w = begin();
    store_bundles(w, 0, 3);
    offer_one(w, 1);
    OK(intake_flush(w->in[1], w->now_ms)); /* world_flush would load all manifests */
    intake_hold_bytes(w->in[1], 1);
    w->gates[1].hides_last = true;
    (void)world_maintain(w, 1);
    w->gates[1].hides_last = false;
    store_bundles(w, 1, 1);
    world_check(w, 1);
    while (world_maintain(w, 1)) {
    }
    assert_int_equal(intake_counters(w->in[1])->segments, 3); /* a first upload and two tails */
    world_free(w);
}

/* A lost race for the manifest would leave a segment that no manifest lists. */
void test_compacts_after_another_archiver(void **state) {
    (void)state;
    struct world *w = begin();
    for (size_t turn = 0; turn < 2; turn++) {
        size_t compactor = 1 - turn;
        store_bundles(w, 0, 1);
        store_bundles(w, 1, 1);
        uint64_t races = intake_counters(w->in[compactor])->races_lost;
        intake_hold_bytes(w->in[compactor], 1);
        while (world_maintain(w, compactor)) {
        }
        assert_int_equal(intake_counters(w->in[compactor])->races_lost, races);
    }
    world_check(w, 1);
    world_free(w);
}

/* A scrubber reads bundles for weeks, and does not see that their entries move into segments. */
void test_reader_drops_obsolete_entries(void **state) {
    (void)state;
    struct world *w = begin();
    struct archive_tails *t = archive_tails_new(w->honest);
    intake_hold_bytes(w->in[0], 1);
    for (int i = 0; i < 7; i++) {
        struct archive_manifest m = {0};
        uint64_t chain = 0;
        store_bundles(w, 0, 100);
        OK(archive_log_load(w->honest, t, 1, &m));
        assert_int_equal(archive_manifest_last(&m, &chain), w->logs[1].acked);
        archive_manifest_deinit(&m);
        assert_true(world_maintain(w, 0));
    }
    const struct archive_segment *run = &archive_tails_find(t, 1)->run;
    assert_int_equal(run->last - run->first + 1, 100);
    archive_tails_free(t);
    world_free(w);
}

/* The last replica of a group may know less than the archiver that it asks before a recovery. */
void test_awaited_query_sees_what_another_archived(void **state) {
    (void)state;
    struct world *w = begin();
    const struct intake_offer query = {
        .segment = {.group_id = 1, .table_id = 8}, .replica_id = 1, .awaited = true};
    struct intake_reply reply;
    bool waits;
    OK(world_offer(w, 1, 1, 3, &waits));
    OK(world_flush(w, 1));
    OK(intake_handle_offer(w->in[0], &query, &reply));
    assert_int_equal(reply.archived, 4);
    world_free(w);
}

static uint64_t query_end(struct world *w, uint64_t group_id, bool guards_election) {
    const struct intake_offer query = {.segment = {.group_id = group_id, .table_id = 8},
                                       .replica_id = 2,
                                       .guards_election = guards_election};
    struct intake_reply reply;
    OK(intake_handle_offer(w->in[0], &query, &reply));
    ARCHIVE_ASSERT_VALID(intake_violation(w->in[0]));
    return reply.archived;
}

/* After an outage, a leader may use another archiver than the one that a restarted node asks. */
void test_election_guard_sees_what_another_archived(void **state) {
    (void)state;
    struct world *w = begin();
    const uint64_t new_group_id = WORLD_ARCHIVERS + 1;
    bool waits;
    assert_int_equal(query_end(w, new_group_id, /* guards_election= */ false), 0);
    OK(world_offer(w, 1, new_group_id, 2, &waits));
    assert_false(waits);
    assert_int_equal(query_end(w, new_group_id, /* guards_election= */ true), 2);

    OK(world_offer(w, 1, 1, 3, &waits));
    OK(world_flush(w, 1));
    (void)world_maintain(w, 0);
    assert_int_equal(query_end(w, 1, /* guards_election= */ true), 4);
    world_free(w);
}

void test_election_guard_survives_deleted_bundles(void **state) {
    (void)state;
    struct world *w = begin();
    struct tc_buf object = {0};
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    bool waits;
    store_bundles(w, 0, 1);
    intake_hold_bytes(w->in[1], 1);
    OK(world_offer(w, 1, 1, 3, &waits));
    OK(world_flush(w, 1));
    archive_bundle_key(2, key);
    for (int i = 0; i < ROUNDS && objstore_get(w->honest, key, &object) == TC_OK; i++) {
        store_bundles(w, 1, 1);
        w->now_ms += UINT64_C(3600000);
        (void)world_maintain(w, 1);
        (void)world_maintain(w, 1);
    }
    assert_int_equal(objstore_get(w->honest, key, &object), TC_ENOTFOUND);
    w->now_ms = 0; /* archiver 0 must not forget the group as idle */
    (void)world_maintain(w, 0);
    assert_int_equal(query_end(w, 1, /* guards_election= */ true), w->logs[1].acked);
    tc_buf_deinit(&object);
    world_free(w);
}
