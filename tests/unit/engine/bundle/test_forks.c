/* A restore cuts a group's archive at a restore point, and the log continues on a new timeline.
 * This must work however often the restore is killed. */
#include "world.h"

#include "base/crc32c.h"
#include "core/paxos/paxos.h"
#include "engine/archive/trim.h"
#include "engine/store/archive/fork_point.h"

enum {
    GROUP = 1,
    KILLS = 40, /* more calls than it takes */
};

/* Offer one entry of a new timeline after index `at`. */
static tc_err offer_fork(struct world *w, uint64_t at, uint64_t generation,
                         struct intake_reply *ret) {
    const uint64_t ballot = paxos_ballot(generation << PAXOS_GENERATION_ROUND_BITS | 1 << 16, 0);
    struct paxos_entry e = {.index = at + 1, .ballot = ballot, .type = 1};
    struct tc_buf entries = {0};
    uint64_t before = w->logs[GROUP].chain[at];
    e.body_crc = tc_crc32c(0, "", 0);
    e.chain = paxos_chain(GROUP, before, &e);
    const struct archive_entry archived = {.index = e.index,
                                           .ballot = e.ballot,
                                           .chain = e.chain,
                                           .type = e.type,
                                           .body_crc = e.body_crc,
                                           .body = TC_SLICE_EMPTY};
    archive_entry_encode(&archived, &entries);
    struct intake_offer o = {.segment = {.group_id = GROUP,
                                         .table_id = 8,
                                         .first = at + 1,
                                         .last = at + 1,
                                         .chain_before = before,
                                         .chain_after = e.chain,
                                         .entries = tc_buf_slice(&entries)},
                             .node = TC_SLICE_LIT("restore"),
                             .replica_id = 1,
                             .forced_index = at + 1,
                             .forced_chain = e.chain};
    tc_err err = intake_handle_offer(w->in[0], &o, ret);
    if (err == TC_OK)
        assert_string_equal(ret->problem, "");
    tc_buf_deinit(&entries);
    TC_TRY(err);
    return ret->archived == at + 1 && ret->archived_chain == e.chain ? TC_OK : TC_ECONFLICT;
}

static tc_err fork_at(struct world *w, uint64_t at, struct intake_reply *ret) {
    const tc_err err = offer_fork(w, at, /* generation= */ 0, ret);
    assert_int_not_equal(err, TC_ECONFLICT);
    return err;
}

static void run_restore(uint64_t seed, uint64_t kill_after) {
    struct world *w = world_new(seed);
    struct intake_reply reply;
    bool waits;
    for (int i = 0; i < 12; i++) {
        OK(world_offer(w, 0, GROUP, 1 + tc_prng_below(&w->prng, 60), &waits));
        OK(world_flush(w, 0));
    }
    uint64_t at = w->logs[GROUP].acked - tc_prng_below(&w->prng, 200) % w->logs[GROUP].acked;
    world_restart(w, 0);
    w->gates[0].left = kill_after;
    for (int kills = 0; kills < 3 && fork_at(w, at, &reply) != TC_OK; kills++) {
        world_restart(w, 0);
        w->gates[0].left = kills < 2 ? tc_prng_below(&w->prng, KILLS) : UINT64_MAX;
    }
    world_restart(w, 0);
    OK(fork_at(w, at, &reply));
    world_free(w);
}

void test_forks(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++)
        for (uint64_t kill_after = 0; kill_after < KILLS; kill_after++)
            run_restore(seed, kill_after);
}

/* Entries 1 to 50 are trimmed, and the only snapshot is at index 60. */
void test_fork_of_a_trimmed_log(void **state) {
    struct world *w = world_new(1);
    struct archive_manifest m = {0};
    struct intake_reply reply;
    bool waits;
    (void)state;
    for (int i = 0; i < 2; i++) {
        OK(world_offer(w, 0, GROUP, 50, &waits));
        OK(world_flush(w, 0));
    }
    OK(fork_at(w, 90, &reply)); /* this also moves the bundled entries into the manifest */
    OK(archive_manifest_load(w->honest, GROUP, &m));
    OK(archive_manifest_add_snapshot(
        &m, &(struct archive_snapshot_ref){
                .index = 60, .chain = w->logs[GROUP].chain[60], .wall_ms = 1, .part_count = 1}));
    assert_true(archive_trim(&m, &(struct archive_restore_points){.since_ms = 2}, UINT64_MAX, 2));
    OK(archive_manifest_store(w->honest, &m));
    archive_manifest_deinit(&m);
    world_restart(w, 0);
    OK(fork_at(w, 60, &reply));
    assert_false(reply.needs_snapshot);
    assert_int_equal(reply.restorable_from_ms, 1);
    OK(fork_at(w, 55, &reply));
    assert_true(reply.needs_snapshot);
    assert_int_equal(offer_fork(w, 40, /* generation= */ 0, &reply), TC_ECONFLICT);
    OK(offer_fork(w, 40, /* generation= */ 1, &reply));
    assert_true(reply.needs_snapshot);
    OK(archive_manifest_load(w->honest, GROUP, &m));
    assert_int_equal(archive_manifest_last_missing(&m), 40);
    archive_manifest_deinit(&m);
    world_free(w);
}

/* The survivor's last entries were never chosen, and the archive keeps few entries before them. */
void test_search_for_the_fork_point(void **state) {
    const uint64_t shared = 10, highest = 10000;
    (void)state;
    for (uint64_t unchosen = 0; unchosen <= highest - shared; unchosen++) {
        uint64_t at = store__next_fork_point(shared, highest, shared);
        for (int tries = 1; at > highest - unchosen; tries++) {
            assert_true(tries < 50);
            at = store__next_fork_point(shared, highest, at);
        }
        assert_true(at >= shared && at + unchosen / 4 >= highest - unchosen);
    }
}
